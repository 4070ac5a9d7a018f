// SPDX-License-Identifier: Apache-2.0
#pragma once

// The SinkPort of at-least-once delivery, which creates each task as soon as its record is written.

#include <memory>

#include "sink_runner/run/record_task.h"
#include "sink_runner/run/sink_environment.h"
#include "sink_runner/run/sink_port.h"

namespace sluice::sink_runner {

/// See MakeTaskSink.
StatusOr<std::unique_ptr<SinkPort>> OpenEagerSink(const RunnerOptions& options, RunState* state,
                                                  TaskBuilder builder,
                                                  const SinkEnvironment& environment,
                                                  sink::MetricRegistry* metrics,
                                                  const env::Warnings::Receiver& warn);

}  // namespace sluice::sink_runner
