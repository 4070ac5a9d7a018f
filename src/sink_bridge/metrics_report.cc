// SPDX-License-Identifier: Apache-2.0
#include "sink_bridge/metrics_report.h"

#include <algorithm>
#include <chrono>

namespace sluice::sink_bridge {
namespace {

constexpr std::chrono::seconds kInterval{1};

}  // namespace

void MetricsReport::Send() {
  next_ = clock_->Now() + kInterval;
  output_->Metrics(metrics_->SampleAll());
}

void MetricsReport::SendIfDue() {
  if (clock_->Now() >= next_) Send();
}

bool ReportingMailbox::RunOneUntil(std::optional<env::MonotonicTime> until) {
  if (until == env::MonotonicTime::min()) return mailbox_->RunOneUntil(until);  // a poll
  while (true) {
    if (clock_->Now() >= report_->next()) {
      report_->Send();
      output_->Flush();  // the session does so only after it has handled a request
    }
    const env::MonotonicTime next = until ? std::min(*until, report_->next()) : report_->next();
    if (mailbox_->RunOneUntil(next)) return true;
    if (next == until) return false;
  }
}

}  // namespace sluice::sink_bridge
