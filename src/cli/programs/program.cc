// SPDX-License-Identifier: Apache-2.0
#include "cli/programs/program.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <optional>
#include <system_error>
#include <utility>

#include "cli/common/status_line.h"
#include "cli/common/terminal.h"
#include "cli/programs/background_work.h"
#include "cli/programs/group_watchdog.h"
#include "cli/programs/sessions.h"
#include "cli/programs/stop_of_all.h"
#include "env/posix/signal_handler.h"
#include "env/sleep.h"
#include "env/thread_pool.h"
#include "env/warnings.h"
#include "sluice/env/mutex.h"
#include "sluice/env/system.h"

namespace sluice::cli {
namespace {

// Another worker may soon start the work whose lease was lost.
constexpr Duration kLostGrace = absl::Seconds(1);
constexpr Duration kLeftoverGrace = absl::Seconds(1);
constexpr Duration kBackgroundNoticeAfter = absl::Seconds(5);
constexpr Duration kStartRetryDelay = absl::Seconds(1);

GroupWatchdog& ProcessWatchdog() {
  // If SIGCHLD is ignored, which a process inherits, the kernel discards exit statuses.
  [[maybe_unused]] static const auto inherited = ::signal(SIGCHLD, SIG_DFL);
  static GroupWatchdog watchdog;
  return watchdog;
}

StopOfAll& ProcessStop() {
  static StopOfAll stop(&env::SignalHandler::WasStopSignalSent,
                        [] { return ProcessWatchdog().HasStopSignal(); });
  return stop;
}

ProgramResult ResultOfExit(env::ExitStatus status, bool was_interrupted) {
  using Kind = ProgramResult::Kind;
  if (was_interrupted) {
    const char* const context = status.signal == 0 ? " after SIGTERM" : "";
    return {Kind::kInterrupted, status.ToString() + context, status};
  }
  if (status.ok()) return {};
  const Kind kind = status.code == EX_TEMPFAIL  ? Kind::kLater
                    : status.code == EX_DATAERR ? Kind::kDeadLetter
                                                : Kind::kFailed;
  return {kind, status.ToString(), status};
}

/// Does not reap the child.
bool HasExited(const env::ChildProcess& child) {
  siginfo_t info{};
  ::waitid(P_PID, static_cast<id_t>(child.pid()), &info, WEXITED | WNOHANG | WNOWAIT);
  return info.si_pid != 0;
}

/// Waits for the child to exit. On a stop or a lost lease, the child's group gets SIGTERM once, and
/// SIGKILL at the earliest deadline. Returns that deadline, if there is one.
std::optional<env::MonotonicTime> Supervise(const env::ChildProcess& child, Duration grace,
                                            const ProgramRun& run) {
  env::ThreadPool timer({.name = "kill-timer"});
  env::Mutex mutex;
  std::optional<env::MonotonicTime> deadline;
  const auto kill_group = [&child] { child.SignalGroup(SIGKILL); };
  const auto terminate = [&](Duration delay) {
    // The lock comes first, so that no signal is sent after the deadline has been returned.
    const env::MutexLock lock(mutex);
    if (HasExited(child)) return;
    const bool is_first = !deadline;
    deadline = std::min(deadline.value_or(env::MonotonicTime::max()),
                        env::After(env::SteadyClock().Now(), delay));
    if (is_first) child.SignalGroup(SIGTERM);
    try {
      timer.PostAfter(delay, kill_group);
    } catch (const std::system_error&) {
      kill_group();  // out of threads: too early is safer than never
    }
  };
  const std::stop_callback on_stop(run.stop, [&] { terminate(grace); });
  const std::stop_callback on_loss(run.lost, [&] { terminate(std::min(grace, kLostGrace)); });
  child.WaitForExit();
  const env::MutexLock lock(mutex);
  return deadline;
}

/// Gives processes that have got SIGTERM time to clean up. A lost lease shortens that time.
void AwaitCleanup(BackgroundWork& work, Duration grace, const ProgramRun& run) {
  const Duration last_moment = std::min(grace, kLostGrace);
  if (!work.Await(grace - last_moment, [&run] { return run.lost.stop_requested(); })) {
    static_cast<void>(work.Await(last_moment, [] { return false; }));
  }
}

/// Waits for the background work of a program that has succeeded. Returns false if we interrupted
/// it, which we do with the same signals and deadlines as for the program itself.
bool FinishBackgroundWork(BackgroundWork& work, Duration grace, const ProgramRun& run,
                          env::MonotonicTime began) {
  const auto must_end = [&] {
    return run.stop.stop_requested() || run.lost.stop_requested() ||
           ProcessStop().HasReached(began);
  };
  if (work.Await(kBackgroundNoticeAfter, must_end)) return true;
  if (!must_end()) {
    static env::Warnings notices([](std::string_view text) { PrintError("{}", text); });
    notices.Add(
        "waiting for processes that the command left running; if they need not finish, pass "
        "--kill-background",
        env::SteadyClock().Now());
  }
  if (work.Await(absl::InfiniteDuration(), must_end)) return true;
  work.Signal(SIGTERM);
  AwaitCleanup(work, grace, run);
  return false;
}

/// Gives the processes that a program has left behind their time before they are killed. Returns
/// false if work that should have finished was interrupted.
bool AwaitBackgroundWork(BackgroundWork& work, bool has_succeeded, const Program& program,
                         const ProgramRun& run, env::MonotonicTime began) {
  if (has_succeeded && !program.kills_background) {
    return FinishBackgroundWork(work, program.grace, run, began);
  }
  // A shell does not wait for `>(tee log)`, which may still be writing the program's output.
  const Duration time_left = program.timeout - absl::FromChrono(env::SteadyClock().Now() - began);
  static_cast<void>(work.Await(std::min(kLeftoverGrace, time_left / 2),
                               [&run] { return run.lost.stop_requested(); }));
  return true;
}

/// Sets `obstacle` if the program could not be started, for a reason that applies to any run.
ProgramResult RunOnce(const Program& program, const ProgramRun& run, std::string* obstacle) {
  GroupWatchdog& watchdog = ProcessWatchdog();
  const ProgramTerminal terminal;
  const auto prepare_child = [&watchdog, &terminal, parent = ::getpid()] {
    terminal.Attach();
    watchdog.Add(::getpid());
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);               // in case the watchdog dies, too
    if (::getppid() != parent) ::_exit(EX_TEMPFAIL);  // it died before the line above
  };
  env::ChildOptions options{.words = program.words,
                            .variables = run.variables,
                            .input = run.input,
                            .searches_path = true,
                            .starts_session = true,
                            .before_exec = prepare_child};
  options.words.insert(options.words.end(), run.arguments.begin(), run.arguments.end());
  const env::MonotonicTime began = env::SteadyClock().Now();
  env::ChildProcess child;
  Status started = watchdog.EnsureRunning();
  if (started.ok()) started = child.Start(std::move(options));
  if (!started.ok()) {
    *obstacle = Message(started);
    return {ProgramResult::Kind::kFailed, *obstacle};
  }
  // E2BIG concerns the arguments and variables of this run.
  if (child.exec_error() != 0 && child.exec_error() != E2BIG) {
    *obstacle = fmt::format("cannot execute {}: {}", program.words.front(),
                            std::generic_category().message(child.exec_error()));
  }

