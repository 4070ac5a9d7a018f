// SPDX-License-Identifier: Apache-2.0
#pragma once

// Chooses how many bytes a load of messages reads from the log. While a subscription works through
// a backlog, the size doubles each time that it uses all of the previous load. If the cache evicts
// messages before they are used, the size falls to the amount that was used. The loads of all
// backlogs together therefore settle at what the cache can hold, whatever else passes through the
// cache.
//
// Loads do not name their subscription, so we match them by position. A load belongs to the same
// backlog as an earlier load if it begins within that load or shortly after it.
//
// Threading: only the lane's thread uses it.

#include <cstdint>
#include <span>
#include <utility>

#include "absl/container/btree_map.h"
#include "core/messages/batch.h"
#include "core/messages/effects.h"

namespace sluice::engine {

class ReadAhead {
 public:
  static constexpr std::uint64_t kFirstBytes = 64u << 10;
  static constexpr std::uint64_t kBytesMax = 1u << 20;

  /// Sets `bytes_max` of a load that is about to start.
  void Plan(core::LoadMessages* load);
  void OnLoaded(const core::LoadMessages& load, std::span<const core::MessageBatch> batches);

 private:
  struct Loaded {
    core::MessageSequence count = 0;
    std::uint64_t bytes = 0;
  };
  /// The last load of each backlog, by topic and first message.
  absl::btree_map<std::pair<core::Incarnation, core::MessageSequence>, Loaded> loads_;
};

}  // namespace sluice::engine
