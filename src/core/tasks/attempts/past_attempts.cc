// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/attempts/past_attempts.h"

#include <memory>

#include "base/url.h"

namespace sluice::core {
namespace {

std::string CutToSize(std::string text, std::size_t bytes_max) {
  constexpr std::string_view kMark = "...";
  if (text.size() <= bytes_max) return text;
  return text.substr(0, bytes_max - kMark.size()).append(kMark);
}

/// Lets consecutive attempts share equal values of `member`. If more than `count_max` values
/// remain, drops the oldest one after the first.
template <typename Shared>
void LimitValues(Shared PastAttempt::* member, std::size_t count_max,
                 std::vector<PastAttempt>* past) {
  if (past->back().*member == nullptr) return;
  std::size_t count = 0;
  Shared previous;
  Shared second;
  for (PastAttempt& attempt : *past) {
    Shared& value = attempt.*member;
    if (value == nullptr) continue;
    if (AreEqual(value, previous)) {
      value = previous;
    } else if (++count == 2) {
      second = value;
    }
    previous = value;
  }
  if (count <= count_max) return;
  bool is_after_first = false;
  for (PastAttempt& attempt : *past) {
    Shared& value = attempt.*member;
    if (value == second) {
      value = nullptr;
      is_after_first = true;
    } else if (is_after_first && value != nullptr) {
      break;
    }
  }
}

}  // namespace

std::string KeptUrl(std::string_view url) {
  const UrlParts parts = SplitUrl(url);
  return CutToSize(std::string(parts.prefix).append(parts.HostAndPort()).append(parts.rest),
                   kKeptUrlBytesMax);
}

std::string KeptOrigin(std::string_view url) {
  return KeptUrl(url.substr(0, url.size() - SplitUrl(url).rest.size()));
}

void SetUrlAndError(std::string_view url, std::string_view error, PastAttempt* attempt) {
  if (!url.empty()) attempt->url = std::make_shared<const std::string>(KeptUrl(url));
  if (error.empty()) return;
  attempt->error =
      std::make_shared<const std::string>(CutToSize(std::string(error), kKeptErrorBytesMax));
}

void AddPastAttempt(const PastAttempt& attempt, std::vector<PastAttempt>* past) {
  if (past->size() >= kPastAttemptsMax) past->erase(past->begin());
  past->push_back(attempt);
  LimitValues(&PastAttempt::response, kKeptResponsesMax, past);
  LimitValues(&PastAttempt::url, kFailuresInHistoryMax, past);
  LimitValues(&PastAttempt::error, kFailuresInHistoryMax, past);
}

std::vector<PastAttempt> FailuresForHistory(const std::vector<PastAttempt>& past,
                                            bool keeps_paths) {
  std::vector<PastAttempt> failures;
  for (std::size_t i = 0; i < past.size(); ++i) {
    if (i > 0 && past.size() - i >= kFailuresInHistoryMax) continue;
    PastAttempt& failure = failures.emplace_back(past[i]);
    failure.response = nullptr;
    if (!keeps_paths && failure.url != nullptr)
      failure.url = std::make_shared<const std::string>(KeptOrigin(*failure.url));
  }
  return failures;
}

}  // namespace sluice::core
