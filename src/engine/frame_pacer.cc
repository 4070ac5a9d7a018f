// SPDX-License-Identifier: Apache-2.0
#include "engine/frame_pacer.h"

#include <algorithm>

namespace sluice::engine {

void FramePacer::OnCommands(std::size_t count, TimePoint now) {
  commands_ += count;
  if (count > 0) last_command_at_ = now;
}

void FramePacer::OnClosed(TimePoint now) {
  if (is_lingering_) pauses_ = now >= last_command_at_ + kPause ? pauses_ + 1 : 0;
  if (pauses_ == kPausesMax) {
    pauses_ = 0;
    backoff_end_ = now + kBackoff;
  }
  is_lingering_ = commands_ >= kFullCommands && linger_.count() > 0 && now >= backoff_end_;
  close_at_ = now;
  if (commands_ >= kBusyCommands) close_at_ += is_lingering_ ? linger_ : busy_interval_;
  commands_ = 0;
}

bool FramePacer::MayClose(std::size_t frame_bytes, TimePoint now) const {
  return now >= Deadline() || CommandsToWaitFor() == 0 || BytesToWaitFor(frame_bytes) == 0;
}

FramePacer::TimePoint FramePacer::Deadline() const {
  return is_lingering_ ? std::min(close_at_, last_command_at_ + kPause) : close_at_;
}

std::size_t FramePacer::CommandsToWaitFor() const {
  return is_lingering_ ? kFullCommands : kFullCommands - std::min(commands_, kFullCommands);
}

std::size_t FramePacer::BytesToWaitFor(std::size_t frame_bytes) {
  return kFullBytes - std::min(frame_bytes, kFullBytes);
}

}  // namespace sluice::engine
