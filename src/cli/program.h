// SPDX-License-Identifier: Apache-2.0
#pragma once

// Does a piece of work by starting a program. Its exit code is the answer: 0 done, 75 (EX_TEMPFAIL)
// again later, 65 (EX_DATAERR) dead letter, all others failed.
//
// The program runs in its own process group, which gets SIGTERM when the run must end and SIGKILL
// after the grace. So that nothing overlaps with the next run of the same work, the group is also
// killed when the program exits and when this process dies (group_watchdog.h). A run holds no file
// descriptor, so their limit does not restrict the number of workers.
//
// Threading: any thread; blocks until the program has ended. The thread must live as long as the
// program, since Linux ties the kill to it.

#include <cstdint>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::cli {

struct Program {
  std::vector<std::string> words;  // the program and its arguments
  Duration grace = absl::Seconds(10);
};

struct ProgramRun {
  std::vector<std::string> arguments = {};  // further ones, after those of the program
  std::vector<std::string> variables = {};  // NAME=VALUE, in addition to those of this process
  std::string_view input = {};              // standard input
  /// The run must end: SIGTERM now, SIGKILL after the grace.
  std::stop_token stop = {};
  /// Others may soon do the same work: SIGTERM now, SIGKILL within a second, also after `stop`.
  std::stop_token lost = {};
};

struct ProgramEnd {
  enum class Answer : std::uint8_t { kDone, kLater, kDeadLetter, kFailed };
  Answer answer = Answer::kDone;
  std::string reason;  // such as "exit code 3"; empty when it is done
};

/// Errors: INVALID_ARGUMENT if the program, or the interpreter of a script, cannot be executed.
Status CheckProgram(const std::string& program);

ProgramEnd RunProgram(const Program& program, ProgramRun run);

}  // namespace sluice::cli
