// SPDX-License-Identifier: Apache-2.0
#include "cli/common/flags.h"

#include <algorithm>
#include <cstdlib>
#include <optional>

#include "base/duration_text.h"
#include "base/value_text.h"
#include "sluice/env/system.h"

namespace sluice::cli {

void AddServerOption(CLI::App* command, std::string* server) {
  // Does not use CLI11's `envname`: if several commands share a variable, the variable of another
  // command would override the flag of this one.
  if (const char* const given = std::getenv("SLUICE_SERVER");  // NOLINT(concurrency-mt-unsafe)
      given != nullptr && *given != '\0') {
    *server = given;
  } else {
    *server = "127.0.0.1:8085";
  }
  command
      ->add_option("--server", *server,
                   "The server's address, as HOST:PORT or a URL [SLUICE_SERVER]")
      ->capture_default_str();
}

std::string CheckCount(const std::string& text) {
  const bool is_count = std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; }) &&
                        text.find_first_not_of('0') != std::string::npos;
  return is_count ? "" : fmt::format("\"{}\" is not a positive integer", text);
}

void AddLimitOption(CLI::App* command, std::uint64_t* limit) {
  command->add_option("--limit", *limit, "Print at most this many entries")->check(&CheckCount);
}

void AddJsonFlag(CLI::App* command, bool* is_json) {
  command->add_flag("--json", *is_json, "Print JSON, one object per line");
}

std::string CheckNotEmpty(const std::string& text) {
  return text.empty() ? "the value is empty" : "";
}

std::string EmptySwitchError(std::string_view name) {
  return fmt::format("--{0}= has no value; is a variable unset? Write --{0}, or leave it out",
                     name);
}

CLI::Option* AddOptionalText(CLI::App* command, const char* name, std::optional<std::string>* value,
                             const char* help) {
  return command->add_option_function<std::string>(
      name, [value](const std::string& text) { *value = text; }, help);
}

void AddSearchOption(CLI::App* command, std::string* text, const char* help) {
  command->add_option("--search", *text, help)->check(&CheckNotEmpty);
}

void AddKeyFilter(CLI::App* command, std::string* key) {
  command
      ->add_option("--key", *key,
                   "Only tasks with this key. A task's key is its Sluice-Key header, or else the "
                   "HOST:PORT of its URL")
      ->type_name("KEY")
      ->check(&CheckNotEmpty);
}

StatusOr<std::string> ParseMoment(std::string_view flag, const std::string& text) {
  if (const StatusOr<Time> time = ParseTime(text); time.ok()) {
    // Google's APIs do not accept a plain date.
    return text.find(':') == std::string::npos ? TimeText(*time) : text;
  }
  if (const StatusOr<Duration> ago = ParseSpan(flag, text); ago.ok()) {
    return TimeText(env::SystemClock().Now() - *ago);
  }
  return InvalidArgument(
      "--{} {}: expected a time such as 2030-01-31T10:00:00Z, a date such as 2030-01-31, or a "
      "duration before now such as 2h",
      flag, text);
}

void AddSpanFlag(CLI::App* command, const char* name, std::string* value, const char* help) {
  command->add_option(name, *value, help)->capture_default_str()->type_name("DURATION");
}

StatusOr<Duration> ParseSpan(std::string_view flag, const std::string& text) {
  const std::optional<Duration> span = ParseDurationText(text);
  if (!span || *span < absl::ZeroDuration() || *span == absl::InfiniteDuration()) {
    return InvalidArgument("--{} {}: expected a duration such as 30s, 5m or 2d", flag, text);
  }
  return *span;
}

StatusOr<std::int64_t> ParseSeconds(std::string_view flag, const std::string& text) {
  SLUICE_ASSIGN_OR_RETURN(const Duration span, ParseSpan(flag, text));
  if (span == absl::Trunc(span, absl::Seconds(1))) return absl::ToInt64Seconds(span);
  return InvalidArgument("--{} {}: expected a whole number of seconds", flag, text);
}

}  // namespace sluice::cli
