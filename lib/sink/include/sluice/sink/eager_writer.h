// SPDX-License-Identifier: Apache-2.0
#pragma once

// The at-least-once writer. It creates each task when its record is written. It has no state in
// checkpoints: after a flush every task is either created or has finally failed.
//
// Threading: see sink_writer.h. Ownership: the writer owns its parts; what `host` points to must
// outlive it.

#include <functional>
#include <memory>

#include "sluice/sink/failed_task_handler.h"
#include "sluice/sink/host.h"
#include "sluice/sink/options.h"
#include "sluice/sink/record_mapper.h"
#include "sluice/sink/sink_writer.h"
#include "sluice/sink/task_creator.h"
#include "sluice/status.h"

namespace sluice::sink {

/// Optional ways for a host to take part in the handling of results. Called on the task thread.
struct ResultHooks {
  /// Selects failures besides INVALID_ARGUMENT that go to the handler instead of failing the job.
  std::function<bool(const Failure&)> is_refusal = nullptr;
  /// For a host that confirms each record separately. Receives the final result of each create,
  /// which is empty if the task exists, with the task at the address where the mapper built it.
  /// The host then deals with failures: they neither reach the handler nor fail the job.
  std::function<void(const google::cloud::tasks::v2::Task*, const CreateOutcome&)> on_result =
      nullptr;
};

/// The components of an at-least-once writer. CloudTasksSink::OpenWriter assembles them.
struct EagerWriterParts {
  std::unique_ptr<RecordMapper> mapper;
  std::unique_ptr<FailedTaskHandler> handler;
  TaskCreatorFactory make_creator;
  WriterOptions options;
  HostServices host;
  ResultHooks hooks = {};
};

/// Opens the mapper, the handler and the client, in this order. When a step fails, the opened
/// handler is closed and the error returned.
[[nodiscard]] StatusOr<std::unique_ptr<SinkWriter>> OpenEagerWriter(EagerWriterParts parts);

}  // namespace sluice::sink
