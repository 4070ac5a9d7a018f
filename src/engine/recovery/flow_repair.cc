// SPDX-License-Identifier: Apache-2.0
#include "engine/recovery/flow_repair.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "core/tasks/flows/turn_place.h"
#include "engine/ledger/scan_family.h"
#include "engine/records/key_records.h"
#include "engine/records/task_records.h"
#include "engine/recovery/repair_changes.h"
#include "store/keys.h"

namespace sluice::engine {
namespace {

class FlowRepair {
 public:
  FlowRepair(store::Store& store, core::Queue queue)
      : store_(store), changes_(store), queue_(std::move(queue)) {}

  Status Run() {
    const std::string counters_key = store::CountersKey(queue_.incarnation);
    SLUICE_ASSIGN_OR_RETURN(counters_, ReadOrDefault(store_, counters_key, &DecodeCounters));
    counters_.flow_count = counters_.flow_task_count = counters_.delayed_flow_count = 0;
    SLUICE_RETURN_IF_ERROR(changes_.DeleteRange(Range(store::Family::kTurn)));
    SLUICE_RETURN_IF_ERROR(AddMissingFlows());
    SLUICE_RETURN_IF_ERROR(changes_.Apply());
    SLUICE_RETURN_IF_ERROR(
        ScanAll(store_, store::FlowRange(queue_.incarnation, ""),
                [this](std::string_view, std::string_view value) { return Rebuild(value); }));
    SLUICE_RETURN_IF_ERROR(RecountKeys());
    SLUICE_RETURN_IF_ERROR(changes_.Put(counters_key, EncodeCounters(counters_)));
    if (!queue_.takes_turns && (counters_.flow_count > 0 || counters_.last_ticket > 0 ||
                                counters_.configured_key_count > 0)) {
      queue_.takes_turns = true;
      SLUICE_RETURN_IF_ERROR(
          changes_.Put(store::QueueKey(queue_.name.ToString()), EncodeQueue(queue_)));
    }
    return changes_.Apply();
  }

 private:
  [[nodiscard]] store::KeyRange Range(store::Family family) const {
    return store::IncarnationRange(family, queue_.incarnation);
  }

  /// A flow is missing if the end of one of its tasks was lost, but not the end of the last one.
  Status AddMissingFlows() {
    std::string previous;
    return ScanAll(store_, Range(store::Family::kFlowSchedule),
                   [&](std::string_view key, std::string_view) -> Status {
                     SLUICE_ASSIGN_OR_RETURN(const store::DecodedScheduleKey entry,
                                             store::DecodeScheduleKey(key));
                     if (entry.flow == previous) return {};
                     previous = entry.flow;
                     const std::string flow_key = store::FlowKey(queue_.incarnation, entry.flow);
                     SLUICE_ASSIGN_OR_RETURN(const core::FlowRecord stored,
                                             ReadOrDefault(store_, flow_key, &DecodeFlow));
                     if (!stored.key.empty()) return {};
                     return changes_.Put(
                         flow_key,
                         EncodeFlow({.key = previous, .is_ordered = entry.schedule_us == 0}));
                   });
  }

  Status RecountKeys() {
    using enum store::Family;
    counters_.key_record_count = counters_.configured_key_count = counters_.failing_key_count = 0;
    SLUICE_RETURN_IF_ERROR(changes_.DeleteRange(Range(kFailingKey)));
    SLUICE_RETURN_IF_ERROR(changes_.Apply());
    return ScanAll(
        store_, Range(kKeyRecord), [&](std::string_view, std::string_view value) -> Status {
          SLUICE_ASSIGN_OR_RETURN(const core::KeyRecord record, DecodeKeyRecord(value));
          ++counters_.key_record_count;
          if (!record.settings.empty()) ++counters_.configured_key_count;
          if (!record.is_reported()) return {};
          ++counters_.failing_key_count;
          return changes_.Put(store::QueueKeyKey(kFailingKey, queue_.incarnation, record.key), "");
        });
  }

  /// Whether a record agrees with its schedule, which has `task_count` tasks from `head` on.
  [[nodiscard]] bool IsIntact(const core::FlowRecord& flow, std::uint64_t task_count,
                              const core::ScheduleKey& head) const {
    if (flow.turn.sequence == 0) return false;  // AddMissingFlows has added it
    if (flow.purged_through < queue_.purged_through) return task_count == 0;
    return flow.purged_through == queue_.purged_through && flow.task_count == task_count &&
           (flow.is_head_exact ? flow.head == head : flow.head <= head);
  }

  Status Rebuild(std::string_view value) {
    SLUICE_ASSIGN_OR_RETURN(core::FlowRecord flow, DecodeFlow(value));
    std::uint64_t task_count = 0;
    core::ScheduleKey head = flow.head;
    const auto count = [&](std::string_view key, std::string_view) -> Status {
      SLUICE_ASSIGN_OR_RETURN(const store::DecodedScheduleKey entry, store::DecodeScheduleKey(key));
      if (entry.sequence > queue_.purged_through && ++task_count == 1) {
        head = {FromMicros(entry.schedule_us), entry.sequence};
      }
      return {};
    };
    SLUICE_RETURN_IF_ERROR(
        ScanAll(store_, store::FlowScheduleRange(queue_.incarnation, flow.key), count));
    if (!IsIntact(flow, task_count, head)) {
      flow.task_count = task_count;
      flow.head = head;
      flow.is_head_exact = true;
      flow.purged_through = queue_.purged_through;
      flow.is_delayed = false;
      flow.backoff.reset();
      flow.turn = {absl::UnixEpoch(), ++counters_.last_ticket};
    }
    counters_.last_ticket =
        std::max({counters_.last_ticket, flow.turn.sequence, core::LineNumberOf(flow.turn.time)});
    if (flow.is_delayed) ++counters_.delayed_flow_count;
    ++counters_.flow_count;
    counters_.flow_task_count += task_count;
    SLUICE_RETURN_IF_ERROR(changes_.Put(TurnKeyOf(queue_.incarnation, flow.turn), flow.key));
    return changes_.Put(store::FlowKey(queue_.incarnation, flow.key), EncodeFlow(flow));
  }

  store::Store& store_;
  RepairChanges changes_;
  core::Queue queue_;
  core::QueueCounters counters_;
};

}  // namespace

Status RepairFlows(store::Store& store, const core::Queue& queue) {
  return FlowRepair(store, queue).Run();
}

}  // namespace sluice::engine
