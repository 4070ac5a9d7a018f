// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/keys/key_records.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace sluice::core {
namespace {

/// A success that changes nothing else is stored at most this often.
constexpr Duration kStoredSuccessInterval = absl::Seconds(10);
constexpr std::size_t kKeyErrorBytesMax = 300;

void AdjustKeyCounters(const KeyRecord& record, bool is_added, QueueCounters* counters) {
  const auto adjust = [is_added](std::uint64_t& count) {
    if (is_added) {
      ++count;
    } else {
      --count;
    }
  };
  adjust(counters->key_record_count);
  if (!record.settings.empty()) adjust(counters->configured_key_count);
  if (record.is_reported()) adjust(counters->failing_key_count);
}

void SampleIfFailing(QueueRuntime& queue, const KeyRecord& record) {
  queue.failing_keys.erase(record.key);
  if (record.is_reported() && queue.failing_keys.size() < kFailingKeysShown)
    queue.failing_keys.emplace(record.key, record.health);
}

void ReportHealth(MachineState& state, const QueueRuntime& queue, QueueEvent::Type type,
                  const KeyRecord& record) {
  const KeyHealth& health = record.health;
  state.effects.events.push_back({.type = type,
                                  .queue = queue.queue.name,
                                  .topic = queue.options.events_topic,
                                  .key = record.key,
                                  .time = state.now,
                                  .failing_since = *health.failures_since,
                                  .http_status = health.last_error->http_status,
                                  .last = health.last_error->status});
}

/// Returns whether the key has a record, but neither settings nor tasks.
bool HasIdleKeyRecord(const QueueRuntime& queue, const Flow& flow) {
  return flow.key_record && flow.settings().empty() && queue.flows.TaskCount(flow) == 0;
}

}  // namespace

void StoreKey(MachineState& state, QueueRuntime& queue, Flow& flow,
              std::optional<KeyRecord> record) {
  const std::unique_ptr<KeyRecord> before = std::move(flow.key_record);
  const bool was_failing = before && before->is_reported();
  if (before) AdjustKeyCounters(*before, false, &queue.counters);
  if (record) {
    // The first flow may have been stored without `is_attributed`, in an earlier cluster format.
    if (!before) flow.is_changed = true;
    AdjustKeyCounters(*record, true, &queue.counters);
    state.ledger.PutKey(queue.incarnation(), *record, was_failing);
    SampleIfFailing(queue, *record);
    flow.key_record = std::make_unique<KeyRecord>(*std::move(record));
  } else if (before) {
    state.ledger.EraseKey(queue.incarnation(), *before);
    queue.failing_keys.erase(before->key);
    if (before->health.is_failing)
      ReportHealth(state, queue, QueueEvent::Type::kKeyForgotten, *before);
  }
}

void RestoreKey(QueueRuntime& queue, const KeyRecord& record) {
  SampleIfFailing(queue, record);
  Flow& first = queue.flows.first();
  if (first.record.key == record.key) first.key_record = std::make_unique<KeyRecord>(record);
}

void NoteKeySuccess(MachineState& state, QueueRuntime& queue, Flow& flow) {
  if (!flow.key_record) return;
  const KeyHealth& health = flow.key_record->health;
  if (!health.failures_since && health.last_success > state.now - kStoredSuccessInterval) return;
  KeyRecord record = *flow.key_record;
  if (health.is_failing) ReportHealth(state, queue, QueueEvent::Type::kKeyRecovered, record);
  record.health = {.last_success = state.now, .last_error = health.last_error};
  StoreKey(state, queue, flow, std::move(record));
}

void NoteKeyFailure(MachineState& state, QueueRuntime& queue, Flow& flow, Time dispatch_time,
                    KeyError error) {
  if (!queue.allows_flow_control() || !queue.flows.IsAttributed(flow)) return;
  KeyRecord record = flow.key_record ? *flow.key_record : KeyRecord{.key = flow.record.key};
  KeyHealth& health = record.health;
  health.last_success = std::max(health.last_success, flow.attempts.last_success());
  if (!health.failures_since)
    health.failures_since = std::max(dispatch_time, health.last_success.value_or(dispatch_time));
  error.status.message.resize(std::min(error.status.message.size(), kKeyErrorBytesMax));
  health.last_error = std::move(error);
  if (!health.is_failing && *health.failures_since + kKeyFailingAfter <= state.now) {
    health.is_failing = true;
    ReportHealth(state, queue, QueueEvent::Type::kKeyFailing, record);
  }
  StoreKey(state, queue, flow, std::move(record));
}

void EraseKeyRecordIfUnused(MachineState& state, QueueRuntime& queue, Flow& flow) {
  if (HasIdleKeyRecord(queue, flow) && !IsKeptForDeadLetters(state, queue, flow))
    StoreKey(state, queue, flow, std::nullopt);
}

bool IsKeptForDeadLetters(const MachineState& state, const QueueRuntime& queue, const Flow& flow) {
  return HasIdleKeyRecord(queue, flow) &&
         state.dead_letters.CountOfKey(queue.incarnation(), flow.record.key) > 0;
}

}  // namespace sluice::core
