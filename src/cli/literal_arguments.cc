// SPDX-License-Identifier: Apache-2.0
#include "cli/literal_arguments.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "cli/common/terminal.h"

namespace sluice::cli {
namespace {

/// We append this to a word so that CLI11 does not recognize its own syntax in it. No argument of a
/// process can contain this character.
constexpr char kLiteralMark = '\0';

std::string RemoveLiteralMark(std::string value) {
  if (!value.ends_with(kLiteralMark)) return value;
  value.pop_back();
  if (value.empty()) {
    throw CLI::ValidationError(
        "the value after = is missing; for an empty value, replace = with a space and ''");
  }
  return value;
}

void CollectOptionsWithValues(CLI::App& app, std::vector<CLI::Option*>* options) {
  for (CLI::Option* option : app.get_options()) {
    if (option->get_items_expected_max() > 0) options->push_back(option);
  }
  for (CLI::App* command : app.get_subcommands([](CLI::App*) { return true; })) {
    CollectOptionsWithValues(*command, options);
  }
}

bool IsFlagWithEmptyValue(const std::string& word, const std::vector<CLI::Option*>& options) {
  if (!word.starts_with("--") || !word.ends_with('=')) return false;
  const std::string name = word.substr(0, word.size() - 1);
  return std::ranges::any_of(
      options, [&name](const CLI::Option* option) { return option->check_name(name); });
}

/// With an unset variable, `--ordering-key=$KEY a b` turns the message `a` into the key. We cannot
/// refuse that, because a working script may have a space after the `=`.
void WarnAboutValuesAfterSpace(const std::vector<std::string>& words,
                               const std::vector<CLI::Option*>& options) {
  for (std::size_t i = 0; i + 1 < words.size() && words[i] != "--"; ++i) {
    if (!words[i + 1].starts_with("--") && IsFlagWithEmptyValue(words[i], options)) {
      PrintError("warning: {} has no value, so it takes the next argument; is a variable unset?",
                 words[i]);
    }
  }
}

}  // namespace

void ParseLiterally(CLI::App& app, std::vector<std::string> arguments) {
  std::vector<CLI::Option*> options;
  CollectOptionsWithValues(app, &options);
  WarnAboutValuesAfterSpace(arguments, options);
  for (CLI::Option* option : options) option->transform(RemoveLiteralMark);  // precedes its checks
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    std::string& word = arguments[i];
    const bool is_before_flag = i + 1 < arguments.size() && arguments[i + 1].starts_with("--");
    if (word.ends_with(']') || word == "++" ||
        (is_before_flag && IsFlagWithEmptyValue(word, options))) {
      word.push_back(kLiteralMark);
    }
  }
  std::ranges::reverse(arguments);  // CLI11 takes them from the end
  app.parse(std::move(arguments));
}

}  // namespace sluice::cli
