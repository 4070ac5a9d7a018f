// SPDX-License-Identifier: Apache-2.0
#pragma once

// Completes the statistics of subscriptions before they are sent, by adding the publish time of
// each subscription's oldest unacknowledged message. This needs a read if that message is no longer
// in memory, because only the store then knows its publish time.
//
// Threading: only the lane's thread uses it.
// Ownership: `reads` and `outbox` must outlive it.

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

  /// Reads any publish times that `result` lacks, and then puts the reply into the outbox.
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
