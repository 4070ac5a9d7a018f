// SPDX-License-Identifier: Apache-2.0
#pragma once

// A key that this process runs. The lease is refreshed until the run is settled by exactly one of
// Complete, Requeue and DeadLetter. A claim that is destroyed without one leaves the key in
// progress; it runs again when its lease has expired.
//
// Threading: one thread; `ownership` may be used from any. Ownership: the queue must outlive it.
// Failure: OK if another process has taken the key, and will settle it. After an
// error of the store the call may be retried.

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
  /// 1 in the first run.
  [[nodiscard]] std::int64_t attempts() const;
  /// Differs in each run of the key. It is the generation of the key's object, and Cloud Storage
  /// does not promise that generations increase: compare tokens for equality only.
  [[nodiscard]] std::int64_t fencing_token() const;
  /// Stop is requested when the key is lost. A run that ends within a second of that ends before
  /// its lease expires.
  [[nodiscard]] std::stop_token ownership() const;
  /// Why the key is lost: ABORTED if another process took it, DEADLINE_EXCEEDED if the lease could
  /// not be refreshed in time. OK while it is held.
  [[nodiscard]] Status LeaseStatus() const;

  /// Removes the key, and its dead letter if `may_have_dead_letter`: otherwise it takes one
  /// request.
  [[nodiscard]] Status Complete(bool may_have_dead_letter = true);
  [[nodiscard]] StatusOr<Requeued> Requeue(const RequeueOptions& options = {});
  [[nodiscard]] Status DeadLetter();
  /// DeadLetter, and keeps the start of `reason` in the metadata (kFailureReason).
  [[nodiscard]] Status DeadLetterWith(std::string_view reason);

 private:
  std::unique_ptr<HeldLease> held_;
};

}  // namespace sluice::workqueue
