// SPDX-License-Identifier: Apache-2.0
#pragma once

// Runs a program for one message or key. Its exit code is the result: 0 done, 75 (EX_TEMPFAIL)
// retry later, 65 (EX_DATAERR) dead letter, all others failed.
//
// A program that we have interrupted has not succeeded, whatever its exit code and whether the
// cause was a timeout, a shutdown or a lost lease. Many programs exit with 0 on SIGTERM and leave
// their work unfinished, so the code no longer says anything about the work. A program that exits
// before our signal keeps its result. A stop that signals every process interrupts programs too
// (stop_of_all.h).
//
// The program runs in its own POSIX session, which gets SIGTERM when the run must end and SIGKILL
// after the grace period. A process group would not do, because `timeout` and shells with job
// control start groups of their own. A program has succeeded only when its background work has
// ended too. So that nothing overlaps with the next run of the same work, the rest of the session
// is then killed, as it is when this process dies (group_watchdog.h). A run holds no file
// descriptor, so their limit does not restrict the number of workers.
//
// Threading: any thread; blocks until the program has exited. The thread must live as long as the
// program, since Linux ties the kill to it.

#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "env/posix/child_process.h"
#include "sluice/env/circuit_breaker.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::cli {

struct Program {
  std::vector<std::string> words;  // the program and its arguments
  Duration grace = absl::Seconds(10);
  /// If set, a program that cannot be started pauses it, and the start is retried during the pause.
  std::shared_ptr<env::CircuitBreaker> breaker = nullptr;
  /// The time after which the caller counts a run as failed. Leftover processes that we do not wait
  /// for are killed before that.
  Duration timeout = absl::InfiniteDuration();
  /// Kills the background processes of a program that has succeeded, instead of waiting for them.
  bool kills_background = false;
};

struct ProgramRun {
  std::vector<std::string> arguments = {};  // appended to those of the program
  std::vector<std::string> variables = {};  // NAME=VALUE, in addition to those of this process
  std::string_view input = {};              // standard input
  /// The run must end: SIGTERM now, SIGKILL after the grace period.
  std::stop_token stop = {};
  /// The lease is lost: SIGTERM now, SIGKILL within a second, also after `stop`.
  std::stop_token lost = {};
};

struct ProgramResult {
  enum class Kind : std::uint8_t { kDone, kLater, kDeadLetter, kFailed, kInterrupted };
  Kind kind = Kind::kDone;
  std::string reason = {};      // such as "exit code 3"; empty for kDone
  env::ExitStatus exit = {};    // zeros if the program was not started
  bool is_stop_of_all = false;  // for kInterrupted: the signal was not ours
};

/// Errors: INVALID_ARGUMENT if the program, or the interpreter of a script, cannot be executed.
Status CheckProgram(const std::string& program);

ProgramResult RunProgram(const Program& program, const ProgramRun& run);

}  // namespace sluice::cli
