// SPDX-License-Identifier: Apache-2.0
#pragma once

// The writer for exactly-once delivery, which most programs open with CloudTasksSink::OpenWriter.
// It turns each record into an envelope, which holds a task that is built but not yet created (see
// envelope.h). It keeps the envelopes in memory until `PrepareCommit` passes them to the host, the
// program that runs the sink. It never calls the service, and has no state of its own in
// checkpoints.
//
// Threading: call the writer from one thread at a time. Any thread may sample its gauges.
// Failure: after any error, the host must restart from its last checkpoint (see host.h). The error
// for a record never contains a payload, key, name or header value, or the text of an error from
// your code.

#include <memory>

#include "sluice/sink/failed_task_handler.h"
#include "sluice/sink/host.h"
#include "sluice/sink/options.h"
#include "sluice/sink/record_mapper.h"
#include "sluice/sink/sink_writer.h"
#include "sluice/status.h"

namespace sluice::sink {

/// The components of an exactly-once writer. CloudTasksSink::OpenWriter assembles them.
struct StagedWriterParts {
  /// May be null if you call only SinkWriter::WriteTask.
  std::unique_ptr<RecordMapper> mapper;
  /// The handler, which must be FailJob. The writer checks this, but never passes it a record.
  std::unique_ptr<FailedTaskHandler> handler;
  StagedOptions options;
  /// The services of the host. `host.random` must be cryptographically secure, because task names
  /// are generated from it.
  HostServices host;
  /// Whether the tasks go to Google's service. The writer refuses a URL that Sluice always refuses,
  /// but leaves control characters for Google to judge.
  bool is_google = false;
};

/// Opens the mapper and makes the writer.
/// Errors: INVALID_ARGUMENT if the handler is not FailJob, since exactly-once delivery does not
/// allow dropped records; any error from opening the mapper.
[[nodiscard]] StatusOr<std::unique_ptr<SinkWriter>> OpenStagedWriter(StagedWriterParts parts);

}  // namespace sluice::sink
