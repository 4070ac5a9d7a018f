// SPDX-License-Identifier: Apache-2.0
#pragma once

// The stored records of queues, tasks and operations, byte for byte as docs/format/records.md
// describes them.
//
// Threading: any thread may call these pure functions.
// Failure: decoders return DATA_LOSS for bytes that no encoder wrote and FAILED_PRECONDITION for a
// version that this build does not know.

#include <string>
#include <string_view>

#include "core/tasks/flows/flow_record.h"
#include "core/tasks/model.h"
#include "core/tasks/operation.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::engine {

[[nodiscard]] std::string EncodeQueue(const core::Queue& queue);
[[nodiscard]] StatusOr<core::Queue> DecodeQueue(std::string_view value);

[[nodiscard]] std::string EncodeBody(const core::TaskBody& body);
/// The record does not contain `sequence`, so the caller passes it from the store key.
[[nodiscard]] StatusOr<core::TaskBody> DecodeBody(core::Sequence sequence, std::string_view value);

[[nodiscard]] std::string EncodeProgress(const core::TaskProgress& progress);
[[nodiscard]] StatusOr<core::TaskProgress> DecodeProgress(std::string_view value);

[[nodiscard]] std::string EncodeNameEntry(const core::NameEntry& entry);
[[nodiscard]] StatusOr<core::NameEntry> DecodeNameEntry(std::string_view value);

/// The value of a tombstone in the index by expiry. An empty value decodes as zero.
[[nodiscard]] std::string EncodeTombstoneOwner(core::Sequence owner);
[[nodiscard]] StatusOr<core::Sequence> DecodeTombstoneOwner(std::string_view value);

[[nodiscard]] std::string EncodeCounters(const core::QueueCounters& counters);
[[nodiscard]] StatusOr<core::QueueCounters> DecodeCounters(std::string_view value);

[[nodiscard]] std::string EncodeFlow(const core::FlowRecord& flow);
[[nodiscard]] StatusOr<core::FlowRecord> DecodeFlow(std::string_view value);

/// These two functions return the store keys of a task's schedule entry and of a turn. A turn is
/// the time at which the queue next looks at the tasks of one key.
[[nodiscard]] std::string ScheduleKeyOf(core::Incarnation queue, const core::TaskBody& body,
                                        Time schedule_time);
[[nodiscard]] std::string TurnKeyOf(core::Incarnation queue, const core::ScheduleKey& turn);

/// The record does not contain the task's sequence, which is in the store key.
[[nodiscard]] std::string EncodeDeadLetter(const core::DeadLetter& letter);
[[nodiscard]] StatusOr<core::DeadLetter> DecodeDeadLetter(core::Sequence sequence,
                                                          std::string_view value);
[[nodiscard]] std::string EncodeDeadLetterHead(const core::DeadLetterHead& head);
[[nodiscard]] StatusOr<core::DeadLetterHead> DecodeDeadLetterHead(std::string_view value);

[[nodiscard]] std::string EncodeReservation(Time until);
[[nodiscard]] StatusOr<Time> DecodeReservation(std::string_view value);

[[nodiscard]] std::string EncodeOperation(const core::Operation& operation);
[[nodiscard]] StatusOr<core::Operation> DecodeOperation(std::string_view value);

}  // namespace sluice::engine
