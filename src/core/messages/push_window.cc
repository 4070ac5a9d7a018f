// SPDX-License-Identifier: Apache-2.0
#include "core/messages/push_window.h"

#include <algorithm>

namespace sluice::core {

void PushWindow::OnSuccess(const PushSuccess& push) {
  pause_ = absl::ZeroDuration();
  paused_until_ = absl::InfinitePast();
  if (push.open_at_start <= options_.first) {
    const bool is_first = unloaded_latency_ == absl::ZeroDuration();
    unloaded_latency_ += (push.latency - unloaded_latency_) / (is_first ? 1 : 4);
  } else if (push.latency > std::max(push.timeout / 4, 2 * unloaded_latency_)) {
    // This halves the window in one round trip. A handler that has become slower for another reason
    // reaches the first size, where its latency is measured again.
    if (size_ > options_.first) size_ = std::max<double>(size_ - 0.5, options_.first);
    return;
  }
  // A slow handler could not work off the burst that a large, untried window would allow.
  const bool is_untried =
      size_ >= 2 * std::max(push.open_at_start, push.open_at_end) + options_.first;
  if (is_untried && push.latency > push.timeout / 10) return;
  size_ = std::min<double>(size_ + 1, options_.most);
}

void PushWindow::OnFailure(Time now, bool pauses) {
  // Failures of requests that were open together count as one.
  if (now < paused_until_) return;
  size_ = std::max(1.0, size_ / 2);
  if (!pauses) return;
  pause_ = std::clamp(pause_ * 2, options_.pause_min, options_.pause_max);
  paused_until_ = now + pause_;
}

}  // namespace sluice::core
