// SPDX-License-Identifier: Apache-2.0
#include "cli/display.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "base/counted.h"
#include "base/text.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

constexpr std::size_t kPreviewBytesMax = 60;

std::string FromBase64(const std::string& base64) {
  std::string bytes;
  return absl::Base64Unescape(base64, &bytes) ? bytes : std::string();
}

std::string BinarySizeText(std::size_t bytes) { return "binary data, " + Counted(bytes, "byte"); }

/// Bell to carriage return, and escape, are the control characters that texts have.
bool OccursInText(char c) {
  return static_cast<unsigned char>(c) >= ' ' || (c >= '\a' && c <= '\r') || c == '\x1b';
}

std::string StatusOfFailure(const Json& attempt) {
  if (attempt.contains("http_status")) {
    return fmt::format("HTTP {}", attempt.value("http_status", 0));
  }
  if (attempt.contains("outcome")) {  // of a push
    const std::string outcome = absl::StrReplaceAll(attempt.value("outcome", ""), {{"_", " "}});
    const std::string message = attempt.value("message", "");
    return message.empty() ? outcome : fmt::format("{}: {}", outcome, message);
  }
  constexpr int kDeadlineExceededCode = 4;
  return attempt.value("code", 0) == kDeadlineExceededCode ? "no response by the dispatch deadline"
                                                           : "no response";
}

/// What follows the status.
std::string ResponseOfFailure(const Json& attempt) {
  const Json response = attempt.value("response", Json::object());
  if (response.contains("withheld")) return fmt::format(" ({})", response.value("explanation", ""));
  std::string text;
  if (response.contains("location")) {
    const bool is_redirect = attempt.value("http_status", 0) / 100 == 3;
    text = fmt::format(", {} {}", is_redirect ? "a redirect to" : "Location",
                       response.value("location", ""));
  }
  const std::string body = FromBase64(response.value("body", ""));
  if (IsBinaryData(body)) {
    text += ": " + BinarySizeText(body.size());
    if (response.contains("content_type")) text += " of " + response.value("content_type", "");
  } else if (const std::string words(absl::StripAsciiWhitespace(body)); !words.empty()) {
    text += ": " + words;
  }
  return response.value("truncated", false) ? text + " (truncated)" : text;
}

}  // namespace

bool IsBinaryData(std::string_view bytes) {
  if (!std::ranges::all_of(bytes, &OccursInText)) return true;
  std::size_t invalid = 0;
  for (std::string_view rest = bytes; !rest.empty();) {
    const std::size_t length = Utf8Length(rest);
    if (length == 0) ++invalid;
    rest.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return invalid * 2 > bytes.size();
}

std::string DataText(const std::string& base64) {
  std::string bytes = FromBase64(base64);
  if (!IsBinaryData(bytes)) return bytes;
  return fmt::format("{} (base64) {}", BinarySizeText(bytes.size()), base64);
}

std::string DataPreview(const std::string& base64) {
  std::string bytes = FromBase64(base64);
  if (IsBinaryData(bytes)) return BinarySizeText(bytes.size());
  if (bytes.size() <= kPreviewBytesMax) return bytes;
  // Does not end within a character.
  std::size_t end = kPreviewBytesMax;
  constexpr std::size_t kContinuationBytesMax = 3;
  while (end > kPreviewBytesMax - kContinuationBytesMax &&
         (static_cast<unsigned char>(bytes[end]) >> 6) == 2) {
    --end;
  }
  return bytes.substr(0, end) + "...";
}

std::string AttributesText(const Json& message) {
  std::string text;
  const Json attributes = message.value("attributes", Json::object());
  for (const auto& [name, value] : attributes.items()) {
    text += fmt::format("  {}={}", name, value.get<std::string>());
  }
  return text;
}

std::string RateText(double per_second) {
  if (per_second == std::floor(per_second)) return fmt::format("{:.0f}", per_second);
  return per_second < 0.05 ? fmt::format("{:.1g}", per_second) : fmt::format("{:.1f}", per_second);
}

std::string RateText(double effective, double configured) {
  if (effective >= configured) return RateText(configured);
  return fmt::format("{} of {}", RateText(effective), RateText(configured));
}

std::string AttemptsText(const Json& task) {
  return Counted(task.value("dispatch_count", 0), "attempt");
}

std::string LastStatusText(const Json& task) {
  const Json attempts = task.value("attempts", Json::array());
  if (attempts.empty()) return "-";
  const Json& last = attempts.back();
  return last.contains("http_status") ? std::to_string(last.value("http_status", 0))
                                      : "no response";
}

std::string FailureText(const Json& attempt) {
  return StatusOfFailure(attempt) + ResponseOfFailure(attempt);
}

std::string ErrorDetail(std::string_view message) {
  // The form is `NAME(NUMBER): DETAIL`.
  const std::size_t space = message.find(' ');
  if (space != std::string_view::npos && message.substr(0, space).ends_with("):")) {
    message.remove_prefix(space + 1);
  }
  const bool is_status_only =
      message.starts_with("HTTP status code ") && message.find(':') == std::string_view::npos;
  return is_status_only ? std::string() : std::string(message);
}

std::vector<std::string> FailureLines(const Json& attempts, std::size_t count_max) {
  std::vector<std::string> lines;
  std::string previous;
  for (std::size_t i = attempts.size() - std::min(count_max, attempts.size()); i < attempts.size();
       ++i) {
    const Json& attempt = attempts[i];
    const std::string response =
        attempt.contains("same_response") ? previous : ResponseOfFailure(attempt);
    const bool is_repeated = std::exchange(previous, response) == response && !response.empty();
    const std::string message = attempt.contains("message_id")
                                    ? fmt::format("message {}  ", attempt.value("message_id", ""))
                                    : "";
    lines.push_back(fmt::format("{:<27}  {:.3f} s  {}{}{}",
                                attempt.value("dispatch_time", attempt.value("time", "")),
                                attempt.value("latency_seconds", 0.0), message,
                                StatusOfFailure(attempt), is_repeated ? ", as before" : response));
  }
  return lines;
}

}  // namespace sluice::cli
