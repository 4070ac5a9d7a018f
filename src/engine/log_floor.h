// SPDX-License-Identifier: Apache-2.0
#pragma once

// The log floor: the position before which the log holds no message that will be read again.
// Segments that end below it may be deleted.
//
// Each topic has a floor of its own, the frame with its first message that is still needed. The
// lowest one is the floor of the log and is reported to the host. A topic's floor never lies too
// high: it only moves when it is durable that the messages before it are not needed any more.
//
// Threading: the lane's thread. Ownership: ledger, reads and host outlive it.

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/messages/effects.h"
#include "engine/frame.h"
#include "engine/lane_host.h"
#include "engine/message_ledger.h"
#include "engine/message_reads.h"
#include "engine/pending_reads.h"
#include "store/store.h"

namespace sluice::engine {

/// By the store. Nothing: no message of the topic is needed. Errors: those of the records.
StatusOr<std::optional<log::Position>> ReadTopicFloor(const store::Store& store,
                                                      core::Incarnation topic,
                                                      const core::TopicExtent& extent);

class LogFloor {
 public:
  LogFloor(const StoreMessageLedger& ledger, PendingReads& reads, LaneHost& host)
      : ledger_(ledger), reads_(reads), host_(host) {}

  /// Finds the floors of the topics that the ledger knows. Errors: those of the records.
  Status Recover(const store::Store& store, log::Position log_end);

  /// Call when a frame with these messages is closed, before it is committed.
  void OnFrameClosed(const std::vector<TopicMessages>& messages);
  void OnCommitted(log::Position position) { committed_ = position; }
  void OnApplied();

  /// Call when it is durable that nobody needs the messages before `release.first`.
  void Release(const core::ReleasePayload& release);
  /// `position`: nothing when the store has no such message yet.
  void OnRead(const FindLogPosition& read, std::optional<log::Position> position);

 private:
  /// For the frame with a topic's first message that is still needed.
  struct Search {
    core::MessageSequence first = 0;
    bool is_reading = false;
  };

  void Continue(core::Incarnation topic, Search& search);
  /// Nothing: the log has no message of the topic that is needed.
  void SetTopicFloor(core::Incarnation topic, std::optional<log::Position> position);
  void Report();

  const StoreMessageLedger& ledger_;
  PendingReads& reads_;
  LaneHost& host_;

  log::Position committed_ = log::kBeginning;  // of the last durable frame
  absl::flat_hash_map<core::Incarnation, log::Position> topic_floors_;
  std::multiset<log::Position> ordered_floors_;  // the same positions
  log::Position reported_ = log::kBeginning;
  std::map<core::Incarnation, Search> searches_;
};

}  // namespace sluice::engine
