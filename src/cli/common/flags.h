// SPDX-License-Identifier: Apache-2.0
#pragma once

// The flags that several commands have, and the parsers of their values.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::cli {

/// `--server`; its default is SLUICE_SERVER or the default address.
void AddServerOption(CLI::App* command, std::string* server);

/// Validates a number of entries. Returns the error or an empty string.
[[nodiscard]] std::string CheckCount(const std::string& text);

/// `--limit` of a listing.
inline constexpr std::uint64_t kUnlimited = std::numeric_limits<std::uint64_t>::max();
void AddLimitOption(CLI::App* command, std::uint64_t* limit);

/// `--json`.
void AddJsonFlag(CLI::App* command, bool* is_json);

/// Refuses an empty value, such as that of an unset shell variable, which would select everything.
[[nodiscard]] std::string CheckNotEmpty(const std::string& text);

/// Why `--NAME=` is refused. Neither reading is safe: `--all=` must not be on, and `--dry-run=`
/// must not be off. `name` has no dashes.
[[nodiscard]] std::string EmptySwitchError(std::string_view name);

/// Adds an option for which an empty value differs from none. With `add_option`, newer versions of
/// CLI11 would leave `value` unset, so an unset shell variable would go unnoticed.
CLI::Option* AddOptionalText(CLI::App* command, const char* name, std::optional<std::string>* value,
                             const char* help);

/// `--search`, which the admin API calls `filter`.
void AddSearchOption(CLI::App* command, std::string* text, const char* help);
inline constexpr const char* kMessageSearchHelp =
    "Only messages with this text in their data, attributes, ordering key or ID";

/// `--key`, which limits a command to the tasks of one key.
void AddKeyFilter(CLI::App* command, std::string* key);

/// Returns the value of `--flag` in RFC 3339. The value may be a time, a date, which means midnight
/// UTC, or a duration before now. Errors: INVALID_ARGUMENT.
StatusOr<std::string> ParseMoment(std::string_view flag, const std::string& text);

/// Adds a flag for a duration, which ParseSpan reads.
void AddSpanFlag(CLI::App* command, const char* name, std::string* value, const char* help);

/// The value of `--flag`, a duration. Errors: INVALID_ARGUMENT.
StatusOr<Duration> ParseSpan(std::string_view flag, const std::string& text);

/// The same for a field in whole seconds.
StatusOr<std::int64_t> ParseSeconds(std::string_view flag, const std::string& text);

}  // namespace sluice::cli
