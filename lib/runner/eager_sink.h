// SPDX-License-Identifier: Apache-2.0
#pragma once

// The SinkPort of at-least-once delivery, which creates each task as soon as its record is written.

#include <memory>

#include "runner/record_task.h"
#include "runner/sink_environment.h"
#include "runner/sink_port.h"

namespace sluice::runner {

/// See MakeTaskSink.
StatusOr<std::unique_ptr<SinkPort>> OpenEagerSink(const RunnerOptions& options, TaskBuilder builder,
                                                  const SinkEnvironment& environment,
                                                  sink::MetricRegistry* metrics,
                                                  const env::Warnings::Receiver& warn);

}  // namespace sluice::runner
