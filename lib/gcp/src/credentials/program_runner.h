// SPDX-License-Identifier: Apache-2.0
#pragma once

// Runs programs on an event loop and collects their standard output. They get no input, and share
// the standard error of this process.
//
// Threading: the loop's thread; the runner may also be destroyed after the loop has stopped.
// Ownership: the loop outlives the runner.
// Failure: messages name the program, but omit its output.

#include <memory>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "net/event_loop.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::gcp {

struct Program {
  std::vector<std::string> words;      ///< The path of the program, and its arguments.
  std::vector<std::string> variables;  ///< `NAME=VALUE`, in addition to those of this process.
  Duration limit;                      ///< The program is killed after this time.
};

class ProgramRunner {
 public:
  /// The output, if the exit code is 0.
  using Done = absl::AnyInvocable<void(StatusOr<std::string>)>;

  explicit ProgramRunner(net::EventLoop* loop);
  ProgramRunner(const ProgramRunner&) = delete;
  ProgramRunner& operator=(const ProgramRunner&) = delete;
  /// Kills programs that are still running; their calls fail with CANCELLED.
  ~ProgramRunner();

  /// `done` is called once, perhaps before this returns. Errors: UNAVAILABLE, since another run may
  /// succeed.
  void Run(Program program, Done done);

 private:
  class Process;

  void Finish(Process* process, StatusOr<std::string> result);

  net::EventLoop* const loop_;
  absl::flat_hash_map<Process*, std::unique_ptr<Process>> processes_;
  bool is_closing_ = false;
};

}  // namespace sluice::gcp
