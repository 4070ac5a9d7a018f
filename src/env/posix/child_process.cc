// SPDX-License-Identifier: Apache-2.0
#include "env/posix/child_process.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <system_error>
#include <utility>

#include "env/posix/program_arguments.h"

namespace sluice::env {
namespace {

/// Shared by parent and child between vfork and exec.
struct ChildLaunch {
  const ChildOptions* options;
  char* const* words;
  char* const* environment;
  int output;
  volatile int redirect_error = 0;
  volatile int exec_error = 0;
};

Status ChildError(std::string_view action, int error) {
  return Unavailable("cannot {}: {}", action, std::generic_category().message(error));
}

/// `from` is close-on-exec.
bool RedirectTo(int from, int to) {
  return (from == to ? ::fcntl(to, F_SETFD, 0) : ::dup2(from, to)) >= 0;
}

bool RedirectInput(std::string_view input) {
  const int file = input.empty() ? ::open("/dev/null", O_RDONLY | O_CLOEXEC)
                                 : ::memfd_create("input", MFD_CLOEXEC);
  if (file < 0) return false;
  for (std::size_t written = 0; written < input.size();) {  // pwrite leaves the position at zero
    const ssize_t count =
        ::pwrite(file, input.data() + written, input.size() - written, static_cast<off_t>(written));
    if (count <= 0) return false;
    written += static_cast<std::size_t>(count);
  }
  return RedirectTo(file, STDIN_FILENO);
}

/// Runs in the child, with all signals blocked. It shares the parent's memory, so only system calls
/// are allowed, and execvpe, which needs no memory but the stack.
[[noreturn]] void ExecuteChild(ChildLaunch* launch) {
  constexpr int kCannotExecute = 127;
  const ChildOptions& options = *launch->options;
  if (options.starts_session) {
    ::setsid();
  } else {
    ::setpgid(0, 0);
  }
  if ((launch->output >= 0 && !RedirectTo(launch->output, STDOUT_FILENO)) ||
      !RedirectInput(options.input)) {
    launch->redirect_error = errno;
    ::_exit(kCannotExecute);
  }
  if (options.before_exec) options.before_exec();
  // The parent's signal handlers must not run here.
  for (int signal = 1; signal < NSIG; ++signal) {
    if (::signal(signal, SIG_DFL) == SIG_IGN && signal != SIGPIPE) ::signal(signal, SIG_IGN);
  }
  sigset_t none;
  ::sigemptyset(&none);
  ::pthread_sigmask(SIG_SETMASK, &none, nullptr);
  const auto execute = options.searches_path ? ::execvpe : ::execve;
  execute(launch->words[0], launch->words, launch->environment);
  launch->exec_error = errno;
  ::_exit(kCannotExecute);
}

/// A fork's copy of the page tables would cost more than the start of a small program, and
/// posix_spawn cannot run before_exec.
pid_t VforkChild(ChildLaunch* launch) {
  const pid_t child = ::vfork();  // NOLINT(clang-analyzer-security.insecureAPI.vfork)
  if (child == 0) ExecuteChild(launch);
  return child;
}

}  // namespace

std::string ExitStatus::ToString() const {
  return signal != 0 ? fmt::format("signal {}", signal) : fmt::format("exit code {}", code);
}

ChildProcess::~ChildProcess() {
  SignalGroup(SIGKILL);
  if (pid_ > 0) Reap();
  if (output_ >= 0) ::close(output_);
}

Status ChildProcess::Start(ChildOptions options) {
  std::vector<std::string> variables = VariablesWith(std::move(options.variables));
  const std::vector<char*> words = PointersTo(options.words);
  const std::vector<char*> environment = PointersTo(variables);
  std::array<int, 2> ends = {-1, -1};
  if (options.captures_output) {
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) return ChildError("create a pipe", errno);
    output_ = ends[0];
    ::fcntl(output_, F_SETFL, O_NONBLOCK);
  }
  ChildLaunch launch{&options, words.data(), environment.data(), ends[1]};
  sigset_t all;
  sigset_t previous;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &previous);
  const pid_t child = VforkChild(&launch);
  const int fork_error = errno;
  ::pthread_sigmask(SIG_SETMASK, &previous, nullptr);
  if (ends[1] >= 0) ::close(ends[1]);
  if (child < 0) return ChildError("start a process", fork_error);
  pid_ = child;
  exec_error_ = launch.exec_error;
  const int error = launch.redirect_error;
  return error == 0 ? absl::OkStatus() : ChildError("set up standard input and output", error);
}

void ChildProcess::SignalGroup(int signal) const {
  // Where vfork is emulated, the child may not have started its group yet.
  if (pid_ > 0 && ::kill(-pid_, signal) != 0 && errno == ESRCH) ::kill(pid_, signal);
}

void ChildProcess::WaitForExit() const {
  siginfo_t info{};
  while (::waitid(P_PID, static_cast<id_t>(pid_), &info, WEXITED | WNOWAIT) < 0 && errno == EINTR) {
  }
}

ExitStatus ChildProcess::Reap() { return *ReapWith(0); }

std::optional<ExitStatus> ChildProcess::TryReap() { return ReapWith(WNOHANG); }

std::optional<ExitStatus> ChildProcess::ReapWith(int flags) {
  SLUICE_CHECK(pid_ > 0, "the child is not running");
  int status = 0;
  pid_t reaped = 0;
  do {
    reaped = ::waitpid(pid_, &status, flags);
  } while (reaped < 0 && errno == EINTR);
  if (reaped == 0) return std::nullopt;
  pid_ = 0;
  if (WIFSIGNALED(status)) return ExitStatus{.signal = WTERMSIG(status)};
  return ExitStatus{.code = WEXITSTATUS(status)};
}

}  // namespace sluice::env
