// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the requests of the host on a thread of its own, so that the host's exit is noticed
// while a writer or committer waits for the network.
//
// Threading: `Take` belongs to one thread. Each frame that arrives posts an empty callback to the
// mailbox, which wakes that thread.
// Failure: the process exits at the end of its input. An invalid frame is reported by `Take`, and
// what follows it is read and ignored.

#include <deque>
#include <memory>
#include <optional>

#include "sink_bridge/frame.h"
#include "sluice/env/mutex.h"
#include "sluice/sink/mailbox.h"
#include "sluice/status.h"

namespace sluice::sink_bridge {

inline constexpr std::size_t kFramesAheadMax = 16;

class FrameInput {
 public:
  /// Starts to read `fd`. The thread runs until the process exits, so this object must live as
  /// long.
  FrameInput(int fd, std::shared_ptr<sink::Mailbox> mailbox);
  FrameInput(const FrameInput&) = delete;
  FrameInput& operator=(const FrameInput&) = delete;

  /// The next frame, or nothing if none has arrived.
  [[nodiscard]] std::optional<StatusOr<Frame>> Take();

 private:
  void Run();
  StatusOr<Frame> Read() const;
  void Put(StatusOr<Frame> frame);

  const int fd_;
  const std::shared_ptr<sink::Mailbox> mailbox_;
  env::Mutex mutex_;
  env::CondVar taken_;
  std::deque<StatusOr<Frame>> frames_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::sink_bridge
