// SPDX-License-Identifier: Apache-2.0
#include "config/shard_list_reader.h"

#include <cstddef>
#include <limits>
#include <map>
#include <string>
#include <utility>

#include "base/value_text.h"
#include "config/server_options.h"

namespace sluice::config {
namespace {

class ShardListReader {
 public:
  explicit ShardListReader(YamlReader* reader) : reader_(*reader) {}

  void ReadEntry(const YAML::Node& entry, bool is_last) {
    path_ = fmt::format("{}[{}]", kShardListKey, list_.shards.size());
    shard_ = {};
    has_resources_ = false;
    const std::size_t errors_before = reader_.error_count();
    reader_.ReadMap(entry, path_,
                    [this](const std::string& key, const YAML::Node& value,
                           const FilePosition& position) { ReadKey(key, value, position); });
    const Status status = reader_.error_count() == errors_before ? CheckEntry(is_last) : Status();
    if (!status.ok()) {
      reader_.AddError(reader_.PositionOf(entry.Mark()),
                       fmt::format("{}: {}", path_, Message(status)));
    }
    list_.shards.push_back(std::move(shard_));
  }

  std::vector<shards::Shard> Finish() { return std::move(list_.shards); }

 private:
  void ReadKey(const std::string& key, const YAML::Node& value, const FilePosition& position) {
    const std::string name = key.substr(path_.size() + 1);
    if (name == "name") {
      reader_.ReadOne(value, key, "a name such as main",
                      [this](const std::string& text) { return SetName(text); });
    } else if (name == "addresses") {
      reader_.ReadEach(value, key, "addresses such as node1:8085",
                       [this](const std::string& text) { return AddAddress(text); });
    } else if (name == "resources") {
      has_resources_ = true;
      reader_.ReadEach(value, key, "names such as projects/shop",
                       [this](const std::string& text) { return AddPattern(text); });
    } else {
      reader_.AddUnknownKey(position, name, {"name", "addresses", "resources"});
    }
  }

  Status SetName(const std::string& name) {
    if (list_.Find(name) != nullptr) return InvalidArgument("{} is listed twice", name);
    shard_.name = name;
    return shards::CheckShardName(name);
  }

  Status AddAddress(const std::string& text) {
    const StatusOr<ListenAddress> address = ListenAddress::Parse(text);
    if (!address.ok() || address->is_wildcard() || address->port == 0) {
      return InvalidArgument("\"{}\" is not the HOST:PORT at which other nodes reach a node", text);
    }
    const auto [earlier, is_new] = entries_by_address_.emplace(address->ToString(), path_);
    if (!is_new) return InvalidArgument("{} is already an address of {}", text, earlier->second);
    shard_.addresses.push_back(earlier->first);
    if (shard_.addresses.size() != shards::kShardAddressesMax + 1) return {};
    return InvalidArgument("a shard has at most {} addresses", shards::kShardAddressesMax);
  }

  Status AddPattern(const std::string& text) {
    if (++pattern_count_ > shards::kShardPatternsMax) {
      return InvalidArgument("all shards together have at most {} patterns; use wildcards",
                             shards::kShardPatternsMax);
    }
    SLUICE_ASSIGN_OR_RETURN(access::ResourcePattern pattern, access::ResourcePattern::Parse(text));
    SLUICE_RETURN_IF_ERROR(list_.CheckNextPattern(pattern));
    shard_.resources.push_back(std::move(pattern));
    return {};
  }

  Status CheckEntry(bool is_last) const {
    if (shard_.name.empty() || shard_.addresses.empty()) {
      return InvalidArgument("needs the keys \"name\" and \"addresses\"");
    }
    if (is_last && has_resources_) {
      return InvalidArgument(
          "the last shard takes the rest (all resources that no other shard lists), so remove its "
          "\"resources\" key");
    }
    if (is_last || has_resources_) return {};
    return InvalidArgument(
        "needs the key \"resources\", which lists the names that belong to this shard; only the "
        "last shard takes the rest. For a shard that holds nothing yet, write \"resources: []\"");
  }

  YamlReader& reader_;
  shards::ShardList list_;  // the entries before the current one
  std::map<std::string, std::string> entries_by_address_;
  std::size_t pattern_count_ = 0;
  std::string path_;
  shards::Shard shard_;
  bool has_resources_ = false;
};

}  // namespace

std::int64_t ReadShardVersion(const YAML::Node& node, YamlReader* reader) {
  std::int64_t version = 0;
  reader->ReadOne(node, std::string(kShardVersionKey), "a number such as 1",
                  [&version](const std::string& text) -> Status {
                    SLUICE_ASSIGN_OR_RETURN(
                        version, ParseInteger(text, 1, std::numeric_limits<std::int64_t>::max()));
                    return {};
                  });
  return version;
}

std::vector<shards::Shard> ReadShardList(const YAML::Node& node, YamlReader* reader) {
  if (!node.IsSequence() || node.size() == 0 || node.size() > shards::kShardsMax) {
    reader->AddError(reader->PositionOf(node.Mark()),
                     fmt::format("{}: must be a list of 1 to {} shards; begin each entry with a "
                                 "line such as \"- name: main\"",
                                 kShardListKey, shards::kShardsMax));
    return {};
  }
  ShardListReader list(reader);
  for (std::size_t i = 0; i < node.size(); ++i) list.ReadEntry(node[i], i + 1 == node.size());
  return list.Finish();
}

}  // namespace sluice::config
