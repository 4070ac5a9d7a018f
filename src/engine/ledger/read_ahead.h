// SPDX-License-Identifier: Apache-2.0
#pragma once

// Chooses how much a load of messages reads. The size doubles while a backlog uses up its loads,
// and falls to what was used when the cache evicts the rest first. The loads of all backlogs
// together therefore settle at what the cache holds, whatever else passes through it.
//
// A backlog is recognized by its position: a load continues one that it begins in or shortly after.
//
// Threading: the lane's thread.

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
