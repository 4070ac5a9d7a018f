// SPDX-License-Identifier: Apache-2.0
#pragma once

// Runs a program in a process group of its own, with no signal blocked and the default action for
// SIGPIPE. It inherits the environment and standard error.
//
// Threading: one thread at a time; other threads may call SignalGroup during WaitForExit.
// Ownership: the destructor kills the group and reaps the child, unless it was reaped before.

#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/status.h"

namespace sluice::env {

struct ChildOptions {
  std::vector<std::string> words;           // the program and its arguments
  std::vector<std::string> variables = {};  // NAME=VALUE, in addition to those of this process
  /// Standard input: a file in memory, so the program may read it slowly, in part or not at all.
  std::string_view input = {};
  /// Standard output goes to ChildProcess::output instead of being inherited.
  bool captures_output = false;
  /// Finds and executes the program as a shell would.
  bool searches_path = false;
  /// The program also leads a new session, and so has no controlling terminal.
  bool starts_session = false;
  /// Runs in the child, which still shares this process's memory: it must be async-signal-safe.
  std::function<void()> before_exec = nullptr;
};

struct ExitStatus {
  int code = 0;
  int signal = 0;  // that killed the process

  [[nodiscard]] bool ok() const { return code == 0 && signal == 0; }
  /// "exit code 3" or "signal 9".
  [[nodiscard]] std::string ToString() const;
};

class ChildProcess {
 public:
  ChildProcess() = default;
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;
  ~ChildProcess();

  /// Call it once. Holds no file descriptor unless the output is captured. If the program cannot be
  /// executed, the child exits with code 127 and exec_error has the cause. Errors: UNAVAILABLE.
  Status Start(ChildOptions options);

  /// Also the id of the group. Zero before the start and after reaping.
  [[nodiscard]] pid_t pid() const { return pid_; }
  /// An errno value, or zero. Always zero where vfork is emulated, as by qemu and TSan.
  [[nodiscard]] int exec_error() const { return exec_error_; }
  /// The non-blocking read end of the output pipe. This object closes it.
  [[nodiscard]] int output() const { return output_; }

  /// Does nothing after reaping, when the id may belong to another process.
  void SignalGroup(int signal) const;
  /// Blocks until the child has exited, but does not reap it, so that its group id stays reserved.
  void WaitForExit() const;
  /// Both require an unreaped child. They report success if this process ignores SIGCHLD, since the
  /// kernel then discards the status.
  ExitStatus Reap();
  std::optional<ExitStatus> TryReap();

 private:
  std::optional<ExitStatus> ReapWith(int flags);

  pid_t pid_ = 0;
  int exec_error_ = 0;
  int output_ = -1;
};

}  // namespace sluice::env
