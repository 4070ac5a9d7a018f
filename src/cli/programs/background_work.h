// SPDX-License-Identifier: Apache-2.0
#pragma once

// The processes that remain in a program's session after the program has exited, such as
// `upload &` or `>(tee log)`. They are not our children, so we have to poll for their end.
//
// Threading: one thread, which the waits block. Failure: of the processes that /proc does not show,
// only those in the program's own group are waited for and signalled.

#include <sys/types.h>

#include <functional>
#include <vector>

#include "sluice/time.h"

namespace sluice::cli {

class BackgroundWork {
 public:
  /// Requires: the session's leader is reaped. The id stays reserved while the session has any
  /// member.
  explicit BackgroundWork(pid_t session) : session_(session) {}

  /// Waits until no process of the session is running, and returns true. Returns false after
  /// `limit`, or as soon as `gives_up` returns true.
  [[nodiscard]] bool Await(Duration limit, const std::function<bool()>& gives_up);

  /// Signals each group of the session, unless the session has ended.
  void Signal(int signal);
  /// Kills all processes, and waits a short time for their end.
  void Kill();

 private:
  /// Never searches /proc. Once this is true, the id may belong to others, and is not used again.
  [[nodiscard]] bool HasEnded();
  [[nodiscard]] bool IsRunning();
  /// Searches /proc. A process that has exited stays in its session until it is reaped, which the
  /// first process of a container may do late or never.
  [[nodiscard]] bool HasRunningMember();

  const pid_t session_;
  bool has_ended_ = false;
  pid_t last_seen_running_ = 0;  // saves the search while this process runs
  std::vector<pid_t> zombies_;   // those of the last search that found nothing else, sorted
};

}  // namespace sluice::cli
