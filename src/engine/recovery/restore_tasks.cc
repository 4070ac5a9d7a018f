// SPDX-License-Identifier: Apache-2.0
#include "engine/recovery/restore_tasks.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "core/tasks/flows/task_key.h"
#include "engine/ledger/scan_family.h"
#include "engine/records/id_blocks.h"
#include "engine/records/task_records.h"
#include "store/keys.h"

namespace sluice::engine {
namespace {

using store::Family;

/// The key that the tasks of an earlier release share: the destination of the oldest one.
StatusOr<std::string> KeyOfOldestTask(const store::Store& store, const core::Queue& queue,
                                      const core::QueueCounters& counters) {
  const store::KeyRange range =
      store::BodyRange(queue.incarnation, std::max(counters.body_floor, queue.purged_through + 1));
  StatusOr<core::TaskBody> oldest = core::TaskBody{};
  const auto decode = [&oldest](std::string_view, std::string_view value) {
    oldest = DecodeBody(0, value);
    return false;
  };
  SLUICE_RETURN_IF_ERROR(store.Scan({range.from, range.to, 1, 0}, decode).status());
  SLUICE_RETURN_IF_ERROR(oldest.status());
  return core::DestinationKey(oldest->request, queue.config.targets);
}

Status RestoreQueue(const store::Store& store, std::string_view record, Time now,
                    core::TaskMachine* machine) {
  SLUICE_ASSIGN_OR_RETURN(const core::Queue queue, DecodeQueue(record));
  SLUICE_ASSIGN_OR_RETURN(
      const core::QueueCounters counters,
      ReadOrDefault(store, store::CountersKey(queue.incarnation), &DecodeCounters));
  SLUICE_ASSIGN_OR_RETURN(core::FlowRecord first_flow,
                          ReadOrDefault(store, store::FlowKey(queue.incarnation, ""), &DecodeFlow));
  if (first_flow.key.empty() && counters.task_count > 0 && counters.flow_count == 0) {
    SLUICE_ASSIGN_OR_RETURN(first_flow.key, KeyOfOldestTask(store, queue, counters));
  }
  machine->RestoreQueue(queue, counters, first_flow, now);
  return absl::OkStatus();
}

}  // namespace

Status RestoreTasks(const store::Store& store, const Checkpoint& checkpoint, Time now,
                    core::TaskMachine* machine) {
  machine->RestoreCounters(checkpoint.next_incarnation, checkpoint.next_sequence);
  machine->RestoreGeneratedIdKey(checkpoint.generated_id_key);
  SLUICE_RETURN_IF_ERROR(
      ReadIdBlocks(store, [&](core::Incarnation owner, const core::IdBlock& block) {
        if (owner == kTaskIdOwner) machine->AddIdBlock(block);
      }));
  machine->RestoreTombstoneFloor(checkpoint.tombstone_floor);
  SLUICE_RETURN_IF_ERROR(
      ScanFamily(store, Family::kQueue, [&](std::string_view, std::string_view value) {
        return RestoreQueue(store, value, now, machine);
      }));
  SLUICE_RETURN_IF_ERROR(ScanFamily(
      store, Family::kReservation, [&](std::string_view key, std::string_view value) -> Status {
        SLUICE_ASSIGN_OR_RETURN(const std::string_view name, store::DecodeReservationKey(key));
        SLUICE_ASSIGN_OR_RETURN(const QueueName queue, QueueName::Parse(name));
        SLUICE_ASSIGN_OR_RETURN(const Time until, DecodeReservation(value));
        machine->RestoreQueueReservation(queue, until);
        return absl::OkStatus();
      }));
  SLUICE_RETURN_IF_ERROR(ScanFamily(
      store, Family::kDeadHead, [&](std::string_view key, std::string_view value) -> Status {
        SLUICE_ASSIGN_OR_RETURN(const store::DecodedTaskKey letter, store::DecodeDeadHeadKey(key));
        SLUICE_ASSIGN_OR_RETURN(const core::DeadLetterHead head, DecodeDeadLetterHead(value));
        machine->RestoreDeadLetter(letter.incarnation, letter.sequence, head);
        return absl::OkStatus();
      }));
  return ScanFamily(
      store, Family::kOperation, [&](std::string_view, std::string_view value) -> Status {
        SLUICE_ASSIGN_OR_RETURN(const core::Operation operation, DecodeOperation(value));
        machine->RestoreOperation(operation);
        return absl::OkStatus();
      });
}

}  // namespace sluice::engine
