// SPDX-License-Identifier: Apache-2.0
#include "cli/common/status_line.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <stop_token>
#include <utility>

#include "base/printable.h"
#include "net/unique_fd.h"
#include "sluice/env/mutex.h"

namespace sluice::cli {
namespace {

constexpr std::string_view kEraseLine = "\r\x1b[K";
constexpr std::chrono::milliseconds kRedrawInterval{250};
/// More than a pseudo-terminal holds, so that one pass gets all output of a program that exited.
constexpr std::size_t kRelayBytesMax = std::size_t{128} << 10;

std::atomic<bool> is_status_line_drawn = false;

void WriteToStandardError(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count = ::write(STDERR_FILENO, bytes.data(), bytes.size());
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return;
    bytes.remove_prefix(static_cast<std::size_t>(count));
  }
}

/// Colours are often reset after the line break, which does not move the cursor.
std::string_view WithoutTrailingColours(std::string_view bytes) {
  while (bytes.ends_with('m')) {
    const std::size_t begin = bytes.rfind("\x1b[");
    if (begin == std::string_view::npos) break;
    if (bytes.find_first_not_of("0123456789;", begin + 2) != bytes.size() - 1) break;
    bytes = bytes.substr(0, begin);
  }
  return bytes;
}

bool IsInBackground() {
  const pid_t foreground = ::tcgetpgrp(STDERR_FILENO);
  return foreground > 0 && foreground != ::getpgrp();
}

bool IsInPipeline() {
  struct stat output{};
  return ::fstat(STDOUT_FILENO, &output) == 0 && S_ISFIFO(output.st_mode) &&
         ::tcgetpgrp(STDERR_FILENO) > 0;
}

bool OutputSharesTerminal() {
  struct stat output{};
  struct stat error{};
  return ::fstat(STDOUT_FILENO, &output) == 0 && ::fstat(STDERR_FILENO, &error) == 0 &&
         S_ISCHR(output.st_mode) && output.st_rdev == error.st_rdev;
}

bool CanDrawStatusLine() {
  const char* const kind = std::getenv("TERM");  // NOLINT(concurrency-mt-unsafe): never set
  return ::isatty(STDERR_FILENO) == 1 && (kind == nullptr || std::string_view(kind) != "dumb");
}

/// Serialises all that this process and its programs write to standard error.
class ErrorScreen {
 public:
  /// Never destroyed: other threads may print while the process exits.
  static ErrorScreen& Get() {
    static auto* const screen = new ErrorScreen;
    return *screen;
  }

  /// Returns the descriptor that is readable when programs have written, or -1 on failure.
  int OpenRelay() {
    net::UniqueFd ours(::posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC | O_NONBLOCK));
    std::array<char, 64> path{};
    if (ours.get() < 0 || ::unlockpt(ours.get()) != 0) return -1;
    if (::ptsname_r(ours.get(), path.data(), path.size()) != 0) return -1;
    net::UniqueFd theirs(::open(path.data(), O_WRONLY | O_NOCTTY | O_CLOEXEC));
    termios mode{};
    if (theirs.get() < 0 || ::tcgetattr(theirs.get(), &mode) != 0) return -1;
    mode.c_oflag &= ~static_cast<tcflag_t>(OPOST);  // the real terminal translates line ends
    ::tcsetattr(theirs.get(), TCSANOW, &mode);
    const env::MutexLock lock(mutex_);
    relay_ = std::move(ours);
    programs_end_ = std::move(theirs);
    CopyWindowSize();
    return relay_.get();
  }

  void Close() {
    const env::MutexLock lock(mutex_);
    PassOnOutput();
    EraseStatusLine();
    EndLine();
    status_.clear();
    relay_ = net::UniqueFd();
    programs_end_ = net::UniqueFd();
  }

  void Write(std::string_view lines) {
    const env::MutexLock lock(mutex_);
    PassOnOutput();  // a program's output precedes the message about its result
    EraseStatusLine();
    EndLine();
    WriteToStandardError(lines);
    Draw();
  }

  void Relay() {
    const env::MutexLock lock(mutex_);
    PassOnOutput();
    if (!is_status_line_drawn) Draw();
  }

  void SetStatus(std::string status) {
    const env::MutexLock lock(mutex_);
    CopyWindowSize();
    PassOnOutput();
    if (programs_ == 0) EndLine();  // nobody is left to complete it
    if (status == status_ && is_status_line_drawn) return;
    status_ = std::move(status);
    Draw();
  }

  /// Returns the descriptor for the program's output, or -1.
  int AddProgram() {
    const env::MutexLock lock(mutex_);
    ++programs_;
    return programs_end_.get();
  }
  void RemoveProgram() {
    const env::MutexLock lock(mutex_);
    --programs_;
  }

