// SPDX-License-Identifier: Apache-2.0
#pragma once

// Rows of the table of server options, and a function for each type of value that makes one. Their
// last arguments are the pointers to members that lead from ServerOptions to the value.
//
// Threading: pure. Failure: INVALID_ARGUMENT.

#include <fmt/ranges.h>

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/option_row.h"
#include "base/value_text.h"
#include "config/server_options.h"

namespace sluice::config {

struct Option : OptionRow<ServerOptions> {
  bool is_in_file = true;  // false: flag and environment only
  /// The value as `set` reads it.
  std::function<std::string(const ServerOptions&)> show;
};

inline Option NotInFile(Option option) {
  option.is_in_file = false;
  return option;
}

/// `show` writes the value as `parse` reads it.
template <typename Parse, typename Show, typename... Path>
Option MakeOption(std::string_view key, OptionKind kind, std::string_view form,
                  std::string_view help, Parse parse, Show show, Path... path) {
  static const ServerOptions defaults;
  return {{key, kind, form, help, StoreIn(parse, path...), show(MemberOf(defaults, path...))},
          true,
          [=](const ServerOptions& options) { return show(MemberOf(options, path...)); }};
}

/// `parse` may refuse or normalize the text.
template <typename Parse, typename... Path>
Option ParsedTextOption(std::string_view key, std::string_view form, std::string_view help,
                        Parse parse, Path... path) {
  return MakeOption(
      key, OptionKind::kValue, form, help, parse, [](const std::string& text) { return text; },
      path...);
}

template <typename... Path>
Option TextOption(std::string_view key, std::string_view form, std::string_view help,
                  Path... path) {
  return ParsedTextOption(key, form, help, AnyText, path...);
}

template <typename... Path>
Option SwitchOption(std::string_view key, std::string_view help, Path... path) {
  return MakeOption(
      key, OptionKind::kSwitch, "true|false", help, ParseBool,
      [](bool value) { return std::string(value ? "true" : "false"); }, path...);
}

/// The member may have any integer type that holds `min` to `max`.
template <typename... Path>
Option IntegerOption(std::string_view key, std::int64_t min, std::int64_t max,
                     std::string_view help, Path... path) {
  return MakeOption(
      key, OptionKind::kValue, "N", help, IntegerIn(min, max),
      [](auto value) { return fmt::format("{}", value); }, path...);
}

template <typename... Path>
Option RateOption(std::string_view key, double min, double max, std::string_view help,
                  Path... path) {
  return MakeOption(
      key, OptionKind::kValue, "RATE", help, RateIn(min, max),
      [](double value) { return fmt::format("{}", value); }, path...);
}

template <typename... Path>
Option DurationOption(std::string_view key, Duration min, Duration max, std::string_view help,
                      Path... path) {
  return MakeOption(key, OptionKind::kValue, "DURATION", help, DurationIn(min, max), DurationText,
                    path...);
}

/// For a std::optional<Duration>, which the empty text unsets.
template <typename... Path>
Option OptionalDurationOption(std::string_view key, Duration min, Duration max,
                              std::string_view help, Path... path) {
  const auto show = [](std::optional<Duration> value) { return value ? DurationText(*value) : ""; };
  Option option =
      MakeOption(key, OptionKind::kValue, "DURATION", help, DurationIn(min, max), show, path...);
  option.set = [set = option.set, path...](ServerOptions& options, std::string_view text) {
    if (!text.empty()) return set(options, text);
    MemberOf(options, path...).reset();
    return Status();
  };
  return option;
}

/// `choices` has the names in the order of the enumeration's values: `sync|os`.
template <typename... Path>
Option ChoiceOption(std::string_view key, std::string_view choices, std::string_view help,
                    Path... path) {
  return MakeOption(
      key, OptionKind::kValue, choices, help,
      [=](std::string_view text) { return ParseChoice(text, choices); },
      [=](auto value) {
        return std::string(ChoiceNames(choices).at(static_cast<std::size_t>(value)));
      },
      path...);
}

/// Splits at commas and parses each entry; an empty text is an empty list.
template <typename ParseEntry>
auto ParseList(std::string_view text, const ParseEntry& parse_entry)
    -> StatusOr<std::vector<typename decltype(parse_entry(text))::value_type>> {
  std::vector<typename decltype(parse_entry(text))::value_type> entries;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(','), text.size());
    SLUICE_ASSIGN_OR_RETURN(auto entry, parse_entry(text.substr(0, end)));
    entries.push_back(std::move(entry));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return entries;
}

/// `parse` reads the whole list.
template <typename Parse, typename... Path>
Option ListOption(std::string_view key, std::string_view form, std::string_view help, Parse parse,
                  Path... path) {
  return MakeOption(
      key, OptionKind::kList, form, help, parse,
      [](const auto& list) { return fmt::format("{}", fmt::join(list, ",")); }, path...);
}

}  // namespace sluice::config
