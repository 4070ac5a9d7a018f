// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sends the metrics of a session to the host: at barriers, before an error, and once a second, also
// while a writer or committer waits for the service.
//
// Threading: the thread of the session. Ownership: the arguments outlive the report.

#include <memory>
#include <utility>

#include "sink_bridge/frame_output.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/sink/mailbox.h"
#include "sluice/sink/metrics.h"

namespace sluice::sink_bridge {

class MetricsReport {
 public:
  MetricsReport(sink::MetricRegistry* metrics, const env::MonotonicClock* clock,
                FrameOutput* output)
      : metrics_(metrics), clock_(clock), output_(output) {}

  void Send();
  void SendIfDue();
  [[nodiscard]] env::MonotonicTime next() const { return next_; }

 private:
  sink::MetricRegistry* const metrics_;
  const env::MonotonicClock* const clock_;
  FrameOutput* const output_;
  env::MonotonicTime next_;
};

/// A mailbox whose waits are interrupted by the reports that are due.
class ReportingMailbox final : public sink::Mailbox {
 public:
  ReportingMailbox(std::shared_ptr<sink::Mailbox> mailbox, const env::MonotonicClock* clock,
                   MetricsReport* report, FrameOutput* output)
      : mailbox_(std::move(mailbox)), clock_(clock), report_(report), output_(output) {}

  void Post(Mail mail) override { mailbox_->Post(std::move(mail)); }
  bool RunOneUntil(std::optional<env::MonotonicTime> until) override;

 private:
  const std::shared_ptr<sink::Mailbox> mailbox_;
  const env::MonotonicClock* const clock_;
  MetricsReport* const report_;
  FrameOutput* const output_;
};

}  // namespace sluice::sink_bridge