 private:
  void CopyWindowSize() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    winsize size{};
    if (relay_.get() < 0 || ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) != 0) return;
    ::ioctl(relay_.get(), TIOCSWINSZ, &size);
  }

  void PassOnOutput() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (relay_.get() < 0) return;
    std::array<char, 4096> buffer{};
    for (std::size_t total = 0; total < kRelayBytesMax;) {
      const ssize_t count = ::read(relay_.get(), buffer.data(), buffer.size());
      if (count <= 0) return;
      const std::string_view bytes(buffer.data(), static_cast<std::size_t>(count));
      total += bytes.size();
      EraseStatusLine();
      WriteToStandardError(bytes);
      const std::string_view visible = WithoutTrailingColours(bytes);
      if (!visible.empty()) is_within_line_ = !visible.ends_with('\n');
    }
  }

  void EndLine() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (std::exchange(is_within_line_, false)) WriteToStandardError("\n");
  }

  void Draw() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (status_.empty() || is_within_line_) return;
    if (IsInBackground()) {
      is_status_line_drawn = false;  // the line now has the shell's prompt
      return;
    }
    // Without wrapping, since a wrapped line could not be erased completely.
    WriteToStandardError(fmt::format("{}\x1b[?7l{}\x1b[?7h", kEraseLine, status_));
    is_status_line_drawn = true;
  }

  env::Mutex mutex_;
  std::string status_ ABSL_GUARDED_BY(mutex_);
  bool is_within_line_ ABSL_GUARDED_BY(mutex_) = false;  // of a program's output
  std::size_t programs_ ABSL_GUARDED_BY(mutex_) = 0;
  // The two ends of the pseudo-terminal.
  net::UniqueFd relay_ ABSL_GUARDED_BY(mutex_);
  net::UniqueFd programs_end_ ABSL_GUARDED_BY(mutex_);
};

void KeepStatusLine(const std::function<std::string()>& text, int relay, int wakeup,
                    const std::stop_token& stop) {
  const std::stop_callback on_stop(stop, [wakeup] { ::eventfd_write(wakeup, 1); });
  std::array<pollfd, 2> watched = {{{relay, POLLIN, 0}, {wakeup, POLLIN, 0}}};
  auto redraw_at = std::chrono::steady_clock::now();
  while (!stop.stop_requested()) {
    const auto now = std::chrono::steady_clock::now();
    if (now >= redraw_at) {
      ErrorScreen::Get().SetStatus(Printable(text()));
      redraw_at = now + kRedrawInterval;
    }
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(redraw_at - now);
    if (::poll(watched.data(), watched.size(), static_cast<int>(left.count())) > 0) {
      ErrorScreen::Get().Relay();
    }
  }
}

}  // namespace

void WriteErrorLines(std::string_view lines) { ErrorScreen::Get().Write(lines); }

void EraseStatusLine() {
  if (is_status_line_drawn.exchange(false) && !IsInBackground()) WriteToStandardError(kEraseLine);
}

std::size_t StatusLineColumns() {
  constexpr std::size_t kUsualColumns = 80;
  winsize size{};
  const bool is_known = ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
  return is_known ? size.ws_col : kUsualColumns;
}

StatusLine::StatusLine(Options options) {
  if (!CanDrawStatusLine() || (options.has_programs && IsInPipeline())) return;
  net::UniqueFd event(::eventfd(0, EFD_CLOEXEC));
  if (event.get() < 0) return;
  const int relay = options.has_programs ? ErrorScreen::Get().OpenRelay() : -1;
  if (options.has_programs && relay < 0) return;
  thread_ = std::jthread([text = std::move(options.text), relay,
                          wakeup = std::move(event)](const std::stop_token& stop) {
    KeepStatusLine(text, relay, wakeup.get(), stop);
  });
}

StatusLine::~StatusLine() {
  if (!is_live()) return;
  thread_.request_stop();
  thread_.join();
  ErrorScreen::Get().Close();
}

ProgramTerminal::ProgramTerminal()
    : descriptor_(ErrorScreen::Get().AddProgram()),
      takes_output_(descriptor_ >= 0 && OutputSharesTerminal()) {}

ProgramTerminal::~ProgramTerminal() { ErrorScreen::Get().RemoveProgram(); }

void ProgramTerminal::Attach() const {
  if (descriptor_ >= 0) ::dup2(descriptor_, STDERR_FILENO);
  if (takes_output_) ::dup2(descriptor_, STDOUT_FILENO);
}

}  // namespace sluice::cli
