// SPDX-License-Identifier: Apache-2.0
#pragma once

// A Claim is this process's right to run one key, as returned by WorkQueue::Start. The right is a
// lease, which expires unless it is refreshed. The queue keeps refreshing the lease until you
// settle the run by calling exactly one of Complete, Requeue and DeadLetter. If you destroy a claim
// without settling it, the key stays in progress and runs again after its lease has expired.
//
// Threading: use a claim from one thread. Any thread may use the token that `ownership` returns.
// Ownership: the queue must outlive the claim.
// Failure: settling returns OK even if another process has taken the key, because that process will
// settle it. After an error from the store, you may retry the call.

#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>

#include "sluice/workqueue/object_store.h"
#include "sluice/workqueue/options.h"
#include "sluice/workqueue/requeued.h"

namespace sluice::workqueue {

struct HeldLease;

class Claim {
 public:
  explicit Claim(std::unique_ptr<HeldLease> held);
  Claim(Claim&&) noexcept;
  Claim& operator=(Claim&&) noexcept;
  ~Claim();

  [[nodiscard]] std::string_view key() const;
  [[nodiscard]] std::int64_t priority() const;
  /// Returns the number of this attempt, which is 1 in the first run.
  [[nodiscard]] std::int64_t attempts() const;
  /// Returns a number that differs in each run of the key, so that a handler can tell the runs
  /// apart. Compare tokens only for equality: the token is the version number that the store gave
  /// the key's object (ObjectVersion::generation), and Cloud Storage does not promise that these
  /// numbers increase.
  [[nodiscard]] std::int64_t fencing_token() const;
  /// Returns a token on which a stop is requested when this process loses the key, because another
  /// process took it or the lease could not be refreshed. If the run then ends within a second, it
  /// ends before its lease expires.
  [[nodiscard]] std::stop_token ownership() const;
  /// Returns OK while this process holds the key. Once the key is lost, returns ABORTED if another
  /// process took it, or DEADLINE_EXCEEDED if the lease could not be refreshed in time.
  [[nodiscard]] Status LeaseStatus() const;

  /// Removes the key after a successful run, along with any dead letter from an earlier run. If you
  /// know that the key has no dead letter, pass false, and the call takes only one request.
  [[nodiscard]] Status Complete(bool may_have_dead_letter = true);
  [[nodiscard]] StatusOr<Requeued> Requeue(const RequeueOptions& options = {});
  [[nodiscard]] Status DeadLetter();
  /// Works like DeadLetter, and also stores the beginning of `reason` in the dead letter's
  /// metadata, under kFailureReason.
  [[nodiscard]] Status DeadLetterWith(std::string_view reason);

 private:
  std::unique_ptr<HeldLease> held_;
};

}  // namespace sluice::workqueue
