// SPDX-License-Identifier: Apache-2.0
#include "cli/literal_arguments.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "cli/common/flags.h"

namespace sluice::cli {
namespace {

/// We append this to a word so that CLI11 does not recognize its own syntax in it. No argument of a
/// process can contain this character.
constexpr char kLiteralMark = '\0';

std::string RemoveLiteralMark(std::string value) {
  if (value.ends_with(kLiteralMark)) value.pop_back();
  return value;
}

void RemoveMarksFromValues(CLI::App& app) {
  for (CLI::Option* option : app.get_options()) {
    // A transform precedes the option's checks.
    if (option->get_items_expected_max() > 0) option->transform(RemoveLiteralMark);
  }
  for (CLI::App* command : app.get_subcommands([](CLI::App*) { return true; })) {
    RemoveMarksFromValues(*command);
  }
}

/// Returns the command that `word` names below `app`, or else `app` itself.
const CLI::App* CommandAfter(const CLI::App* app, const std::string& word) {
  const std::vector<const CLI::App*> named =
      app->get_subcommands([&word](const CLI::App* each) { return each->get_name() == word; });
  return named.empty() ? app : named.front();
}

/// Refuses each `--flag=`, which is what `--flag=$UNSET` becomes, and which CLI11 reads as
/// `--flag`: `--ordering-key=$KEY a b` would turn the message `a` into the key. We follow the
/// parser through the words, because a value may look like a flag, and a switch of one command may
/// take a value in another.
void CheckEmptyValues(const CLI::App& app, const std::vector<std::string>& words) {
  const CLI::App* command = &app;
  for (auto word = words.begin(); word != words.end() && *word != "--"; ++word) {
    if (!word->starts_with("--")) {
      command = CommandAfter(command, *word);
      continue;
    }
    const std::string flag = word->substr(0, word->find('='));
    const bool is_empty = *word == flag + "=";
    const CLI::Option* const option = command->get_option_no_throw(flag);
    if (option == nullptr || (*word != flag && !is_empty)) continue;
    if (option->get_items_expected_max() == 0) {
      if (is_empty) throw CLI::ValidationError(EmptySwitchError(flag.substr(2)));
      continue;
    }
    if (is_empty) {
      throw CLI::ValidationError(
          flag, "the value after = is missing; for an empty value, replace = with a space and ''");
    }
    if (std::next(word) != words.end()) ++word;
  }
}

}  // namespace

void ParseLiterally(CLI::App& app, std::vector<std::string> arguments) {
  RemoveMarksFromValues(app);
  CheckEmptyValues(app, arguments);
  for (std::string& word : arguments) {
    if (word.ends_with(']') || word == "++") word.push_back(kLiteralMark);
  }
  std::ranges::reverse(arguments);  // CLI11 takes them from the end
  app.parse(std::move(arguments));
}

}  // namespace sluice::cli
