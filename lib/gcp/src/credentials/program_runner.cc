// SPDX-License-Identifier: Apache-2.0
#include "program_runner.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <optional>
#include <span>
#include <string_view>
#include <system_error>
#include <utility>

#include "env/posix/child_process.h"

namespace sluice::gcp {
namespace {

constexpr std::size_t kOutputBytesMax = std::size_t{1} << 20;
// A process normally exits right after it closes its output.
constexpr Duration kExitPoll = absl::Milliseconds(5);

}  // namespace

class ProgramRunner::Process final : public net::FdWatcher, public net::Timer {
 public:
  Process(ProgramRunner* runner, const Program& program, Done done)
      : runner_(runner),
        loop_(runner->loop_),
        name_(program.words[0]),
        limit_(program.limit),
        deadline_(env::After(loop_->now(), program.limit)),
        done_(std::move(done)) {}
  ~Process() override {
    loop_->timers().Clear(this);
    StopReading();
  }

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] Done TakeDone() { return std::move(done_); }

  /// May destroy this object.
  void Start(Program program) {
    const Status started = child_.Start({.words = std::move(program.words),
                                         .variables = std::move(program.variables),
                                         .captures_output = true});
    if (!started.ok()) return Fail(Message(started));
    const int error = child_.exec_error();
    if (error == ENOENT && ::access(name_.c_str(), F_OK) == 0) {
      return Fail("its interpreter does not exist; check the #! line, also for a CRLF ending");
    }
    if (error != 0) return Fail(std::generic_category().message(error));
    is_watched_ = loop_->Watch(child_.output(), EPOLLIN, this);
    if (!is_watched_) return Fail("cannot add its output to the event loop");
    loop_->timers().Set(this, deadline_);
  }

 private:
  void OnReady(std::uint32_t /*events*/) override {
    const std::span<char> buffer = loop_->input_buffer();
    const ssize_t size = ::read(child_.output(), buffer.data(), buffer.size());
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (size > 0) {
      text_.append(buffer.data(), static_cast<std::size_t>(size));
      if (text_.size() <= kOutputBytesMax) return;
      return Fail(fmt::format("its output exceeds {} bytes", kOutputBytesMax));
    }
    StopReading();
    AwaitExit();
  }

  void OnTimer() override {
    if (loop_->now() >= deadline_) {
      return Fail(fmt::format("timed out after {}", absl::FormatDuration(limit_)));
    }
    AwaitExit();
  }

  void AwaitExit() {
    const std::optional<env::ExitStatus> status = child_.TryReap();
    if (!status) {
      return loop_->timers().Set(this, std::min(deadline_, env::After(loop_->now(), kExitPoll)));
    }
    if (!status->ok()) return Fail(status->ToString());
    runner_->Finish(this, std::move(text_));
  }

  void StopReading() {
    if (std::exchange(is_watched_, false)) loop_->Unwatch(child_.output(), this);
  }

  void Fail(std::string_view reason) {
    runner_->Finish(this, Unavailable("the program {}: {}", name_, reason));
  }

  ProgramRunner* const runner_;
  net::EventLoop* const loop_;
  const std::string name_;
  const Duration limit_;
  const env::MonotonicTime deadline_;
  Done done_;
  env::ChildProcess child_;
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
  if (is_closing_) return done(Cancelled("the program {} was not started", program.words[0]));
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
