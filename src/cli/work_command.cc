// SPDX-License-Identifier: Apache-2.0
#include "cli/work_command.h"

#include <fmt/format.h>
#include <signal.h>

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <stop_token>
#include <thread>
#include <utility>

namespace sluice::cli {
namespace {

using workqueue::Outcome;

/// Why a command was told to stop; the first cause counts.
class CommandStop {
 public:
  enum class Cause : std::uint8_t { kNone, kShutdown, kTimeout };

  /// Requests the stop after `delay`, unless the returned thread is destroyed first.
  std::jthread RequestAfter(Duration delay, Cause cause) {
    return std::jthread([this, delay, cause](const std::stop_token& cancelled) {
      constexpr Duration kDelayMax = absl::Hours(24 * 365 * 100);  // the clock must not overflow
      std::mutex mutex;
      std::unique_lock lock(mutex);
      std::condition_variable_any().wait_for(lock, cancelled,
                                             absl::ToChronoNanoseconds(std::min(delay, kDelayMax)),
                                             [] { return false; });
      if (cancelled.stop_requested()) return;
      Cause none = Cause::kNone;
      cause_.compare_exchange_strong(none, cause);
      source_.request_stop();
    });
  }
  [[nodiscard]] std::stop_token token() const { return source_.get_token(); }
  [[nodiscard]] Cause cause() const { return cause_; }

 private:
  std::stop_source source_;
  std::atomic<Cause> cause_ = Cause::kNone;
};

/// Service managers may send SIGTERM to the commands at the same time as to this process.
bool WasTerminated(const ProgramEnd& end) {
  constexpr int kShellSignalBase = 128;
  return end.reason == fmt::format("signal {}", SIGTERM) ||
         end.reason == fmt::format("exit code {}", kShellSignalBase + SIGTERM);
}

Outcome OutcomeOfCommand(const WorkCommand& command, const ProgramEnd& end) {
  switch (end.answer) {
    case ProgramEnd::Answer::kDone:
      return Outcome::Done();
    case ProgramEnd::Answer::kLater:
      return Outcome::Later(command.later_delay);
    case ProgramEnd::Answer::kDeadLetter:
      return Outcome::DeadLetter(end.reason);
    case ProgramEnd::Answer::kFailed:
      break;
  }
  return Outcome::Failed(end.reason);
}

}  // namespace

Outcome RunWorkCommand(const WorkCommand& command, const workqueue::Run& run) {
  using Cause = CommandStop::Cause;
  // Other producers can queue such a key. The command would get only its beginning.
  if (run.key.find('\0') != std::string::npos) {
    return Outcome::DeadLetter("a key with a NUL character cannot be an argument");
  }
  CommandStop stop;
  std::jthread timeout;
  if (command.timeout != absl::InfiniteDuration()) {
    timeout = stop.RequestAfter(command.timeout, Cause::kTimeout);
  }
  std::jthread grace;
  const std::stop_callback on_shutdown(run.stop, [&] {
    if (!run.lost.stop_requested())
      grace = stop.RequestAfter(command.program.grace, Cause::kShutdown);
  });
  const ProgramEnd end = RunProgram(
      command.program, {.arguments = {run.key},
                        .variables = {fmt::format("SLUICE_ATTEMPT={}", run.attempt),
                                      fmt::format("SLUICE_MAX_ATTEMPTS={}", run.attempts_max),
                                      fmt::format("SLUICE_PRIORITY={}", run.priority),
                                      fmt::format("SLUICE_FENCING_TOKEN={}", run.fencing_token)},
                        .stop = stop.token(),
                        .lost = run.lost});
  const Cause cause = stop.cause();
  // After a timeout the exit code says how the command took the signal, not whether its work is
  // done.
  Outcome outcome =
      cause == Cause::kTimeout
          ? Outcome::Failed("timed out after " + absl::FormatDuration(command.timeout))
          : OutcomeOfCommand(command, end);
  outcome.is_unrelated_to_stop =
      cause == Cause::kTimeout || (cause == Cause::kNone && !WasTerminated(end));
  return outcome;
}

}  // namespace sluice::cli
