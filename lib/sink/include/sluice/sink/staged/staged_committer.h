// SPDX-License-Identifier: Apache-2.0
#pragma once

// The committer for exactly-once delivery, which most programs open with
// CloudTasksSink::OpenCommitter. It creates the tasks of completed checkpoints under the names that
// the writer gave them, so that the queue rejects duplicates. Each task comes in an envelope, which
// holds the serialized task and a deadline (see envelope.h). After the deadline, the queue may have
// forgotten the name. The committer therefore starts no attempt at or after that deadline, unless
// the ExpiredEnvelopePolicy is kCreateAnyway.
//
// Backoffs and RPC deadlines use the monotonic clock. The deadlines of envelopes use the wall
// clock, which is comparable between machines.
//
// Threading: only one `Commit` may run at a time, and the committer must not share its mailbox (its
// queue of callbacks) with a writer. Any thread may call `Close`. A running commit then fails and
// closes the TaskCreator.
// Ownership: the committer owns its TaskCreator.
// Failure: error messages contain the queue, the status code and counts. They never contain a
// payload. They also omit the service's error message, which could quote the task, unless that
// message says that a Sluice server lacks a signing secret.

#include <memory>

#include "sluice/sink/host.h"
#include "sluice/sink/staged/committer_config.h"
#include "sluice/sink/staged/retention.h"
#include "sluice/sink/task_creator.h"
#include "sluice/status.h"

namespace sluice::sink {

/// Makes a committer from a TaskCreator that is already open. Does not check how long the queue
/// keeps task names.
std::unique_ptr<SinkCommitter> MakeStagedCommitter(StagedCommitterConfig config,
                                                   std::unique_ptr<TaskCreator> creator,
                                                   const HostServices& host);

/// Checks that the queue keeps task names long enough to reject duplicates (see retention.h), then
/// opens the client and makes the committer. The check is skipped if the options turn it off, or if
/// `make_reader` is null, as it is for an emulator. If a step fails, everything opened so far is
/// closed.
StatusOr<std::unique_ptr<SinkCommitter>> OpenStagedCommitter(
    StagedCommitterConfig config, const RetentionReaderFactory& make_reader,
    const TaskCreatorFactory& make_creator, const HostServices& host);

}  // namespace sluice::sink
