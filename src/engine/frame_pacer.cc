// SPDX-License-Identifier: Apache-2.0
#include "engine/frame_pacer.h"

#include <algorithm>
#include <utility>

namespace sluice::engine {

void FramePacer::OnCommands(std::size_t count, TimePoint now) {
  commands_ += count;
  if (count > 0) last_command_at_ = now;
}

void FramePacer::OnClosed(TimePoint now) {
  was_closed_in_pause_ = is_lingering_ && now >= last_command_at_ + kPause;
  if (is_lingering_ && !was_closed_in_pause_) stalls_ = 0;
  is_lingering_ = commands_ >= kFullCommands && linger_.count() > 0 && now >= backoff_end_;
  close_at_ = now;
  if (commands_ >= kBusyCommands) close_at_ += is_lingering_ ? linger_ : busy_interval_;
  commands_ = 0;
}

void FramePacer::OnCommitted(TimePoint now) {
  if (!std::exchange(was_closed_in_pause_, false)) return;
  if (commands_ >= kBusyCommands) {
    pause_max_ = std::min(2 * pause_max_, linger_);
    return;
  }
  pause_max_ = kPause;
  if (++stalls_ == kStallsMax) {
    stalls_ = 0;
    backoff_end_ = now + kBackoff;
  }
}

bool FramePacer::MayClose(std::size_t frame_bytes, TimePoint now) const {
  return now >= Deadline() || CommandsToWaitFor() == 0 || BytesToWaitFor(frame_bytes) == 0;
}

FramePacer::TimePoint FramePacer::Deadline() const {
  return is_lingering_ ? std::min(close_at_, last_command_at_ + pause_max_) : close_at_;
}

std::size_t FramePacer::CommandsToWaitFor() const {
  return is_lingering_ ? kFullCommands : kFullCommands - std::min(commands_, kFullCommands);
}

std::size_t FramePacer::BytesToWaitFor(std::size_t frame_bytes) {
  return kFullBytes - std::min(frame_bytes, kFullBytes);
}

}  // namespace sluice::engine
