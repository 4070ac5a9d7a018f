// SPDX-License-Identifier: Apache-2.0
#include "cli/program.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <iterator>
#include <mutex>
#include <string_view>
#include <system_error>
#include <thread>

#include "cli/group_watchdog.h"
#include "env/posix/program_arguments.h"
#include "sluice/env/system.h"

namespace sluice::cli {
namespace {

// Others may begin the lost work soon.
constexpr Duration kLostGrace = absl::Seconds(1);

std::string ErrorText(int error) { return std::system_category().message(error); }

GroupWatchdog& WatchdogOfProcess() {
  // If SIGCHLD is ignored, which a process inherits, the kernel discards exit statuses.
  [[maybe_unused]] static const auto inherited = ::signal(SIGCHLD, SIG_DFL);
  static GroupWatchdog watchdog;
  return watchdog;
}

/// Makes `input` the standard input: a file in memory, so that a program may read it slowly, in
/// part or not at all. Returns false with errno on failure.
bool RedirectInput(std::string_view input) {
  const int file = input.empty() ? ::open("/dev/null", O_RDONLY) : ::memfd_create("input", 0);
  if (file < 0) return false;
  // The position stays at the beginning.
  for (std::size_t written = 0; written < input.size();) {
    const ssize_t count =
        ::pwrite(file, input.data() + written, input.size() - written, static_cast<off_t>(written));
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return false;
    written += static_cast<std::size_t>(count);
  }
  return file == STDIN_FILENO || (::dup2(file, STDIN_FILENO) >= 0 && ::close(file) == 0);
}

struct Launch {
  pid_t parent;
  GroupWatchdog* watchdog;
  std::string_view input;
  char* const* words;
  char* const* environment;
  volatile int input_error = 0;  // set by the child
};

/// In the new process, which shares the memory of this one until it executes the program: only
/// system calls are allowed, and execvpe, which needs no other memory than the stack.
[[noreturn]] void Execute(Launch* launch) {
  constexpr int kCannotExecute = 127;
  ::setpgid(0, 0);
  launch->watchdog->Add(::getpid());
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);                       // in case the watchdog dies, too
  if (::getppid() != launch->parent) ::_exit(EX_TEMPFAIL);  // it died before the line above
  sigset_t none;
  ::sigemptyset(&none);
  ::pthread_sigmask(SIG_SETMASK, &none, nullptr);
  ::signal(SIGPIPE, SIG_DFL);
  if (!RedirectInput(launch->input)) {
    launch->input_error = errno;
    ::_exit(kCannotExecute);
  }
  ::execvpe(launch->words[0], launch->words, launch->environment);
  ::_exit(kCannotExecute);
}

/// Starts the program in a group of its own. Returns -1 with errno if there is no new process.
pid_t Start(Launch* launch) {
  // A copy of the page tables would cost more than the start of a small program, and posix_spawn
  // cannot tie the program to this process.
  const pid_t child = ::vfork();  // NOLINT(clang-analyzer-security.insecureAPI.vfork)
  if (child == 0) Execute(launch);
  if (child > 0) ::setpgid(child, child);  // also here, so that it exists before it is signalled
  return child;
}

ProgramEnd EndOf(int status) {
  using Answer = ProgramEnd::Answer;
  if (WIFSIGNALED(status)) return {Answer::kFailed, fmt::format("signal {}", WTERMSIG(status))};
  const int code = WEXITSTATUS(status);
  switch (code) {
    case EX_OK:
      return {Answer::kDone, ""};
    case EX_TEMPFAIL:
      return {Answer::kLater, fmt::format("exit code {}", code)};
    case EX_DATAERR:
      return {Answer::kDeadLetter, fmt::format("exit code {}", code)};
    default:
      return {Answer::kFailed, fmt::format("exit code {}", code)};
  }
}

/// Sends SIGTERM to a group once, and SIGKILL at the earliest deadline unless it is destroyed
/// first. Its thread exists only in between.
class GroupTerminator {
 public:
  explicit GroupTerminator(pid_t group) : group_(group) {}

  void Terminate(Duration grace) {
    const std::lock_guard lock(mutex_);
    kill_at_ = std::min(kill_at_, env::After(clock_.Now(), grace));
    if (timer_.joinable()) return changed_.notify_one();
    ::kill(-group_, SIGTERM);
    try {
      timer_ = std::jthread([this](const std::stop_token& cancelled) { AwaitDeadline(cancelled); });
    } catch (const std::system_error&) {
      ::kill(-group_, SIGKILL);  // out of threads: too early is safer than never
    }
  }

 private:
  void AwaitDeadline(const std::stop_token& cancelled) {
    std::unique_lock lock(mutex_);
    while (clock_.Now() < kill_at_) {
      const env::MonotonicTime deadline = kill_at_;
      changed_.wait_until(lock, cancelled, deadline, [&] { return kill_at_ < deadline; });
      if (cancelled.stop_requested()) return;
    }
    ::kill(-group_, SIGKILL);
  }

  const pid_t group_;
  const env::SteadyClock clock_;
  std::mutex mutex_;  // guards the rest
  std::condition_variable_any changed_;
  env::MonotonicTime kill_at_ = env::MonotonicTime::max();
  std::jthread timer_;
};

/// Waits until the group's leader exits, but does not reap it, so that its id stays reserved.
void WaitForEnd(pid_t group, Duration grace, const ProgramRun& run) {
  GroupTerminator terminator(group);
  const std::stop_callback on_stop(run.stop, [&] { terminator.Terminate(grace); });
  const std::stop_callback on_loss(run.lost,
                                   [&] { terminator.Terminate(std::min(grace, kLostGrace)); });
  siginfo_t info{};
  while (::waitid(P_PID, static_cast<id_t>(group), &info, WEXITED | WNOWAIT) < 0 &&
         errno == EINTR) {
  }
}

/// The first process of a container inherits the orphans of a killed group and must reap them.
void ReapOrphans(pid_t group) {
  int is_subreaper = 0;
  ::prctl(PR_GET_CHILD_SUBREAPER, &is_subreaper);
  if (is_subreaper == 0 && ::getpid() != 1) return;
  while (::waitpid(-group, nullptr, 0) > 0 || errno == EINTR) {
  }
}

}  // namespace

ProgramEnd RunProgram(const Program& program, ProgramRun run) {
  using Answer = ProgramEnd::Answer;
  std::vector<std::string> words = program.words;
  std::move(run.arguments.begin(), run.arguments.end(), std::back_inserter(words));
  const std::vector<char*> arguments = env::PointersTo(words);
  std::vector<std::string> variables = env::VariablesWith(std::move(run.variables));
  const std::vector<char*> environment = env::PointersTo(variables);
  GroupWatchdog& watchdog = WatchdogOfProcess();
  if (const Status status = watchdog.EnsureRunning(); !status.ok()) {
    return {Answer::kFailed, std::string(Message(status))};
  }

  Launch launch{.parent = ::getpid(),
                .watchdog = &watchdog,
                .input = run.input,
                .words = arguments.data(),
                .environment = environment.data()};
  const pid_t child = Start(&launch);
  if (child < 0) return {Answer::kFailed, "no new process: " + ErrorText(errno)};

  WaitForEnd(child, program.grace, run);
  // What the program left behind would go on beside the next run. The group exists until waitpid.
  ::kill(-child, SIGKILL);
  watchdog.Remove(child);
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  ReapOrphans(child);
  if (const int error = launch.input_error; error != 0) {
    return {Answer::kFailed, "its input cannot be stored: " + ErrorText(error)};
  }
  return EndOf(status);
}

}  // namespace sluice::cli
