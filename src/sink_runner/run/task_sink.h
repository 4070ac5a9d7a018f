// SPDX-License-Identifier: Apache-2.0
#pragma once

// Opens the SinkPort of a run, and implements that of exactly-once delivery with the staged writer
// and the committer of lib/sink. eager_sink.h has the other one.
//
// Threading: see SinkPort. Ownership: the port owns everything that it opens.
// Failure: errors contain the position of a record and the violated rule, not the content of the
// record.

#include <memory>

#include "sink_runner/options/options.h"
#include "sink_runner/run/sink_environment.h"
#include "sink_runner/run/sink_port.h"
#include "sluice/sink/metrics.h"
#include "sluice/status.h"

namespace sluice::sink_runner {

/// Returns the rules for the run's state. Errors: INVALID_ARGUMENT for invalid options.
StatusOr<RunRules> RulesOf(const RunnerOptions& options);

/// Opens the clients and, with exactly-once delivery, checks how long the queue keeps task names.
/// `warn` receives warnings, on any thread. Errors: INVALID_ARGUMENT for invalid options; those of
/// the credentials and of the check.
StatusOr<std::unique_ptr<SinkPort>> MakeTaskSink(const RunnerOptions& options, RunState* state,
                                                 const SinkEnvironment& environment,
                                                 sink::MetricRegistry* metrics,
                                                 const env::Warnings::Receiver& warn);

}  // namespace sluice::sink_runner
