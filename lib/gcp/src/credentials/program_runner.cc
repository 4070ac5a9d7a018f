// SPDX-License-Identifier: Apache-2.0
#include "program_runner.h"

#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <system_error>
#include <utility>

#include "env/posix/program_arguments.h"
#include "net/unique_fd.h"

namespace sluice::gcp {
namespace {

constexpr std::size_t kOutputBytesMax = std::size_t{1} << 20;
// Between the end of the output and the end of the process, which is normally at once.
constexpr Duration kExitPoll = absl::Milliseconds(5);

std::string ErrorText(int error) { return std::generic_category().message(error); }

/// Starts a program in a process group of its own. Returns the error of the system, or zero.
int Spawn(Program& program, int output, pid_t* process) {
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  ::posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  // The loop's thread blocks signals, which the program would inherit.
  sigset_t none;
  ::sigemptyset(&none);
  sigset_t defaults;
  ::sigemptyset(&defaults);
  ::sigaddset(&defaults, SIGPIPE);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setflags(
      &attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  ::posix_spawnattr_setsigmask(&attributes, &none);
  ::posix_spawnattr_setsigdefault(&attributes, &defaults);

  std::vector<std::string> variables = env::VariablesWith(std::move(program.variables));
  const std::vector<char*> words = env::PointersTo(program.words);
  const std::vector<char*> environment = env::PointersTo(variables);
  const int error =
      ::posix_spawn(process, words[0], &files, &attributes, words.data(), environment.data());
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&files);
  return error;
}

}  // namespace

class ProgramRunner::Process final : public net::FdWatcher, public net::Timer {
 public:
  Process(ProgramRunner* runner, const Program& program, Done done)
      : runner_(runner),
        loop_(runner->loop_),
        name_(program.words[0]),
        limit_(program.limit),
        ends_at_(env::After(loop_->now(), program.limit)),
        done_(std::move(done)) {}
  ~Process() override {
    loop_->timers().Clear(this);
    StopReading();
    if (process_ <= 0) return;
    ::kill(-process_, SIGKILL);
    while (::waitpid(process_, nullptr, 0) < 0 && errno == EINTR) {
    }
  }

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] Done TakeDone() { return std::move(done_); }

  /// The process may be gone when it returns.
  void Start(Program program) {
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) return Fail(ErrorText(errno));
    output_ = net::UniqueFd(ends[0]);
    const net::UniqueFd for_program(ends[1]);
    ::fcntl(output_.get(), F_SETFL, O_NONBLOCK);
    if (const int error = Spawn(program, for_program.get(), &process_); error != 0) {
      process_ = 0;
      if (error == ENOENT && ::access(name_.c_str(), F_OK) == 0) {
        return Fail("its interpreter does not exist; check the #! line, also for a CRLF ending");
      }
      return Fail(ErrorText(error));
    }
    is_watched_ = loop_->Watch(output_.get(), EPOLLIN, this);
    if (!is_watched_) return Fail("the system cannot watch one more descriptor");
    loop_->timers().Set(this, ends_at_);
  }

 private:
  void OnReady(std::uint32_t /*events*/) override {
    const std::span<char> buffer = loop_->input_buffer();
    const ssize_t size = ::read(output_.get(), buffer.data(), buffer.size());
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (size > 0) {
      text_.append(buffer.data(), static_cast<std::size_t>(size));
      if (text_.size() <= kOutputBytesMax) return;
      return Fail(fmt::format("it prints more than {} bytes", kOutputBytesMax));
    }
    StopReading();
    AwaitExit();
  }

  void OnTime() override {
    if (loop_->now() >= ends_at_) {
      return Fail(fmt::format("it did not end within {}", absl::FormatDuration(limit_)));
    }
    AwaitExit();
  }

  void AwaitExit() {
    int status = 0;
    const pid_t ended = ::waitpid(process_, &status, WNOHANG);
    if (ended == 0 || (ended < 0 && errno == EINTR)) {
      return loop_->timers().Set(this, std::min(ends_at_, env::After(loop_->now(), kExitPoll)));
    }
    process_ = 0;
    // Programs that ignore SIGCHLD never hear how a process ended. The output must tell it.
    if (ended < 0) status = 0;
    if (WIFSIGNALED(status)) return Fail(fmt::format("signal {}", WTERMSIG(status)));
    if (WEXITSTATUS(status) != 0) return Fail(fmt::format("exit code {}", WEXITSTATUS(status)));
    runner_->Finish(this, std::move(text_));
  }

  void StopReading() {
    if (std::exchange(is_watched_, false)) loop_->Unwatch(output_.get(), this);
  }

  void Fail(const std::string& reason) {
    runner_->Finish(this, Unavailable("the program {}: {}", name_, reason));
  }

  ProgramRunner* const runner_;
  net::EventLoop* const loop_;
  const std::string name_;
  const Duration limit_;
  const env::MonotonicTime ends_at_;
  Done done_;
  pid_t process_ = 0;  // zero when it has ended
  net::UniqueFd output_;
  bool is_watched_ = false;
  std::string text_;
};

ProgramRunner::ProgramRunner(net::EventLoop* loop) : loop_(loop) {}

ProgramRunner::~ProgramRunner() {
  is_closing_ = true;
  while (!processes_.empty()) {
    Process* const process = processes_.begin()->first;
    Finish(process, Cancelled("the program {} was stopped", process->name()));
  }
}

void ProgramRunner::Run(Program program, Done done) {
  if (is_closing_)
    return done(Cancelled("the program {} is not started any more", program.words[0]));
  auto process = std::make_unique<Process>(this, program, std::move(done));
  Process* const started = process.get();
  processes_.emplace(started, std::move(process));
  started->Start(std::move(program));
}

void ProgramRunner::Finish(Process* process, StatusOr<std::string> result) {
  Done done = process->TakeDone();
  processes_.erase(process);
  done(std::move(result));
}

}  // namespace sluice::gcp
