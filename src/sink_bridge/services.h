// SPDX-License-Identifier: Apache-2.0
#pragma once

// The HostServices that this process provides to the writer or committer of a session.
//
// Threading: see HostServices.

#include <chrono>
#include <memory>
#include <string_view>
#include <utility>

#include "sink/src/observed_creator.h"
#include "sink_bridge/metrics_report.h"
#include "sink_bridge/sink_options.h"
#include "sluice/env/system.h"
#include "sluice/sink/client.h"
#include "sluice/sink/host.h"

namespace sluice::sink_bridge {

struct Services {
  /// `output` outlives the services.
  Services(std::shared_ptr<sink::Mailbox> session_mailbox, FrameOutput* output)
      : mailbox(std::move(session_mailbox)), report(&metrics, &steady_clock, output) {
    host.mailbox = std::make_shared<ReportingMailbox>(mailbox, &steady_clock, &report, output);
    host.metrics = &metrics;
  }
  Services(const Services&) = delete;
  Services& operator=(const Services&) = delete;

  sink::MetricRegistry metrics;
  env::SteadyClock steady_clock;
  const std::shared_ptr<sink::Mailbox> mailbox;  // for waits between requests, which report nothing
  MetricsReport report;
  sink::HostServices host;

  /// The client of the sink. It uses these services.
  [[nodiscard]] sink::SinkClient MakeClient(const SinkOptions& options) {
    sink::SinkClient client = sink::MakeClient(options.settings);
    if (options.counts_calls) {
      client.make_creator = sink::ObserveCreates(std::move(client.make_creator), CallCounter());
    }
    return client;
  }

  /// Counts each attempt of a create, and its latency.
  [[nodiscard]] sink::CreateObserver CallCounter() {
    sink::Counter* const calls = &metrics.GetCounter("rpcMethod.CreateTask.operations");
    sink::Counter* const millis = &metrics.GetCounter("rpcMethod.CreateTask.operationTimeMillis");
    return [this, calls, millis](std::string_view /*name*/,
                                 sink::CreateDone done) -> sink::CreateDone {
      return [this, calls, millis, begin = steady_clock.Now(),
              done = std::move(done)](sink::CreateOutcome outcome) mutable {
        calls->Add();
        millis->Add((steady_clock.Now() - begin) / std::chrono::milliseconds(1));
        done(std::move(outcome));
      };
    };
  }
};

}  // namespace sluice::sink_bridge
