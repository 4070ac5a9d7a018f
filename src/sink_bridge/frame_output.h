// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes responses to the host. They are collected until `Flush`, so that many small ones need one
// system call.
//
// Threading: one thread.
// Failure: the process exits when the host stops reading.

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sink_bridge/frame.h"
#include "sluice/sink/envelope.h"
#include "sluice/sink/failed_task.h"
#include "sluice/status.h"

namespace sluice::sink_bridge {

class FrameOutput {
 public:
  explicit FrameOutput(int fd) : fd_(fd) {}

  void Opened();
  void Written() { Add(Kind::kWritten, ""); }
  void Flushed() { Add(Kind::kFlushed, ""); }
  void Closed() { Add(Kind::kClosed, ""); }
  /// Splits the envelopes into frames. Errors: those of EncodeEnvelope.
  [[nodiscard]] Status Staged(const std::vector<sink::Envelope>& envelopes);
  void Committed(const std::vector<bool>& existed);
  void FailedTask(const sink::FailedTask& failed);
  void Metrics(const std::vector<std::pair<std::string, std::int64_t>>& metrics);
  void Error(const Status& status);

  void Flush();

 private:
  void Add(Kind kind, std::string_view payload);

  const int fd_;
  std::string unsent_;
};

}  // namespace sluice::sink_bridge
