// SPDX-License-Identifier: Apache-2.0
#include "cli/work/work_command.h"

#include <fmt/format.h>
#include <signal.h>

#include <atomic>
#include <cstdint>
#include <stop_token>

#include "cli/common/exit_code.h"
#include "env/thread_pool.h"

namespace sluice::cli {
namespace {

using workqueue::Outcome;

enum class StopCause : std::uint8_t { kNone, kShutdown, kTimeout };

/// Service managers may send SIGTERM to the commands at the same time as to this process.
bool WasTerminated(const env::ExitStatus& status) {
  return status.signal == SIGTERM || status.code == kSignalExitBase + SIGTERM;
}

/// `cause` is kNone if the lease was lost, or if the signal came from another process.
Outcome OutcomeOfInterruption(const WorkCommand& command, const ProgramResult& result,
                              StopCause cause) {
  if (cause == StopCause::kNone) return Outcome::Failed(result.reason);
  if (cause == StopCause::kShutdown) {
    return Outcome::Failed("not finished within --grace: " + result.reason);
  }
  Outcome outcome = Outcome::Failed("timed out after " + absl::FormatDuration(command.timeout));
  outcome.is_unrelated_to_stop = true;
  return outcome;
}

Outcome OutcomeOfExit(const WorkCommand& command, const ProgramResult& result) {
  switch (result.kind) {
    case ProgramResult::Kind::kDone:
      return Outcome::Done();
    case ProgramResult::Kind::kLater:
      return Outcome::Later(command.later_delay);
    case ProgramResult::Kind::kDeadLetter:
      return Outcome::DeadLetter(result.reason);
    case ProgramResult::Kind::kFailed:
    case ProgramResult::Kind::kInterrupted:
      break;
  }
  return Outcome::Failed(result.reason);
}

}  // namespace

Outcome RunWorkCommand(const WorkCommand& command, const workqueue::Run& run) {
  // Other producers can queue such a key. The command would see it truncated.
  if (run.key.find('\0') != std::string::npos) {
    return Outcome::DeadLetter("a key with a NUL character cannot be an argument");
  }
  std::stop_source stop;
  std::atomic<StopCause> first_cause = StopCause::kNone;
  env::ThreadPool timer({.name = "stop-timer"});
  const auto stop_after = [&](Duration delay, StopCause why) {
    timer.PostAfter(delay, [&stop, &first_cause, why] {
      if (!stop.stop_requested()) first_cause = why;
      stop.request_stop();
    });
  };
  if (command.timeout != absl::InfiniteDuration()) stop_after(command.timeout, StopCause::kTimeout);
  const std::stop_callback on_shutdown(run.stop, [&] {
    if (!run.lost.stop_requested()) stop_after(command.program.grace, StopCause::kShutdown);
  });
  const ProgramResult result = RunProgram(
      command.program, {.arguments = {run.key},
                        .variables = {fmt::format("SLUICE_ATTEMPT={}", run.attempt),
                                      fmt::format("SLUICE_MAX_ATTEMPTS={}", run.attempts_max),
                                      fmt::format("SLUICE_PRIORITY={}", run.priority),
                                      fmt::format("SLUICE_FENCING_TOKEN={}", run.fencing_token)},
                        .stop = stop.get_token(),
                        .lost = run.lost});
  if (result.kind == ProgramResult::Kind::kInterrupted) {
    return OutcomeOfInterruption(command, result, first_cause);
  }
  Outcome outcome = OutcomeOfExit(command, result);
  outcome.is_unrelated_to_stop = !WasTerminated(result.exit);
  return outcome;
}

}  // namespace sluice::cli
