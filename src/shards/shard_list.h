// SPDX-License-Identifier: Apache-2.0
#pragma once

// The list that assigns resources to shards. The first shard with a pattern that covers a resource
// is its home, and the last shard takes the rest.
//
// Plain values; any thread.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "access/resource_pattern.h"
#include "sluice/status.h"

namespace sluice::shards {

inline constexpr std::size_t kShardsMax = 256;
inline constexpr std::size_t kShardAddressesMax = 16;
inline constexpr std::size_t kShardPatternsMax = 2000;  // of all shards together

struct Shard {
  std::string name;
  std::vector<std::string> addresses;
  std::vector<access::ResourcePattern> resources;

  friend bool operator==(const Shard&, const Shard&) = default;
};

struct ShardList {
  /// Requires: the list is not empty, as do the next two.
  [[nodiscard]] const Shard& HomeOf(std::string_view resource) const;
  /// The shards that can have resources below `parent`, such as `projects/shop/topics`, in the
  /// order of the list. An empty parent is the root of all names.
  [[nodiscard]] std::vector<std::string> HomesBelow(std::string_view parent) const;
  /// FAILED_PRECONDITION, with the rule that would fix it, if `resource` refers to `target` and
  /// their homes differ. `role` is what the target is to the resource: "topic".
  Status CheckReference(std::string_view resource, std::string_view role,
                        std::string_view target) const;

  /// Null if there is none.
  [[nodiscard]] const Shard* Find(std::string_view name) const;
  [[nodiscard]] std::vector<std::string> Names() const;
  /// INVALID_ARGUMENT if `pattern` would match no resource in a shard that is appended to the list.
  Status CheckNextPattern(const access::ResourcePattern& pattern) const;

  friend bool operator==(const ShardList&, const ShardList&) = default;

  std::int64_t version = 0;
  std::vector<Shard> shards;  // empty: the server is not sharded
};

/// Errors: INVALID_ARGUMENT.
Status CheckShardName(std::string_view name);

}  // namespace sluice::shards
