// SPDX-License-Identifier: Apache-2.0
#pragma once

// A queue of callbacks that run on the writer's thread, which is the thread that calls the sink's
// writer. The client's threads post the results of their calls here, and the writer runs them one
// at a time when it chooses to. Writers therefore need no locks.

#include <deque>
#include <optional>

#include "absl/functional/any_invocable.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"

namespace sluice::sink {

/// Implement this if the host (the program that runs the sink) has an event loop of its own;
/// otherwise use ThreadMailbox.
class Mailbox {
 public:
  using Mail = absl::AnyInvocable<void()>;

  virtual ~Mailbox() = default;

  /// Adds a callback to the queue. Any thread may call this. Callbacks must run in the order in
  /// which they were posted.
  virtual void Post(Mail mail) = 0;

  /// Runs the next callback and returns true. If there is none, waits for one until the time
  /// `until`, and returns false if none arrives. An unset `until` waits without a limit, and a time
  /// in the past does not wait at all. Only the writer's thread calls this.
  virtual bool RunOneUntil(std::optional<env::MonotonicTime> until) = 0;
};

/// A ready-made mailbox, which waits on a condition variable and uses the system's monotonic clock.
class ThreadMailbox : public Mailbox {
 public:
  void Post(Mail mail) override;
  bool RunOneUntil(std::optional<env::MonotonicTime> until) override;

 private:
  env::Mutex mutex_;
  env::CondVar arrived_;
  std::deque<Mail> posted_ ABSL_GUARDED_BY(mutex_);
  /// Callbacks that were moved out of `posted_` in bulk, which reduces contention on the lock. Only
  /// the writer's thread uses them.
  std::deque<Mail> taken_;
};

}  // namespace sluice::sink
