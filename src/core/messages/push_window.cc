// SPDX-License-Identifier: Apache-2.0
#include "core/messages/push_window.h"

#include <algorithm>

namespace sluice::core {
namespace {

constexpr Duration kUnusedHalfLife = absl::Seconds(15);
constexpr double kSlowPauseGrowth = 1.03;

}  // namespace

void PushWindow::OnUse(Time now, int open) {
  for (; !IsInUse(open) && size_ > options_.first; used_at_ += kUnusedHalfLife) {
    if (now < used_at_ + kUnusedHalfLife) return;
    size_ = std::max<double>(size_ / 2, options_.first);
  }
  used_at_ = now;
}

void PushWindow::OnSuccess(const PushSuccess& push) {
  pause_ = absl::ZeroDuration();
  owed_pauses_ = 0;
  paused_until_ = retries_paused_until_ = absl::InfinitePast();
  if (push.open_at_start <= options_.first) {
    const bool is_first = unloaded_latency_ == absl::ZeroDuration();
    unloaded_latency_ += (push.latency - unloaded_latency_) / (is_first ? 1 : 4);
  } else if (push.latency > std::max(push.timeout / 4, 2 * unloaded_latency_)) {
    // This halves the window in one round trip. A handler that has become slower for another reason
    // reaches the first size, where its latency is measured again.
    if (size_ > options_.first) size_ = std::max<double>(size_ - 0.5, options_.first);
    return;
  }
  if (!IsInUse(std::max(push.open_at_start, push.open_at_end))) return;
  size_ = std::min<double>(size_ + 1, options_.most);
}

void PushWindow::OnFailure(Time now, const PushSetback& push) {
  // Failures of requests that were open together count as one.
  if (now < paused_until_ || push.started_at < halved_at_) return;
  halved_at_ = now;
  size_ = std::max(push.is_mostly_healthy ? std::min(2.0, size_) : 1.0, size_ / 2);
  if (!push.pauses) return;
  const auto next_pause = [&] {
    pause_ = std::clamp(pause_ * (push.may_be_bad_message ? kSlowPauseGrowth : 2),
                        options_.pause_min, options_.pause_max);
    return pause_;
  };
  if (!push.may_be_bad_message || pause_ <= options_.first_attempt_pause_max) {
    paused_until_ = retries_paused_until_ = FloorToMicros(now + next_pause());
    return;
  }
  // First attempts go ahead, but retries keep the pace that they would have if both took turns.
  // More retries would use up attempts, and fewer would starve messages that succeed only later.
  paused_until_ = FloorToMicros(now + options_.first_attempt_pause_max);
  if (push.is_first_attempt) {
    ++owed_pauses_;
    retries_paused_until_ = std::max(retries_paused_until_, paused_until_);
    return;
  }
  Duration pause = next_pause();
  if (owed_pauses_ > 0) {
    --owed_pauses_;
    pause += next_pause();
  }
  retries_paused_until_ = FloorToMicros(now + pause);
}

}  // namespace sluice::core
