// SPDX-License-Identifier: Apache-2.0
#include "engine/threads/frame_pacer.h"

#include <algorithm>
#include <utility>

namespace sluice::engine {

void FramePacer::OnCommands(std::size_t count, TimePoint now) {
  commands_ += count;
  if (count > 0) last_command_at_ = now;
}

void FramePacer::OnChanged(bool is_awaited, TimePoint now) {
  is_awaited_ = is_awaited;
  if (!first_change_at_) first_change_at_ = now;
}

void FramePacer::OnClosed(TimePoint now) {
  was_closed_in_pause_ = is_lingering_ && now >= last_command_at_ + kPause;
  if (is_lingering_ && !was_closed_in_pause_) stalls_ = 0;
  is_lingering_ = commands_ >= kFullCommands && delays_.linger.count() > 0 && now >= backoff_end_;
  close_at_ = now;
  if (commands_ >= kBusyCommands && (is_cpu_scarce_ || delays_.is_replicated)) {
    close_at_ += is_lingering_ ? delays_.linger : delays_.busy_interval;
  }
  commands_ = 0;
  is_awaited_ = true;
  first_change_at_.reset();
}

void FramePacer::OnCommitted(TimePoint now) {
  if (!std::exchange(was_closed_in_pause_, false)) return;
  if (commands_ >= kBusyCommands) {
    pause_max_ = std::min(2 * pause_max_, delays_.linger);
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
  if (!is_awaited_ && first_change_at_) return *first_change_at_ + delays_.unawaited;
  return is_lingering_ ? std::min(close_at_, last_command_at_ + pause_max_) : close_at_;
}

std::size_t FramePacer::CommandsToWaitFor() const {
  if (!is_awaited_) return 1;  // any command may wait for the frame
  return is_lingering_ ? kFullCommands : kFullCommands - std::min(commands_, kFullCommands);
}

std::size_t FramePacer::BytesToWaitFor(std::size_t frame_bytes) {
  return kFullBytes - std::min(frame_bytes, kFullBytes);
}

}  // namespace sluice::engine
