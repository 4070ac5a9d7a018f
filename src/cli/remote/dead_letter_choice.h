// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds the dead letters that a command names. Their IDs are numbers, and so are many task names:
// a number that could mean two dead letters is refused, never guessed.
//
// Pure functions; any thread. Failure: INVALID_ARGUMENT, with the flags that are unambiguous.

#include <string>
#include <vector>

#include "sluice/status.h"

namespace sluice::cli {

struct LetterNames {
  std::vector<std::string> ids;    // `--id`
  std::vector<std::string> tasks;  // `--task`
  std::vector<std::string> words;  // arguments: a number is an ID, anything else a task name

  [[nodiscard]] bool empty() const { return ids.empty() && tasks.empty() && words.empty(); }
};

struct NamedLetter {
  std::string id;
  std::string task;  // the last part of the task's name
};

struct LetterChoice {
  std::vector<std::string> ids;  // each once; those given as IDs may not exist
  std::vector<std::string> missing_tasks;
};

/// Reduces `QUEUE/TASK` and full names to task IDs, and checks the syntax.
[[nodiscard]] StatusOr<LetterNames> NormalizeLetterNames(LetterNames names,
                                                         const std::string& queue);

/// `named`: the dead letters whose task is among any of `names`, oldest first. With both `--id` and
/// `--task`, a dead letter must match both.
[[nodiscard]] StatusOr<LetterChoice> ChooseLetters(const LetterNames& names,
                                                   const std::vector<NamedLetter>& named);

}  // namespace sluice::cli
