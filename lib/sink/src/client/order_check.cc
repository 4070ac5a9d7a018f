// SPDX-License-Identifier: Apache-2.0
#include "client/order_check.h"

#include <absl/strings/str_split.h>

#include <algorithm>
#include <chrono>
#include <vector>

#include "base/http_headers.h"
#include "base/sluice_headers.h"
#include "sluice/sink/failure.h"

namespace sluice::sink {
namespace {

constexpr std::chrono::seconds kOrderQuestionPause{1};
constexpr std::chrono::minutes kDeniedQuestionPause{1};
// At this number of queues, all answers are forgotten.
constexpr std::size_t kOrderAnswersMax = 100'000;

bool HasOrder(const gcp::QueueInfo& info) {
  return std::ranges::any_of(info.header_overrides, [](const auto& header) {
    const std::vector<std::string> words = absl::StrSplit(header.second, absl::ByAnyChar(" \t"));
    return IsSameHeader(header.first, kFlowControlHeader) &&
           std::ranges::find(words, "ordered") != words.end();
  });
}

bool MayPass(const Status& error) {
  return absl::IsNotFound(error) || absl::IsUnauthenticated(error) || Failure(error).transient();
}

}  // namespace

StatusOr<bool> OrderAnswers::Read(const std::string& queue) {
  const env::MutexLock lock(mutex_);
  const auto known = answers_.find(queue);
  const bool is_known = known != answers_.end();
  if (is_known &&
      (known->second.until == env::MonotonicTime::max() || clock_.Now() < known->second.until)) {
    return known->second.is_ordered;
  }
  if (!is_known && clock_.Now() < ask_at_) return error_;
  const StatusOr<gcp::QueueInfo> info = ask_(queue);
  const bool may_pass = !info.ok() && MayPass(info.status());
  if (may_pass && !is_known) {
    ask_at_ = clock_.Now() + kOrderQuestionPause;
    return error_ = info.status();
  }
  Answer answer{.is_ordered = info.ok() && HasOrder(*info)};
  const bool is_denied = absl::IsPermissionDenied(info.status());
  if (is_denied || may_pass) answer.until = clock_.Now() + kDeniedQuestionPause;
  if (is_denied && !std::exchange(has_warned_, true)) {
    warn_(fmt::format(
        "the server does not tell whether queue {} is ordered, so tasks are created in any order; "
        "the sink needs the permission cloudtasks.tasks.create, and up to Sluice 0.10.0 also "
        "cloudtasks.queues.get",
        queue));
  }
  if (answers_.size() == kOrderAnswersMax) answers_.clear();
  answers_[queue] = answer;
  return answer.is_ordered;
}

}  // namespace sluice::sink
