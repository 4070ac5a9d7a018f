// SPDX-License-Identifier: Apache-2.0
#pragma once

// Shard lists for tests.

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "shards/shard_list.h"

namespace sluice::shards {

/// Each shard is a name with its patterns.
inline ShardList MakeList(
    std::int64_t version,
    const std::vector<std::pair<std::string, std::vector<std::string>>>& shards) {
  ShardList list{.version = version};
  for (const auto& [name, patterns] : shards) {
    list.shards.push_back({.name = name, .addresses = {name + ":1"}});
    for (const std::string& text : patterns) {
      list.shards.back().resources.push_back(*access::ResourcePattern::Parse(text));
    }
  }
  return list;
}

}  // namespace sluice::shards