  const std::optional<env::MonotonicTime> kill_time = Supervise(child, program.grace, run);
  const bool was_interrupted = kill_time.has_value();
  const pid_t session = child.pid();
  // Not earlier, because a program may forward the signal, and many steps skip their cleanup at a
  // second one. The child is still unreaped, so the id is its own.
  if (was_interrupted) SignalOtherGroups(session, SIGTERM);
  const env::ExitStatus status = child.Reap();
  BackgroundWork work(session);
  // A shell dies of SIGTERM at once, while the step that it has started may still be cleaning up.
  if (kill_time) AwaitCleanup(work, absl::FromChrono(*kill_time - env::SteadyClock().Now()), run);
  const bool is_work_cut =
      !was_interrupted && !AwaitBackgroundWork(work, status.ok(), program, run, began);
  work.Kill();  // what the program has left behind must not overlap with the next run
  watchdog.Remove(session);
  if (!was_interrupted && ProcessStop().HasReached(began)) {
    return {.kind = ProgramResult::Kind::kInterrupted,
            .reason = status.ToString() + " after a signal to all processes",
            .exit = status,
            .is_stop_of_all = true};
  }
  if (is_work_cut) {
    return {ProgramResult::Kind::kInterrupted, "its background processes were still running",
            status};
  }
  return ResultOfExit(status, was_interrupted);
}

}  // namespace

ProgramResult RunProgram(const Program& program, const ProgramRun& run) {
  for (;;) {
    std::string obstacle;
    ProgramResult result = RunOnce(program, run, &obstacle);
    const bool is_paused = !obstacle.empty() && program.breaker != nullptr &&
                           program.breaker->Pause(obstacle, env::SteadyClock().Now());
    if (!is_paused) return result;
    if (!env::SleepFor(kStartRetryDelay, run.stop) || run.lost.stop_requested()) {
      result.kind = ProgramResult::Kind::kInterrupted;
      return result;
    }
  }
}

}  // namespace sluice::cli
