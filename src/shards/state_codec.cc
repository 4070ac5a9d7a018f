// SPDX-License-Identifier: Apache-2.0
//
// The encoding and decoding functions of shard_state.h.

#include <nlohmann/json.hpp>
#include <utility>

#include "base/json_codec.h"
#include "shards/shard_state.h"

namespace sluice::shards {
namespace {

using Json = nlohmann::json;

constexpr int kStateFormat = 1;

Json ListToJson(const ShardList& list) {
  Json shards = Json::array();
  for (const Shard& shard : list.shards) {
    Json resources = Json::array();
    for (const access::ResourcePattern& each : shard.resources) resources.push_back(each.text());
    shards.push_back(
        {{"name", shard.name}, {"addresses", shard.addresses}, {"resources", resources}});
  }
  return {{"version", list.version}, {"shards", std::move(shards)}};
}

/// Throws the exceptions of the JSON library, like StateOfJson.
StatusOr<ShardList> ListOfJson(const Json& json) {
  ShardList list{.version = json.at("version").get<std::int64_t>()};
  for (const Json& entry : json.at("shards")) {
    Shard shard{.name = entry.at("name").get<std::string>(),
                .addresses = entry.at("addresses").get<std::vector<std::string>>()};
    for (const Json& text : entry.at("resources")) {
      StatusOr<access::ResourcePattern> pattern =
          access::ResourcePattern::Parse(text.get<std::string>());
      if (!pattern.ok()) return DataLoss("{}", Message(pattern.status()));
      shard.resources.push_back(*std::move(pattern));
    }
    list.shards.push_back(std::move(shard));
  }
  if (list.shards.empty()) return DataLoss("a shard list is empty");
  return list;
}

StatusOr<ShardState> StateOfJson(const Json& json) {
  if (const int format = json.at("format").get<int>(); format != kStateFormat) {
    return FailedPrecondition("the shard state has format {}; this version reads format {}", format,
                              kStateFormat);
  }
  ShardState state{.shard = json.at("shard").get<std::string>(),
                   .instance = json.at("instance").get<std::uint64_t>(),
                   .is_confirmed = json.at("confirmed").get<bool>()};
  SLUICE_ASSIGN_OR_RETURN(state.list, ListOfJson(json.at("list")));
  for (const Json& each : json.at("earlier")) {
    SLUICE_ASSIGN_OR_RETURN(ShardList list, ListOfJson(each));
    state.earlier.push_back(std::move(list));
  }
  return state;
}

}  // namespace

std::string EncodeList(const ShardList& list) { return SerializeJson(ListToJson(list)); }

StatusOr<ShardList> DecodeList(std::string_view text) {
  try {
    StatusOr<ShardList> list = ListOfJson(ParseBoundedJson<Json>(text));
    if (!list.ok()) return InvalidArgument("{}", Message(list.status()));
    std::size_t patterns = 0;
    for (const Shard& shard : list->shards) patterns += shard.resources.size();
    if (patterns <= kShardPatternsMax && list->shards.size() <= kShardsMax) return list;
    return InvalidArgument("a list has at most {} shards and {} patterns", kShardsMax,
                           kShardPatternsMax);
  } catch (const Json::exception& error) {
    return InvalidArgument("the shard list is malformed: {}", error.what());
  }
}

std::string EncodeState(const ShardState& state) {
  Json earlier = Json::array();
  for (const ShardList& list : state.earlier) earlier.push_back(ListToJson(list));
  const Json json = {{"format", kStateFormat},         {"shard", state.shard},
                     {"instance", state.instance},     {"confirmed", state.is_confirmed},
                     {"list", ListToJson(state.list)}, {"earlier", std::move(earlier)}};
  return SerializeJson(json) + "\n";
}

StatusOr<ShardState> DecodeState(std::string_view text) {
  try {
    return StateOfJson(ParseBoundedJson<Json>(text));
  } catch (const Json::exception& error) {
    return DataLoss("the shard state is damaged: {}", error.what());
  }
}

}  // namespace sluice::shards
