// SPDX-License-Identifier: Apache-2.0
#include "cli/suggestion.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string_view>

#include "base/nearest.h"

namespace sluice::cli {
namespace {

constexpr std::string_view kFlagBegin = "--";

std::vector<const CLI::App*> CommandsOf(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App*) { return true; });
}

std::vector<std::string> NamesOf(const std::vector<const CLI::App*>& commands) {
  std::vector<std::string> names;
  names.reserve(commands.size());
  for (const CLI::App* command : commands) names.push_back(command->get_name());
  return names;
}

std::string UnknownCommand(const std::string& word, const std::vector<const CLI::App*>& commands) {
  const std::vector<std::string> names = NamesOf(commands);
  const std::string meant = DidYouMean(word, {names.begin(), names.end()});
  return fmt::format(
      "unknown command \"{}\"{}", word,
      meant.empty() ? fmt::format("; expected one of {}", fmt::join(names, ", ")) : meant);
}

/// A subcommand of `app` that has `flag`, with its parents; empty if there is none.
std::string CommandWith(const std::string& flag, const CLI::App& app) {
  for (const CLI::App* command : CommandsOf(app)) {
    if (command->get_option_no_throw(flag) != nullptr) return command->get_name();
    const std::string below = CommandWith(flag, *command);
    if (!below.empty()) return fmt::format("{} {}", command->get_name(), below);
  }
  return "";
}

std::string UnknownFlag(const std::string& flag, const CLI::App& app) {
  if (const std::string command = CommandWith(flag, app); !command.empty()) {
    return fmt::format("{} must follow its command, such as {}", flag, command);
  }
  std::vector<std::string> names;
  for (const CLI::Option* option : app.get_options()) {
    for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
  }
  return fmt::format("unknown flag {}{}", flag, DidYouMean(flag, {names.begin(), names.end()}));
}

/// `-` and negative numbers are values.
bool IsFlagWord(std::string_view word) {
  return word.size() > 1 && word.front() == '-' && (word[1] < '0' || word[1] > '9');
}

/// Leaves `at` at the last command that it has passed, or null after `--`.
std::string FirstUnknownWord(const std::vector<std::string>& arguments, const CLI::App*& at) {
  for (auto word = arguments.begin(); word != arguments.end(); ++word) {
    if (*word == kFlagBegin) {  // the rest are values
      at = nullptr;
      break;
    }
    const std::vector<const CLI::App*> commands = CommandsOf(*at);
    if (IsFlagWord(*word) || (word->starts_with('-') && !commands.empty())) {
      const std::size_t equals = word->find('=');
      const std::string flag = word->substr(0, equals);
      const CLI::Option* option = at->get_option_no_throw(flag);
      if (option == nullptr) return UnknownFlag(flag, *at);
      const bool takes_next_word = equals == std::string::npos && option->get_items_expected() > 0;
      if (takes_next_word && std::next(word) != arguments.end()) ++word;
      continue;
    }
    if (commands.empty()) continue;  // a value
    const auto command = std::ranges::find(commands, *word, &CLI::App::get_name);
    if (command == commands.end()) return UnknownCommand(*word, commands);
    at = *command;
  }
  return "";
}

}  // namespace

bool HasUnknownWord(const CLI::App& app, const std::vector<std::string>& arguments) {
  const CLI::App* at = &app;
  return !FirstUnknownWord(arguments, at).empty();
}

std::string UnknownWord(const CLI::App& app, const std::vector<std::string>& arguments) {
  const CLI::App* at = &app;
  std::string unknown = FirstUnknownWord(arguments, at);
  if (!unknown.empty() || at == nullptr) return unknown;
  const std::vector<const CLI::App*> commands = CommandsOf(*at);
  if (commands.empty()) return "";
  return fmt::format("missing command; expected one of {}", fmt::join(NamesOf(commands), ", "));
}

}  // namespace sluice::cli
