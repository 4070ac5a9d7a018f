// SPDX-License-Identifier: Apache-2.0
#pragma once

// Kills all process groups of the registered sessions when this process dies, even by SIGKILL.
// PR_SET_PDEATHSIG cannot do that: it reaches a child, but not the child's children.
//
// One watchdog process serves all sessions. It sleeps on a pipe whose write end closes with this
// process, then kills the sessions in a bitmap that both share, and exits. Registering a session
// takes no system call.
//
// Threading: any thread. Ownership: the destructor kills the remaining sessions and reaps the
// watchdog. Failure: sessions outlive this process if the watchdog is killed together with it.

#include <sys/types.h>

#include <atomic>
#include <cstdint>

#include "net/unique_fd.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::cli {

class GroupWatchdog {
 public:
  GroupWatchdog() = default;
  ~GroupWatchdog();
  GroupWatchdog(const GroupWatchdog&) = delete;
  GroupWatchdog& operator=(const GroupWatchdog&) = delete;

  /// Starts the watchdog unless it is running. A replacement takes over all registered sessions.
  /// Errors: UNAVAILABLE.
  Status EnsureRunning();

  /// Requires: EnsureRunning has succeeded. Async-signal-safe, so that a child can register its
  /// session between vfork and exec.
  void Add(pid_t session);
  /// Call it as soon as the session has ended, because its id may then be reused.
  void Remove(pid_t session);

  /// Whether SIGTERM, SIGINT or SIGHUP has ever been sent to the watchdog. It blocks all signals,
  /// so the answer changes as soon as one is sent. Without /proc, the answer is always false.
  [[nodiscard]] bool HasStopSignal();

 private:
  // One bit per process id. Set once by EnsureRunning, and never unmapped.
  std::atomic<std::uint64_t>* sessions_ = nullptr;
  env::Mutex mutex_;
  pid_t watchdog_ ABSL_GUARDED_BY(mutex_) = -1;
  net::UniqueFd lifeline_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::cli
