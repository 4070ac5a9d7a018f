// SPDX-License-Identifier: Apache-2.0
#pragma once

// Handles the requests of a host after the first one: a session is a writer, a committer or a
// dead-letter queue.
//
// Threading: one thread.
// Failure: an error ends the session; the caller reports it to the host.

#include <memory>
#include <utility>

#include "sink_bridge/frame.h"
#include "sink_bridge/frame_output.h"
#include "sink_bridge/services.h"
#include "sluice/status.h"

namespace sluice::sink_bridge {

class Session {
 public:
  virtual ~Session() = default;
  /// Handles a request and adds its responses to the output.
  [[nodiscard]] virtual Status Handle(const Frame& frame) = 0;
  /// Waits for the next callback of the mailbox or the next retry, and handles what is due.
  [[nodiscard]] virtual Status Wait() {
    services_.mailbox->RunOneUntil(std::nullopt);
    return {};
  }
  void ReportMetrics() { services_.report.Send(); }

 protected:
  /// `output` must outlive the session.
  Session(std::shared_ptr<sink::Mailbox> mailbox, FrameOutput* output)
      : services_(std::move(mailbox), output), output_(output) {}

  [[nodiscard]] Services& services() { return services_; }
  [[nodiscard]] FrameOutput& output() { return *output_; }

 private:
  Services services_;
  FrameOutput* const output_;
};

}  // namespace sluice::sink_bridge
