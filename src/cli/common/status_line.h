// SPDX-License-Identifier: Apache-2.0
#pragma once

// The live progress of a long-running command: the last line of the terminal at standard error,
// redrawn in place. Nothing is drawn if standard error is not a terminal, if TERM is "dumb", or
// while the process is in the background.
//
// Other output appears above the line. For that, programs write to a pseudo-terminal, whose bytes
// are passed on unchanged; unlike a pipe, it leaves them their colours and line buffering. The line
// stays hidden while a program's last line is incomplete.
//
// Threading: any thread; at most one StatusLine at a time. Failure: write errors are ignored, so
// that a run continues when nobody reads its progress.

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <thread>

namespace sluice::cli {

/// Writes complete lines to standard error, above the status line if there is one.
void WriteErrorLines(std::string_view lines);

/// Async-signal-safe, for a process that is about to exit.
void EraseStatusLine();

/// The current width of the terminal, beyond which the line is cut off; 80 if it reports none.
std::size_t StatusLineColumns();

class StatusLine {
 public:
  struct Options {
    /// Called four times a second, on a thread of this object. The text is escaped.
    std::function<std::string()> text;
    /// Programs are started meanwhile, each with a ProgramTerminal. In a shell's pipeline there is
    /// then no status line, since the next command may write their output to the same terminal.
    bool has_programs = false;
  };

  explicit StatusLine(Options options);
  /// Erases the line. Requires: no ProgramTerminal exists.
  ~StatusLine();
  StatusLine(const StatusLine&) = delete;
  StatusLine& operator=(const StatusLine&) = delete;

  /// False if this object never draws.
  [[nodiscard]] bool is_live() const { return thread_.joinable(); }

 private:
  std::jthread thread_;
};

/// Exists while a program runs.
class ProgramTerminal {
 public:
  ProgramTerminal();
  ~ProgramTerminal();
  ProgramTerminal(const ProgramTerminal&) = delete;
  ProgramTerminal& operator=(const ProgramTerminal&) = delete;

  /// Redirects those of standard output and error that share the terminal with a status line.
  /// Async-signal-safe, for the child between vfork and exec.
  void Attach() const;

 private:
  int descriptor_ = -1;
  bool takes_output_ = false;
};

}  // namespace sluice::cli
