// SPDX-License-Identifier: Apache-2.0
#pragma once

// Completes statistics of subscriptions before they are sent: how old the oldest message is, when
// that message is no longer in memory and only the store knows its publish time.
//
// Threading: the lane's thread. Ownership: reads and outbox outlive it.

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "engine/commands.h"
#include "engine/lane/outbox.h"
#include "engine/lane/pending_reads.h"
#include "engine/ledger/message_reads.h"

namespace sluice::engine {

class PublishTimes {
 public:
  PublishTimes(PendingReads& reads, Outbox& outbox) : reads_(reads), outbox_(outbox) {}

  /// Replies with `result`, at once if no publish time is missing in it.
  void Reply(MessageResult result, Done done);
  void OnRead(const FindPublishTimes& read, const std::vector<std::optional<Time>>& times);

 private:
  struct Waiting {
    MessageResult result;
    Done done;
  };

  PendingReads& reads_;
  Outbox& outbox_;
  std::uint64_t next_id_ = 1;
  absl::flat_hash_map<std::uint64_t, Waiting> waiting_;  // by FindPublishTimes::id
};

}  // namespace sluice::engine
