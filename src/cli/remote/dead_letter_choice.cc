// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/dead_letter_choice.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>

#include "base/names.h"
#include "base/text.h"

namespace sluice::cli {
namespace {

/// As the server prints it; empty if `word` is not a number.
std::string LetterIdOf(const std::string& word) {
  const std::optional<std::uint64_t> id = ParseNumber<std::uint64_t>(word);
  return id ? std::to_string(*id) : std::string();
}

Status ReduceToTaskId(const std::string& queue, std::string* text) {
  const std::string full = queue + "/tasks/";
  const std::string brief = queue.substr(queue.rfind('/') + 1) + "/";
  if (text->starts_with(full)) {
    text->erase(0, full.size());
  } else if (text->starts_with(brief)) {
    text->erase(0, brief.size());
  }
  if (TaskName::Parse(full + *text).ok()) return absl::OkStatus();
  return InvalidArgument(
      "\"{}\" is not the name of a task of queue {}; give the task's ID, which has only letters, "
      "digits, hyphens and underscores",
      *text, queue);
}

class LetterChooser {
 public:
  explicit LetterChooser(const std::vector<NamedLetter>* named) : named_(*named) {}

  Status AddId(const std::string& word) {
    const std::string id = LetterIdOf(word);
    for (const NamedLetter& letter : named_) {
      if (letter.task != word || letter.id == id) continue;
      return InvalidArgument(
          "{0} is ambiguous: it is read as the ID of a dead letter, but is also the task name of "
          "dead letter {1}; select by task name with --task {0}, or with both --id and --task",
          word, letter.id);
    }
    Add(id);
    return absl::OkStatus();
  }

  void AddTask(const std::string& task) {
    bool is_found = false;
    for (const NamedLetter& letter : named_) {
      if (letter.task != task) continue;
      Add(letter.id);
      is_found = true;
    }
    if (!is_found) choice_.missing_tasks.push_back(task);
  }

  Status AddMatchingBoth(const LetterNames& names) {
    std::set<std::string> unmatched(names.tasks.begin(), names.tasks.end());
    for (const std::string& id : names.ids) {
      const auto letter = std::ranges::find(named_, LetterIdOf(id), &NamedLetter::id);
      if (letter == named_.end() || std::ranges::count(names.tasks, letter->task) == 0) {
        return InvalidArgument("--id {}: this is not a dead letter of a task given with --task",
                               id);
      }
      unmatched.erase(letter->task);
      Add(letter->id);
    }
    if (unmatched.empty()) return absl::OkStatus();
    return InvalidArgument("--task {}: no dead letter given with --id has this task name",
                           *unmatched.begin());
  }

  [[nodiscard]] const LetterChoice& choice() const { return choice_; }

 private:
  void Add(const std::string& id) {
    if (added_.insert(id).second) choice_.ids.push_back(id);
  }

  const std::vector<NamedLetter>& named_;
  std::set<std::string> added_;
  LetterChoice choice_;
};

}  // namespace

StatusOr<LetterNames> NormalizeLetterNames(LetterNames names, const std::string& queue) {
  for (const std::string& id : names.ids) {
    if (!LetterIdOf(id).empty()) continue;
    return InvalidArgument("--id {}: the ID of a dead letter is a number; --task takes a task name",
                           id);
  }
  for (std::string& task : names.tasks) SLUICE_RETURN_IF_ERROR(ReduceToTaskId(queue, &task));
  std::vector<std::string> words;
  for (std::string& word : names.words) {
    const bool has_queue = word.find('/') != std::string::npos;
    SLUICE_RETURN_IF_ERROR(ReduceToTaskId(queue, &word));
    (has_queue ? names.tasks : words).push_back(word);
  }
  names.words = words;
  return names;
}

StatusOr<LetterChoice> ChooseLetters(const LetterNames& names,
                                     const std::vector<NamedLetter>& named) {
  LetterChooser chooser(&named);
  if (!names.ids.empty() && !names.tasks.empty()) {
    SLUICE_RETURN_IF_ERROR(chooser.AddMatchingBoth(names));
  } else {
    for (const std::string& id : names.ids) SLUICE_RETURN_IF_ERROR(chooser.AddId(id));
    for (const std::string& task : names.tasks) chooser.AddTask(task);
  }
  for (const std::string& word : names.words) {
    if (LetterIdOf(word).empty()) {
      chooser.AddTask(word);
    } else {
      SLUICE_RETURN_IF_ERROR(chooser.AddId(word));
    }
  }
  return chooser.choice();
}

}  // namespace sluice::cli
