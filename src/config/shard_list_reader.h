// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads `shards.version` and `shards.list` of the configuration file.
//
// Threading: one thread. Failure: errors go to the reader, with their position.

#include <cstdint>
#include <string_view>
#include <vector>

#include "config/yaml_reader.h"
#include "shards/shard_list.h"

namespace sluice::config {

inline constexpr std::string_view kShardVersionKey = "shards.version";
inline constexpr std::string_view kShardListKey = "shards.list";

std::int64_t ReadShardVersion(const YAML::Node& node, YamlReader* reader);
/// Without errors in the reader, the list is valid and not empty.
std::vector<shards::Shard> ReadShardList(const YAML::Node& node, YamlReader* reader);

}  // namespace sluice::config
