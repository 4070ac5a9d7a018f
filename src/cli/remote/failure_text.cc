// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/failure_text.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "base/error_texts.h"
#include "cli/common/display.h"
#include "fmt/format.h"

namespace sluice::cli {

namespace {

std::string StatusOfFailure(const responses::FailedAttempt& attempt) {
  if (attempt.http_status) return fmt::format("HTTP {}", *attempt.http_status);
  constexpr int kDeadlineExceededCode = 4;
  const std::string kind = attempt.code == kDeadlineExceededCode
                               ? "no response by the dispatch deadline"
                               : "no response";
  return attempt.error ? fmt::format("{}: {}", kind, *attempt.error) : kind;
}

std::string StatusOfFailure(const responses::FailedPush& push) {
  if (push.http_status) return fmt::format("HTTP {}", *push.http_status);
  const std::string outcome = absl::StrReplaceAll(push.outcome, {{"_", " "}});
  return push.message ? fmt::format("{}: {}", outcome, *push.message) : outcome;
}

/// What follows the status.
std::string ResponseOfFailure(const auto& failure) {
  const responses::TargetResponse& response = OrEmpty(failure.response);
  if (response.withheld) return fmt::format(" ({})", response.explanation.value_or(""));
  std::string text;
  if (response.location) {
    const bool is_redirect = failure.http_status.value_or(0) / 100 == 3;
    text = fmt::format(", {} {}", is_redirect ? "a redirect to" : "Location", *response.location);
  }
  const std::string body = FromBase64(response.body.value_or(""));
  if (IsBinaryData(body)) {
    text += ": " + BinarySizeText(body.size());
    if (response.content_type) text += " of " + *response.content_type;
  } else if (const std::string words(absl::StripAsciiWhitespace(body)); !words.empty()) {
    text += ": " + words;
  }
  return response.truncated.value_or(false) ? text + " (truncated)" : text;
}

struct FailureList {
  void Add(std::string_view time, double seconds, std::string_view status,
           const std::string& response) {
    const bool is_repeated = previous == response && !response.empty();
    lines.push_back(fmt::format("{:<27}  {:.3f} s  {}{}", time, seconds, status,
                                is_repeated ? ", as before" : response));
    previous = response;
  }

  std::vector<std::string> lines;
  std::string previous;  // response
};

}  // namespace

std::string LastStatusText(const std::vector<responses::FailedAttempt>& attempts) {
  if (attempts.empty()) return "-";
  return attempts.back().http_status ? std::to_string(*attempts.back().http_status) : "no response";
}

std::string FailureText(const responses::QueueFailure& failure) {
  if (!failure.http_status) return failure.text;
  return fmt::format("HTTP {}{}", *failure.http_status, ResponseOfFailure(failure));
}

std::string FailureText(const responses::FailedPush& push) {
  return StatusOfFailure(push) + ResponseOfFailure(push);
}

std::string ErrorDetail(std::string_view message) {
  const AttemptMessage parsed = AttemptMessage::Parse(message);
  return parsed.is_status_only ? std::string() : std::string(parsed.detail);
}

std::vector<std::string> FailureLines(const std::vector<responses::FailedAttempt>& attempts,
                                      std::size_t count_max, std::string_view url) {
  FailureList list;
  for (const auto& attempt : std::span(attempts).last(std::min(count_max, attempts.size()))) {
    if (attempt.url && *attempt.url != url) {
      url = *attempt.url;
      list.lines.push_back(fmt::format("sent to {}:", url));
    }
    list.Add(attempt.dispatch_time, attempt.latency_seconds, StatusOfFailure(attempt),
             attempt.same_response.value_or(false) ? list.previous : ResponseOfFailure(attempt));
  }
  return std::move(list.lines);
}

std::vector<std::string> FailureLines(const std::vector<responses::FailedPush>& pushes,
                                      std::size_t count_max) {
  FailureList list;
  for (const auto& push : std::span(pushes).last(std::min(count_max, pushes.size()))) {
    list.Add(push.time, push.latency_seconds,
             fmt::format("message {}  {}", push.message_id, StatusOfFailure(push)),
             ResponseOfFailure(push));
  }
  return std::move(list.lines);
}

}  // namespace sluice::cli
