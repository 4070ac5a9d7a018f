// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a shard stores about the lists that it has adopted, and the rules that keep a resource from
// having two homes (README.md). docs/format/shard-state.md describes the encoding.
//
// Plain values and pure functions; any thread.

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "shards/shard_list.h"
#include "sluice/status.h"

namespace sluice::shards {

struct ShardState {
  /// Whether the shard may serve and create the resource.
  [[nodiscard]] bool Serves(std::string_view resource) const;
  /// False until the shard's first list is confirmed.
  [[nodiscard]] bool has_resources() const { return is_confirmed || !earlier.empty(); }
  /// Of the last confirmed list; zero without one.
  [[nodiscard]] std::int64_t confirmed_version() const {
    return is_confirmed ? list.version : earlier.empty() ? 0 : earlier.front().version;
  }

  friend bool operator==(const ShardState&, const ShardState&) = default;

  std::string shard;
  std::uint64_t instance = 0;  // random: tells apart servers that use one shard name
  ShardList list;
  bool is_confirmed = false;  // every shard of the list has adopted it
  /// Until then: the last confirmed list and those that followed it. Empty if none was confirmed.
  std::vector<ShardList> earlier = {};
};
using StatePtr = std::shared_ptr<const ShardState>;

/// INVALID_ARGUMENT if the state is that of another shard.
Status CheckName(const ShardState& state, std::string_view shard);

/// The state after adopting `next`. Whether the shard still has resources that `next` gives away is
/// for the caller to check. Errors: FAILED_PRECONDITION, with what to do.
StatusOr<ShardState> WithList(const ShardState& state, const ShardList& next);

/// FAILED_PRECONDITION if `list` gives one of `resources` to another shard than `shard`.
Status CheckKept(const ShardList& list, std::string_view shard,
                 std::span<const std::string> resources);

/// The last response of the node at an address of the list.
struct NodeReport {
  std::string shard;
  std::string address;
  Status status;             // why it does not respond, or not as a node of `shard`
  StatePtr state = nullptr;  // null unless it serves: on a standby, or after an error
  std::string refusal = {};  // why it has not adopted the list of its configuration
};

/// OK if `shard` has adopted the list of `own`. Otherwise UNAVAILABLE, with what to do.
Status CheckAgreement(const ShardState& own, std::string_view shard,
                      std::span<const NodeReport> reports);

/// UNAVAILABLE if a later list than that of `own` is confirmed. The shard has then been removed, or
/// its data is an older copy.
Status CheckCurrent(const ShardState& own, std::span<const NodeReport> reports);

/// The state that follows from the reports: confirmed once all shards agree, and without resources
/// if they prove that `own` is outdated.
[[nodiscard]] ShardState WithReports(const ShardState& own, std::span<const NodeReport> reports);

/// A list as it is within the encoded state. Errors: INVALID_ARGUMENT.
[[nodiscard]] std::string EncodeList(const ShardList& list);
StatusOr<ShardList> DecodeList(std::string_view text);

[[nodiscard]] std::string EncodeState(const ShardState& state);
/// Errors: DATA_LOSS; FAILED_PRECONDITION for a later format.
StatusOr<ShardState> DecodeState(std::string_view text);

}  // namespace sluice::shards
