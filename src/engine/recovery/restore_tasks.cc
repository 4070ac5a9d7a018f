// SPDX-License-Identifier: Apache-2.0
#include "engine/recovery/restore_tasks.h"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/tasks/flows/task_key.h"
#include "core/tasks/lifecycle/dead_letters.h"
#include "engine/ledger/scan_family.h"
#include "engine/records/id_blocks.h"
#include "engine/records/key_records.h"
#include "engine/records/task_records.h"
#include "store/keys.h"

namespace sluice::engine {
namespace {

using store::Family;
using TargetsByQueue = std::map<core::Incarnation, core::QueueTargets>;

/// A head of version 1 has no key, so a start reads the letter. These limits keep the start short;
/// the letters of a queue that are beyond them share the empty key.
constexpr std::uint64_t kLettersReadMax = 50'000;
constexpr std::uint64_t kLetterBytesReadMax = 64u << 20;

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

/// Whether the key of a first flow is a Sluice-Key. No release has given such a key to a flow with
/// tasks of other keys.
StatusOr<bool> HasExplicitKey(const store::Store& store, core::Incarnation queue,
                              const core::QueueCounters& counters, const core::FlowRecord& flow) {
  StatusOr<store::DecodedScheduleKey> next = store::DecodedScheduleKey{};
  const std::string from = store::ScheduleKey(queue, ToMicros(counters.schedule_floor), 0);
  const std::string to = store::FlowScheduleRange(queue, "").to;
  const auto decode = [&next](std::string_view key, std::string_view) {
    next = store::DecodeScheduleKey(key);
    return false;
  };
  SLUICE_RETURN_IF_ERROR(store.Scan({from, to, 1, 0}, decode).status());
  SLUICE_RETURN_IF_ERROR(next.status());
  SLUICE_ASSIGN_OR_RETURN(
      const core::TaskBody task,
      ReadOrDefault<core::TaskBody>(store, store::BodyKey(queue, next->sequence),
                                    [](std::string_view value) { return DecodeBody(0, value); }));
  return core::CustomKey(task.request) == flow.key;
}

/// Restores the few records that stay in memory, however many the queue has.
Status RestoreKeys(const store::Store& store, core::Incarnation queue, const std::string& first_key,
                   core::TaskMachine* machine) {
  std::vector<std::string> keys = {first_key};
  const store::KeyRange failing = store::IncarnationRange(Family::kFailingKey, queue);
  const auto add = [&](std::string_view key, std::string_view) {
    keys.emplace_back(key.substr(failing.from.size()));
    return true;
  };
  SLUICE_RETURN_IF_ERROR(
      store.Scan({failing.from, failing.to, core::kFailingKeysShown}, add).status());
  for (const std::string& key : keys) {
    SLUICE_ASSIGN_OR_RETURN(
        const core::KeyRecord record,
        ReadOrDefault(store, store::QueueKeyKey(Family::kKeyRecord, queue, key), &DecodeKeyRecord));
    if (!record.key.empty()) machine->RestoreKey(queue, record);
  }
  return absl::OkStatus();
}

Status RestoreQueue(const store::Store& store, std::string_view record, Time now,
                    core::TaskMachine* machine, TargetsByQueue* targets) {
  SLUICE_ASSIGN_OR_RETURN(const core::Queue queue, DecodeQueue(record));
  targets->emplace(queue.incarnation, queue.config.targets);
  SLUICE_ASSIGN_OR_RETURN(
      const core::QueueCounters counters,
      ReadOrDefault(store, store::CountersKey(queue.incarnation), &DecodeCounters));
  SLUICE_ASSIGN_OR_RETURN(core::FlowRecord first_flow,
                          ReadOrDefault(store, store::FlowKey(queue.incarnation, ""), &DecodeFlow));
  if (first_flow.key.empty() && counters.task_count > 0 && counters.flow_count == 0 &&
      counters.key_record_count == 0) {
    SLUICE_ASSIGN_OR_RETURN(first_flow.key, KeyOfOldestTask(store, queue, counters));
    first_flow.is_attributed = false;
  } else if (!first_flow.is_attributed && counters.task_count > counters.flow_task_count) {
    SLUICE_ASSIGN_OR_RETURN(first_flow.is_attributed,
                            HasExplicitKey(store, queue.incarnation, counters, first_flow));
  }
  machine->RestoreQueue(queue, counters, first_flow, now);
  if (counters.key_record_count == 0) return absl::OkStatus();
  return RestoreKeys(store, queue.incarnation, first_flow.key, machine);
}

/// Computes the head again from its letter. Leaves it as it is if that is missing.
Status CompleteHead(const store::Store& store, const store::DecodedTaskKey& at,
                    const core::QueueTargets& targets, core::DeadLetterHead* head) {
  std::string value;
  SLUICE_ASSIGN_OR_RETURN(const store::Lookup lookup,
                          store.Get(store::DeadLetterKey(at.incarnation, at.sequence),
                                    store::ReadMode::kBlocking, &value));
  if (lookup != store::Lookup::kFound) return absl::OkStatus();
  SLUICE_ASSIGN_OR_RETURN(const core::DeadLetter letter, DecodeDeadLetter(at.sequence, value));
  *head = core::HeadOf(letter, targets);
  head->copy = core::CopyState::kUnknown;
  return absl::OkStatus();
}

Status RestoreDeadLetters(const store::Store& store, TargetsByQueue& targets,
                          core::TaskMachine* machine) {
  std::uint64_t letters_read = 0;
  std::uint64_t bytes_read = 0;
  return ScanFamily(
      store, Family::kDeadHead, [&](std::string_view key, std::string_view value) -> Status {
        SLUICE_ASSIGN_OR_RETURN(const store::DecodedTaskKey at, store::DecodeDeadHeadKey(key));
        SLUICE_ASSIGN_OR_RETURN(core::DeadLetterHead head, DecodeDeadLetterHead(value));
        if (head.key.empty() && letters_read < kLettersReadMax &&
            bytes_read < kLetterBytesReadMax) {
          ++letters_read;
          bytes_read += head.bytes;
          SLUICE_RETURN_IF_ERROR(CompleteHead(store, at, targets[at.incarnation], &head));
        }
        machine->RestoreDeadLetter(at.incarnation, at.sequence, head);
        return absl::OkStatus();
      });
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
  TargetsByQueue targets;
  SLUICE_RETURN_IF_ERROR(
      ScanFamily(store, Family::kQueue, [&](std::string_view, std::string_view value) {
        return RestoreQueue(store, value, now, machine, &targets);
      }));
  SLUICE_RETURN_IF_ERROR(ScanFamily(
      store, Family::kReservation, [&](std::string_view key, std::string_view value) -> Status {
        SLUICE_ASSIGN_OR_RETURN(const std::string_view name, store::DecodeReservationKey(key));
        SLUICE_ASSIGN_OR_RETURN(const QueueName queue, QueueName::Parse(name));
        SLUICE_ASSIGN_OR_RETURN(const Time until, DecodeReservation(value));
        machine->RestoreQueueReservation(queue, until);
        return absl::OkStatus();
      }));
  SLUICE_RETURN_IF_ERROR(RestoreDeadLetters(store, targets, machine));
  return ScanFamily(
      store, Family::kOperation, [&](std::string_view, std::string_view value) -> Status {
        SLUICE_ASSIGN_OR_RETURN(const core::Operation operation, DecodeOperation(value));
        machine->RestoreOperation(operation);
        return absl::OkStatus();
      });
}

}  // namespace sluice::engine
