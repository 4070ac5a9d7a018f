// SPDX-License-Identifier: Apache-2.0
#include "engine/recovery/task_repair.h"

#include <algorithm>
#include <limits>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "engine/ledger/scan_family.h"
#include "engine/records/task_records.h"
#include "engine/recovery/flow_repair.h"
#include "engine/recovery/repair_changes.h"
#include "store/keys.h"

namespace sluice::engine {
namespace {

using store::Family;

class TaskRepair {
 public:
  explicit TaskRepair(store::Store& store) : store_(store), changes_(store) {}

  Status Run(std::vector<std::string>* warnings) {
    SLUICE_RETURN_IF_ERROR(ScanFamily(
        store_, Family::kQueue, [this](std::string_view, std::string_view value) -> Status {
          SLUICE_ASSIGN_OR_RETURN(const core::Queue queue, DecodeQueue(value));
          queues_[queue.incarnation].queue = queue;
          return absl::OkStatus();
        }));
    // The ranges of any incarnation name the families whose records belong to a queue.
    for (const store::KeyRange& range : store::IncarnationRanges(0)) {
      SLUICE_RETURN_IF_ERROR(RemoveOrphans(static_cast<Family>(range.from.front())));
    }
    SLUICE_RETURN_IF_ERROR(changes_.Apply());
    for (const Family family : {Family::kSchedule, Family::kFlowSchedule}) {
      SLUICE_RETURN_IF_ERROR(ScanFamily(
          store_, family,
          [this](std::string_view key, std::string_view) { return CheckSchedule(key); }));
      SLUICE_RETURN_IF_ERROR(changes_.Apply());
      SLUICE_RETURN_IF_ERROR(ScanFamily(
          store_, family, [this](std::string_view key, std::string_view) { return Count(key); }));
    }
    for (const auto& [incarnation, found] : queues_) {
      SLUICE_RETURN_IF_ERROR(RepairFlows(store_, found.queue));
      SLUICE_RETURN_IF_ERROR(Recount(incarnation, found));
    }
    SLUICE_RETURN_IF_ERROR(changes_.Apply());
    AddRepairWarning(orphaned_families_,
                     "record families of queues whose creation was lost were removed", warnings);
    AddRepairWarning(schedule_entries_,
                     "schedule entries that matched no task were removed or corrected", warnings);
    AddRepairWarning(recounted_, "queues had their tasks counted again", warnings);
    return absl::OkStatus();
  }

 private:
  struct Found {
    core::Queue queue;
    std::uint64_t tasks = 0;
    // Of all tasks, purged ones included.
    core::Sequence first_sequence = std::numeric_limits<core::Sequence>::max();
    Time first_time = absl::InfiniteFuture();
  };

  /// Removes the records of `family` whose queue does not exist.
  Status RemoveOrphans(Family family) {
    store::KeyRange range = store::FamilyRange(family);
    while (true) {
      std::optional<core::Incarnation> incarnation;
      Status status;
      SLUICE_RETURN_IF_ERROR(store_
                                 .Scan({range.from, range.to, 1, 0},
                                       [&](std::string_view key, std::string_view) {
                                         const auto owner = store::IncarnationOf(key);
                                         status = owner.status();
                                         if (owner.ok()) incarnation = *owner;
                                         return false;
                                       })
                                 .status());
      SLUICE_RETURN_IF_ERROR(status);
      if (!incarnation) return absl::OkStatus();
      store::KeyRange own = store::IncarnationRange(family, *incarnation);
      if (!queues_.contains(*incarnation)) {
        ++orphaned_families_;
        SLUICE_RETURN_IF_ERROR(changes_.DeleteRange(own));
      }
      range.from = std::move(own.to);
    }
  }

  /// Removes an entry without a task. An entry for another time than its task's, left by a lost
  /// frame that moved the task, is replaced.
  Status CheckSchedule(std::string_view key) {
    SLUICE_ASSIGN_OR_RETURN(const store::DecodedScheduleKey entry, store::DecodeScheduleKey(key));
    SLUICE_ASSIGN_OR_RETURN(const std::string expected,
                            ExpectedEntry(entry.incarnation, entry.sequence));
    if (expected == key) return absl::OkStatus();
    ++schedule_entries_;
    SLUICE_RETURN_IF_ERROR(changes_.Delete(key));
    if (expected.empty()) return absl::OkStatus();
    return changes_.Put(expected, "");
  }

  Status Count(std::string_view key) {
    SLUICE_ASSIGN_OR_RETURN(const store::DecodedScheduleKey entry, store::DecodeScheduleKey(key));
    Found& found = queues_.at(entry.incarnation);
    found.first_sequence = std::min(found.first_sequence, entry.sequence);
    if (entry.sequence <= found.queue.purged_through) return absl::OkStatus();
    ++found.tasks;
    if (!entry.flow.empty()) return absl::OkStatus();
    found.first_time = std::min(found.first_time, FromMicros(entry.schedule_us));
    return absl::OkStatus();
  }

  /// The key of a task's schedule entry. Empty if the task does not exist.
  StatusOr<std::string> ExpectedEntry(core::Incarnation queue, core::Sequence sequence) const {
    std::string value;
    SLUICE_ASSIGN_OR_RETURN(store::Lookup lookup, store_.Get(store::BodyKey(queue, sequence),
                                                             store::ReadMode::kBlocking, &value));
    if (lookup != store::Lookup::kFound) return std::string();
    SLUICE_ASSIGN_OR_RETURN(const core::TaskBody body, DecodeBody(sequence, value));
    SLUICE_ASSIGN_OR_RETURN(lookup, store_.Get(store::ProgressKey(queue, sequence),
                                               store::ReadMode::kBlocking, &value));
    if (lookup != store::Lookup::kFound) return ScheduleKeyOf(queue, body, body.schedule_time);
    SLUICE_ASSIGN_OR_RETURN(const core::TaskProgress progress, DecodeProgress(value));
    return ScheduleKeyOf(queue, body, progress.schedule_time);
  }

  Status Recount(core::Incarnation incarnation, const Found& found) {
    const std::string key = store::CountersKey(incarnation);
    SLUICE_ASSIGN_OR_RETURN(const core::QueueCounters before,
                            ReadOrDefault(store_, key, &DecodeCounters));
    core::QueueCounters after = before;
    after.task_count = found.tasks;
    after.body_floor = std::min(before.body_floor, found.first_sequence);
    after.schedule_floor = std::min(before.schedule_floor, found.first_time);
    if (after == before) return absl::OkStatus();
    ++recounted_;
    return changes_.Put(key, EncodeCounters(after));
  }

  store::Store& store_;
  RepairChanges changes_;
  std::map<core::Incarnation, Found> queues_;
  std::uint64_t orphaned_families_ = 0;  // counted for each queue
  std::uint64_t schedule_entries_ = 0;
  std::uint64_t recounted_ = 0;
};

}  // namespace

Status RepairTasks(store::Store& store, std::vector<std::string>* warnings) {
  return TaskRepair(store).Run(warnings);
}

}  // namespace sluice::engine
