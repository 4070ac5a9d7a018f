// SPDX-License-Identifier: Apache-2.0
#pragma once

// A queue of callbacks for the task thread. Client threads post the results of their calls here,
// and the task thread runs them one at a time when it chooses to. Writers therefore need no locks.

#include <deque>
#include <optional>

#include "absl/functional/any_invocable.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"

namespace sluice::sink {

/// Implement this if the host has an event loop of its own; otherwise use ThreadMailbox.
class Mailbox {
 public:
  using Mail = absl::AnyInvocable<void()>;

  virtual ~Mailbox() = default;

  /// Called from any thread. Callbacks run in the order in which they were posted.
  virtual void Post(Mail mail) = 0;

  /// Called from the task thread only. Runs one callback, waiting for it until `until`, or without
  /// a limit if that is unset; does not wait if it is in the past. Returns false after a timeout.
  virtual bool RunOneUntil(std::optional<env::MonotonicTime> until) = 0;
};

/// A mailbox with a condition variable and the system's monotonic clock.
class ThreadMailbox : public Mailbox {
 public:
  void Post(Mail mail) override;
  bool RunOneUntil(std::optional<env::MonotonicTime> until) override;

 private:
  env::Mutex mutex_;
  env::CondVar arrived_;
  std::deque<Mail> posted_ ABSL_GUARDED_BY(mutex_);
  std::deque<Mail> taken_;  // task thread only, which reduces contention on the lock
};

}  // namespace sluice::sink
