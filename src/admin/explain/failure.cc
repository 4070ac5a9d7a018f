// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/failure.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <bit>
#include <vector>

#include "absl/status/status.h"
#include "access/token_table.h"
#include "admin/explain/stable_words.h"
#include "base/error_texts.h"
#include "base/printable.h"

namespace sluice::admin {
namespace {

std::vector<std::string> WordsOfBody(const core::KeptResponse& response) {
  std::vector<std::string> words = StableWords(response.body);
  // Ids of different lengths move the cut, so the last words are not comparable.
  if (response.is_truncated && words.size() > 1) words.resize(std::bit_floor(words.size() - 1));
  return words;
}

}  // namespace

std::string AttemptFailure::Describe(ResponseAccess access) const {
  return is_described_by_error() ? Printable(error)
                                 : DescribeResponse(http_status, response, access);
}

std::string AttemptFailure::CauseKey(ResponseAccess access) const {
  std::vector<std::string> location;
  std::vector<std::string> words;
  if (is_described_by_error()) {
    words = StableWords(error);
  } else if (response != nullptr && access == ResponseAccess::kAllowed) {
    // The query of a redirect often repeats the task's URL.
    const std::string_view target = response->location;
    location = StableWords(target.substr(0, target.find_first_of("?#")));
    // The body of a redirect only repeats its target.
    if (target.empty() || http_status / 100 != 3) words = WordsOfBody(*response);
  }
  const std::string cause =
      fmt::format("{}\n{}\n{}", http_status, fmt::join(location, " "), fmt::join(words, " "));
  // A cryptographic hash, since the key selects what is deleted and targets choose the words.
  return ::sluice::access::TokenHash(cause).substr(0, kCauseKeyDigits);
}

std::optional<AttemptFailure> LastFailureOf(const core::TaskProgress& progress) {
  const std::optional<core::Attempt>& last = progress.last_attempt;
  const core::PastAttempt* const past = progress.past.empty() ? nullptr : &progress.past.back();
  if (last && last->response_time) {
    AttemptFailure failure{.error =
                               std::string(AttemptMessage::Parse(last->status.message).detail)};
    // Without dead letters, the history lacks the attempts that have no kept response.
    if (past != nullptr && past->dispatch_time == last->dispatch_time) {
      failure.http_status = past->http_status;
      failure.response = past->response;
    }
    return failure;
  }
  if (past == nullptr) return std::nullopt;
  if (past->http_status / 100 == 2 && past->error != nullptr)
    return AttemptFailure{past->http_status, *past->error, past->response};
  const bool is_timeout = past->code == static_cast<int>(absl::StatusCode::kDeadlineExceeded);
  return AttemptFailure{past->http_status,
                        is_timeout ? "no response by the dispatch deadline" : "connection failed",
                        past->response};
}

AttemptFailure FailureOf(const core::DeadLetter& letter) {
  const core::TaskProgress& progress = letter.task.progress;
  if (progress.dispatch_count == 0) return {.error = "the task expired before its first attempt"};
  AttemptFailure interrupted{.error = std::string(kInterruptedAttempt)};
  if (progress.last_attempt && !progress.last_attempt->response_time) return interrupted;
  return LastFailureOf(progress).value_or(interrupted);
}

AttemptFailure FailureOf(const core::QueueFailure& failure) {
  return {failure.attempt.http_status, std::string(AttemptMessage::Parse(failure.message).detail),
          failure.attempt.response};
}

}  // namespace sluice::admin
