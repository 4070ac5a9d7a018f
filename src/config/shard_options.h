// SPDX-License-Identifier: Apache-2.0
#pragma once

// The options of a node of a shard. Plain values; the list of shards is in Config.

#include <string>

namespace sluice::config {

struct ShardOptions {
  std::string name;  // empty: the server has all resources
  std::string secret_file;
  bool watches_file = false;

  [[nodiscard]] bool is_on() const { return !name.empty(); }
};

}  // namespace sluice::config
