// SPDX-License-Identifier: Apache-2.0
#include "cli/programs/group_watchdog.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cerrno>
#include <charconv>
#include <cstddef>
#include <fstream>
#include <limits>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "cli/programs/sessions.h"
#include "env/posix/signal_handler.h"

namespace sluice::cli {
namespace {

constexpr std::size_t kPidsMax = std::size_t{1} << 22;  // PID_MAX_LIMIT of Linux
constexpr std::size_t kPidsPerWord = 64;
constexpr std::size_t kBitmapWords = kPidsMax / kPidsPerWord;
// Without "sluice", so that `pkill -9 sluice` spares the watchdog. At most 15 bytes.
constexpr std::string_view kWatchdogName = "group-watchdog";

std::size_t WordOfSession(pid_t session) {
  return static_cast<std::size_t>(session) / kPidsPerWord;
}

std::uint64_t BitOfSession(pid_t session) {
  return std::uint64_t{1} << (static_cast<std::size_t>(session) % kPidsPerWord);
}

void KillSessions(const std::atomic<std::uint64_t>* sessions) {
  // The groups of the leaders come first, because they need no /proc.
  bool has_session = false;
  for (std::size_t word = 0; word < kBitmapWords; ++word) {
    for (std::uint64_t bits = sessions[word].load(); bits != 0; bits &= bits - 1) {
      ::kill(-(static_cast<pid_t>(word * kPidsPerWord) + std::countr_zero(bits)), SIGKILL);
      has_session = true;
    }
  }
  const auto is_registered = [sessions](pid_t session) {
    return (sessions[WordOfSession(session)].load() & BitOfSession(session)) != 0;
  };
  for (int search = 0; has_session && search < kSessionSearches; ++search) {
    ForEachSessionMember(is_registered, [](SessionMember each) { ::kill(-each.group, SIGKILL); });
  }
}

/// The memory that `ps` and `pkill -f` read as the command line. Empty without /proc.
std::span<char> CommandLineMemory() {
  std::ifstream file("/proc/self/cmdline");
  file.ignore(std::numeric_limits<std::streamsize>::max());
  return {program_invocation_name, static_cast<std::size_t>(file.gcount())};
}

/// Returns once every process has closed the write end of a pipe that carries no data.
void AwaitEndOfPipe(int read_end) {
  char byte = 0;
  while (::read(read_end, &byte, 1) < 0 && errno == EINTR) {
  }
}

/// Runs in the fork of a process with threads: only async-signal-safe calls are allowed.
[[noreturn]] void RunWatchdog(int lifeline, const std::atomic<std::uint64_t>* sessions,
                              std::span<char> command_line, long descriptors_max) {
  // Signals for the parent's group or terminal must not end the watchdog first.
  sigset_t all;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, nullptr);
  // If the parent is part of another worker's command, that worker kills the parent's whole
  // session.
  ::setsid();
  ::prctl(PR_SET_NAME, kWatchdogName.data());
  if (!command_line.empty()) {
    std::ranges::fill(command_line, '\0');
    kWatchdogName.copy(command_line.data(), command_line.size() - 1);
  }
  // Inherited descriptors would keep the parent's connections, locks and pipes open.
  ::dup2(lifeline, STDIN_FILENO);
  if (::syscall(SYS_close_range, 1U, ~0U, 0U) != 0) {  // before Linux 5.9
    for (int fd = 1; fd < descriptors_max; ++fd) ::close(fd);
  }
  AwaitEndOfPipe(STDIN_FILENO);
  KillSessions(sessions);
  ::_exit(0);
}

/// The signals that were sent to a process and are still pending, with signal N in bit N - 1.
std::uint64_t PendingSignalsOf(pid_t process) {
  const std::string path = fmt::format("/proc/{}/status", process);
  const net::UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::string text;
  std::array<char, 4096> buffer{};
  for (ssize_t count = 0; (count = ::read(file.get(), buffer.data(), buffer.size())) > 0;) {
    text.append(buffer.data(), static_cast<std::size_t>(count));
  }
  constexpr std::string_view kField = "\nShdPnd:\t";
  std::uint64_t signals = 0;
  if (const std::size_t at = text.find(kField); at != std::string::npos) {
    std::from_chars(text.data() + at + kField.size(), text.data() + text.size(), signals, 16);
  }
  return signals;
}

/// Ctrl-Z also suspends the rest of a pipeline, such as `tee`. The shell would go on waiting for
/// this process, which would block once its output had filled the pipe.
void UndoSuspension(int /*signal*/) { ::kill(0, SIGCONT); }

Status WatchdogError() {
  return Unavailable("cannot start the watchdog process: {}",
                     std::system_category().message(errno));
}

}  // namespace

GroupWatchdog::~GroupWatchdog() {
  if (sessions_ != nullptr) KillSessions(sessions_);
  if (watchdog_ < 0) return;
  // As an orphan it would remain a zombie in a container whose first process reaps nothing.
  ::kill(watchdog_, SIGKILL);
  while (::waitpid(watchdog_, nullptr, 0) < 0 && errno == EINTR) {
  }
}

Status GroupWatchdog::EnsureRunning() {
  const env::MutexLock lock(mutex_);
  if (watchdog_ > 0 && ::waitpid(watchdog_, nullptr, WNOHANG) == 0) return absl::OkStatus();
  watchdog_ = -1;
  // After Ctrl-Z, the commands would run on while their leases expire, and the watchdog would see
  // nothing wrong.
  ::signal(SIGTSTP, UndoSuspension);
  if (sessions_ == nullptr) {
    void* const memory = ::mmap(nullptr, kBitmapWords * sizeof *sessions_, PROT_READ | PROT_WRITE,
                                MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED) return WatchdogError();
    sessions_ = static_cast<std::atomic<std::uint64_t>*>(memory);
  }
  const std::span<char> command_line = CommandLineMemory();
  const long descriptors_max = ::sysconf(_SC_OPEN_MAX);
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return WatchdogError();
  const net::UniqueFd read_end(ends[0]);
  net::UniqueFd write_end(ends[1]);
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return WatchdogError();
  const net::UniqueFd readiness(ends[0]);
  net::UniqueFd inherited(ends[1]);
  watchdog_ = ::fork();
  if (watchdog_ < 0) return WatchdogError();
  if (watchdog_ == 0) RunWatchdog(read_end.get(), sessions_, command_line, descriptors_max);
  // The watchdog must have left our session before a command starts. It closes the descriptors that
  // it has inherited right after that.
  inherited.Reset();
  AwaitEndOfPipe(readiness.get());
  lifeline_ = std::move(write_end);
  return absl::OkStatus();
}

bool GroupWatchdog::HasStopSignal() {
  const std::uint64_t stop_signals =
      1U << (SIGTERM - 1) | 1U << (SIGINT - 1) | (env::IsHangupIgnored() ? 0 : 1U << (SIGHUP - 1));
  const env::MutexLock lock(mutex_);  // also keeps many workers from needing a descriptor each
  return watchdog_ > 0 && (PendingSignalsOf(watchdog_) & stop_signals) != 0;
}

void GroupWatchdog::Add(pid_t session) {
  sessions_[WordOfSession(session)] |= BitOfSession(session);
}

void GroupWatchdog::Remove(pid_t session) {
  sessions_[WordOfSession(session)] &= ~BitOfSession(session);
}

}  // namespace sluice::cli
