// SPDX-License-Identifier: Apache-2.0
#include "cli/literal_arguments.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace sluice::cli {
namespace {

/// We append this to a word so that CLI11 does not recognize its own syntax in it. No argument of a
/// process can contain this character.
constexpr char kLiteralMark = '\0';

std::string RemoveLiteralMark(std::string value) {
  if (!value.ends_with(kLiteralMark)) return value;
  value.pop_back();
  if (value.empty()) throw CLI::ValidationError("the value after = is missing");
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

}  // namespace

void ParseLiterally(CLI::App& app, std::vector<std::string> arguments) {
  std::vector<CLI::Option*> options;
  CollectOptionsWithValues(app, &options);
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
