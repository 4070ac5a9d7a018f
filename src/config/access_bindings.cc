// SPDX-License-Identifier: Apache-2.0
#include "config/access_bindings.h"

#include <utility>

#include "access/roles.h"

namespace sluice::config {
namespace {

class BindingReader {
 public:
  BindingReader(std::string path, YamlReader* reader) : path_(std::move(path)), reader_(*reader) {}

  access::Binding Read(const YAML::Node& entry) {
    const FilePosition begin = reader_.PositionOf(entry.Mark());
    const std::size_t errors_before = reader_.error_count();
    reader_.ReadMap(entry, path_,
                    [this](const std::string& key, const YAML::Node& value,
                           const FilePosition& position) { ReadKey(key, value, position); });
    const bool is_complete = has_role_ && !binding_.members.empty();
    if (!is_complete && reader_.error_count() == errors_before) {
      reader_.AddError(begin, path_ +
                                  ": needs role and members; give this entry both keys, such as "
                                  "\"role: sender\" and \"members: [serviceAccount:shop]\"");
    }
    if (binding_.resources.empty()) {
      binding_.resources.push_back(*access::ResourcePattern::Parse("*"));
    }
    return std::move(binding_);
  }

 private:
  void ReadKey(const std::string& key, const YAML::Node& value, const FilePosition& position) {
    const std::string name = key.substr(path_.size() + 1);
    if (name == "role") {
      ForEach(value, key, "a role such as sender", [this](const std::string& text) -> Status {
        const access::Role* const role = access::FindRole(text);
        if (role == nullptr) {
          return InvalidArgument("\"{}\" is not a role; docs/reference/permissions.md lists them",
                                 text);
        }
        binding_.permissions = binding_.permissions | role->permissions;
        has_role_ = true;
        return absl::OkStatus();
      });
    } else if (name == "members") {
      ForEach(value, key, "members such as serviceAccount:shop", [this](const std::string& text) {
        binding_.members.push_back(text);
        return access::CheckMember(text);
      });
    } else if (name == "resources") {
      ForEach(value, key, "names such as projects/shop", [this](const std::string& text) -> Status {
        SLUICE_ASSIGN_OR_RETURN(access::ResourcePattern pattern,
                                access::ResourcePattern::Parse(text));
        binding_.resources.push_back(std::move(pattern));
        return absl::OkStatus();
      });
    } else {
      reader_.AddUnknownKey(position, name, {"role", "members", "resources"});
    }
  }

  void ForEach(const YAML::Node& value, const std::string& path, std::string_view form,
               const YamlReader::OnText& take) {
    reader_.ReadEach(value, path, form, take);
    // An empty list of resources must not mean all of them.
    if (value.IsSequence() && value.size() == 0) {
      reader_.AddError(reader_.PositionOf(value.Mark()), path + ": the list is empty");
    }
  }

  const std::string path_;
  YamlReader& reader_;
  access::Binding binding_;
  bool has_role_ = false;
};

}  // namespace

std::vector<access::Binding> ReadAccessBindings(const YAML::Node& list, YamlReader* reader) {
  std::vector<access::Binding> bindings;
  if (!list.IsSequence()) {
    reader->AddError(
        reader->PositionOf(list.Mark()),
        fmt::format("{}: must be a list; begin each entry with a line such as \"- role: sender\"",
                    kAccessBindingsKey));
    return bindings;
  }
  for (const auto& entry : list) {
    const std::string path = fmt::format("{}[{}]", kAccessBindingsKey, bindings.size());
    bindings.push_back(BindingReader(path, reader).Read(entry));
  }
  return bindings;
}

}  // namespace sluice::config
