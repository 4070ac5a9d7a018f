// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/flows/flow_status.h"

#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "core/tasks/flows/admission.h"
#include "core/tasks/flows/flow_limits.h"
#include "core/tasks/flows/flow_turns.h"
#include "core/tasks/flows/stored_flow.h"

namespace sluice::core {
namespace {

bool WaitsForThrottledHost(const Flow& flow) {
  return flow.line != nullptr && flow.line->host->throttle.is_slow();
}

/// Whether the flow's last probe went to a host for whose throttle other keys are waiting.
bool HasProbedThrottledHost(const Flow& flow) {
  const std::shared_ptr<const Destination> host = flow.last_host.lock();
  return host && host->line_number != 0 && host->throttle.is_slow();
}

double RateOfHost(const QueueRuntime& queue, const HostLine& line) {
  return line.host->ThrottledRate(queue.queue.config.rate.max_dispatches_per_second);
}

double CurrentRate(const QueueRuntime& queue, const Flow& flow, Time now) {
  const Throttle& throttle = queue.throttles_keys() ? flow.throttle : queue.throttle;
  if (throttle.paused_until() > now || flow.settings().is_paused) return 0;
  const double limit = LimitsOf(queue, flow).rate;
  if (WaitsForThrottledHost(flow))
    return std::min(throttle.RateFor(limit), RateOfHost(queue, *flow.line));
  if (queue.throttles_keys()) return throttle.RateFor(limit);
  return std::min(limit, throttle.RateFor(queue.queue.config.rate.max_dispatches_per_second));
}

bool IsHeld(const MachineState& state, const QueueRuntime& queue, const Flow& flow) {
  const std::optional<PriorityClass> priority = queue.turns.ClassOf(flow);
  return priority && !IsClassOpen(CapacitiesOf(state, queue), *priority);
}

std::int32_t AttemptsOfEndedTasks(const QueueRuntime& queue, const Flow& flow) {
  if (queue.attempts_of_ended_tasks() == 0) return 0;  // usually spares the loop
  std::int32_t count = flow.attempts.open();
  for (const ScheduleKey& entry : flow.in_flight_entries)
    count -= queue.in_flight_tasks.at(entry.sequence).open_attempts;
  return count;
}

bool IsBlocked(const QueueRuntime& queue, const Flow& flow) {
  return flow.block && queue.flows.TaskCount(flow) > 1;
}

/// Whether tasks wait behind an ordered one that is failing, or is not due.
bool WaitsForOldest(const QueueRuntime& queue, const Flow& flow, Time now) {
  return IsBlocked(queue, flow) || (flow.NextTaskTime() > now && flow.earliest_waiting <= now);
}

/// A lower bound of the schedule times in the flows that are neither in memory nor in a line.
Time NextStoredTaskTime(const QueueRuntime& queue, Time now) {
  const TurnWindow& turns = queue.turns.stored;
  const Time next = !turns.empty()  ? turns.front().time
                    : turns.bound() ? now
                                    : absl::InfiniteFuture();
  // The turns in the line of an earlier process do not say since when they have been due.
  if (LineNumberOf(next) != 0 && queue.counters.flow_task_count > 0)
    return queue.expiry.create_time_min == absl::InfinitePast() ? now
                                                                : queue.expiry.create_time_min;
  if (queue.counters.delayed_flow_count > 0) return std::min(next, now);
  const bool are_all_paused = !turns.empty() && TurnPlace::FromStored(turns.front()).is_paused();
  // Keys without tasks have turns too.
  return are_all_paused || queue.counters.flow_task_count == 0 ? absl::InfiniteFuture() : next;
}

/// The keys with dead letters that belong on the page but are missing, because nothing else is
/// stored about them, as after an expiry. Returns at most one more than a page holds.
std::set<std::string> UnlistedKeys(const MachineState& state, const QueueRuntime& queue,
                                   const KeySelection& selection, const KeyPage& page) {
  const DeadLetterIndex::Letters* const letters = state.dead_letters.Find(queue.incarnation());
  if (letters == nullptr || !selection.has_idle || selection.only_failing) return {};
  std::set<std::string> keys;
  if (selection.key.empty()) {
    for (const auto& [hash, key] : letters->key_names) {
      if (key <= selection.after || (!page.next_after.empty() && key > page.next_after)) continue;
      keys.insert(key);
      if (keys.size() > selection.count_max + 1) keys.erase(--keys.end());
    }
  } else if (state.dead_letters.CountOfKey(queue.incarnation(), selection.key) > 0) {
    keys.insert(selection.key);
  }
  for (const KeyStatus& listed : page.keys) keys.erase(listed.key);
  return keys;
}

KeyPage EmptyKeyPage(const QueueRuntime& queue) {
  return {.uses_flow_control = queue.uses_flow_control(),
          .failing_count = queue.counters.failing_key_count,
          .unattributed_tasks = queue.flows.UnattributedTasks()};
}

}  // namespace

void AddFlowWaits(const MachineState& state, const QueueRuntime& queue, const Flow& flow, Time now,
                  std::vector<Wait>* waits) {
  if (!queue.takes_turns() || flow.settings().is_paused) return;
  if (const Time permitted = NextPermittedTime(queue, flow, now); permitted > now) {
    waits->push_back(
        {flow.throttle.IsActive(now) ? Wait::Reason::kKeyThrottled : Wait::Reason::kKeyRate,
         permitted});
  } else if (WaitsForThrottledHost(flow)) {
    waits->push_back({Wait::Reason::kKeyThrottled, std::nullopt});
  } else if (flow.is_behind) {
    waits->push_back({Wait::Reason::kBehind, std::nullopt});
  }
  if (IsAtConcurrencyLimit(queue, flow)) {
    waits->push_back(
        {flow.record.is_ordered ? Wait::Reason::kKeyOrder : Wait::Reason::kKeyConcurrency,
         std::nullopt, AttemptsOfEndedTasks(queue, flow)});
  } else if (IsHeld(state, queue, flow)) {
    waits->push_back(
        {Wait::Reason::kKeyUnresponsive, std::nullopt, queue.attempts_of_ended_tasks()});
  }
}

KeyStatus StatusOfFlow(const MachineState& state, const QueueRuntime& queue, const Flow& flow,
                       Time now) {
  KeyStatus status{
      .key = flow.record.key,
      .task_count = queue.flows.TaskCount(flow),
      .in_flight = flow.attempts.open(),
      .in_flight_age = flow.attempts.MeanAge(now),
      .limits = LimitsOf(queue, flow),
      .effective_rate = CurrentRate(queue, flow, now),
      .is_ordered = flow.record.is_ordered,
      .dead_letter_count = state.dead_letters.CountOfKey(queue.incarnation(), flow.record.key),
      .settings = flow.settings()};
  if (flow.key_record) status.health = flow.key_record->health;
  status.health.last_success = std::max(status.health.last_success, flow.attempts.last_success());
  if (IsBlocked(queue, flow)) status.block = *flow.block;
  const bool has_waiting_task = queue.flows.WaitingTasks(flow) > 0;
  const Time task_time = flow.NextTaskTime();
  const Throttle& throttle = queue.throttles_keys() ? flow.throttle : queue.throttle;
  std::vector<Wait> waits;
  if (has_waiting_task && queue.queue.state != QueueState::kRunning) {
    const bool is_paused = queue.queue.state == QueueState::kPaused;
    waits.push_back(
        {is_paused ? Wait::Reason::kQueuePaused : Wait::Reason::kQueueDisabled, std::nullopt});
  } else if (flow.settings().is_paused) {
    waits.push_back({Wait::Reason::kKeyPaused, std::nullopt});
  } else if (throttle.paused_until() > now) {
    waits.push_back({Wait::Reason::kKeyThrottled, throttle.paused_until()});
  } else if (has_waiting_task && task_time > now) {
    const bool is_blocking = WaitsForOldest(queue, flow, now);
    waits.push_back({is_blocking ? Wait::Reason::kKeyOrder : Wait::Reason::kScheduled, task_time});
  } else if (has_waiting_task) {
    AddFlowWaits(state, queue, flow, now, &waits);
    const bool is_queue_full =
        queue.attempts.open() >= queue.queue.config.rate.max_concurrent_dispatches;
    waits.push_back(is_queue_full ? Wait{Wait::Reason::kConcurrency, std::nullopt,
                                         queue.attempts_of_ended_tasks()}
                                  : Wait{Wait::Reason::kTurn, std::nullopt});
  }
  if (!waits.empty()) status.wait = waits.front();
  return status;
}

KeyStatus StatusOfUnknownKey(const MachineState& state, const QueueRuntime& queue,
                             const std::string& key) {
  return StatusOfFlow(state, queue, FlowFromRecord(state, queue, {.key = key}), state.now);
}

KeyPage DescribeKeys(const MachineState& state, const QueueRuntime& queue,
                     const KeySelection& selection, std::vector<StoredKey> records,
                     bool is_complete, Time now) {
  KeyPage page = EmptyKeyPage(queue);
  if (!is_complete) page.next_after = records.back().key();
  queue.flows.ForEachListed(state, selection, std::move(records), is_complete, now,
                            [&](const Flow& flow) {
                              // The flow of a key with dead letters outlives its tasks.
                              KeyStatus key = StatusOfFlow(state, queue, flow, now);
                              if (selection.has_idle || key.task_count > 0 || key.in_flight > 0 ||
                                  IdleTime(queue, flow, now) > now)
                                page.keys.push_back(std::move(key));
                            });
  for (const std::string& key : UnlistedKeys(state, queue, selection, page))
    page.keys.push_back(StatusOfUnknownKey(state, queue, key));
  if (selection.only_failing)
    std::erase_if(page.keys, [](const KeyStatus& key) {
      return !key.health.is_failing || key.settings.is_paused;
    });
  std::ranges::sort(page.keys, std::less<>(), &KeyStatus::key);
  if (page.keys.size() > selection.count_max) {
    page.keys.resize(selection.count_max);
    page.next_after = page.keys.back().key;
  }
  return page;
}

KeyPage DescribeRecentKeys(const MachineState& state, const QueueRuntime& queue,
                           std::vector<RecentKey> keys, Time now) {
  KeyPage page = EmptyKeyPage(queue);
  for (RecentKey& recent : keys) {
    std::vector<StoredKey> records;
    if (recent.stored) records.push_back(*std::move(recent.stored));
    KeyPage known = DescribeKeys(state, queue, {.key = recent.key}, std::move(records),
                                 /*is_complete=*/true, now);
    if (known.keys.empty() && !recent.last_success) continue;
    KeyStatus& key =
        page.keys.emplace_back(known.keys.empty() ? StatusOfUnknownKey(state, queue, recent.key)
                                                  : std::move(known.keys.front()));
    key.health.last_success = std::max(key.health.last_success, recent.last_success);
  }
  return page;
}

void AddFlowStats(const MachineState& state, const QueueRuntime& queue, Time now,
                  QueueStats* stats) {
  KeyStats& keys = stats->keys;
  keys.count = queue.flows.ListedCount(now);
  Time next_task = NextStoredTaskTime(queue, now);
  // The flows on disk are unknown, but a turn that is due shows that its key is not held back.
  const TurnWindow& stored = queue.turns.stored;
  bool has_unthrottled_key = next_task <= now && (queue.turns.lines.empty() ||
                                                  (!stored.empty() && stored.front().time <= now));
  double throttled_rate = 0;
  for (const auto& [number, line] : queue.turns.lines) {
    const bool is_throttled = line.host->throttle.is_slow();
    if (is_throttled) throttled_rate += RateOfHost(queue, line);
    if (!line.may_have_stored()) continue;
    next_task = std::min({next_task, line.due_since, now});
    has_unthrottled_key = has_unthrottled_key || !is_throttled;
  }
  std::vector<const Flow*> limited;
  const auto add = [&](const Flow& flow) {
    const bool is_throttled = flow.throttle.IsActive(now) || WaitsForThrottledHost(flow);
    // A healthy key seldom has a task that waits, so its success has to speak for it.
    if (!is_throttled && (flow.attempts.last_success() || flow.attempts.open() > 0) &&
        !HasProbedThrottledHost(flow)) {
      has_unthrottled_key = true;
    }
    if (queue.flows.WaitingTasks(flow) == 0) return;
    if (flow.settings().is_paused) return limited.push_back(&flow);
    const Time task_time = flow.NextTaskTime();
    // An ordered flow and a window that is being loaded know only a lower bound.
    const bool is_exact = !flow.record.is_ordered && !flow.window.empty();
    next_task = std::min(next_task, is_exact ? task_time : std::max(task_time, now));
    if (flow.earliest_waiting <= now)
      keys.ordered_due_since =
          std::min(keys.ordered_due_since.value_or(now), flow.earliest_waiting);
    const bool waits_for_oldest = WaitsForOldest(queue, flow, now);
    if (waits_for_oldest) limited.push_back(&flow);
    // A Retry-After also postpones the task that received it.
    if (task_time > now && flow.throttle.paused_until() <= now) return;
    const bool is_held = IsHeld(state, queue, flow);
    if (is_held) ++keys.held;
    const bool lacks_slot = is_held || IsAtConcurrencyLimit(queue, flow);
    const Responsiveness& receiver = flow.line != nullptr ? flow.line->host->probes : flow.attempts;
    if (lacks_slot && receiver.IsStalled(now)) ++keys.stalled;
    if (is_throttled) {
      ++keys.throttled;
      if (!WaitsForThrottledHost(flow)) throttled_rate += CurrentRate(queue, flow, now);
    } else {
      has_unthrottled_key = true;
    }
    const bool must_wait = lacks_slot || flow.is_behind || WaitsForThrottledHost(flow) ||
                           NextPermittedTime(queue, flow, now) > now;
    if (must_wait && !waits_for_oldest) limited.push_back(&flow);
  };
  queue.flows.ForEach(add);

  if (next_task != absl::InfiniteFuture()) stats->next_schedule_time = next_task;
  keys.are_all_throttled = keys.throttled > 0 && !has_unthrottled_key;
  if (keys.are_all_throttled)
    stats->effective_rate = std::min(stats->effective_rate, throttled_rate);
  keys.limited = limited.size();
  const auto end =
      limited.begin() + static_cast<std::ptrdiff_t>(std::min(limited.size(), kLimitedKeysShown));
  std::ranges::partial_sort(limited, end, std::greater<>(), [&](const Flow* flow) {
    return std::pair(flow->block || flow->throttle.IsActive(now) || flow->attempts.IsStalled(now),
                     queue.flows.TaskCount(*flow));
  });
  for (auto flow = limited.begin(); flow != end; ++flow) {
    keys.most_limited.push_back(StatusOfFlow(state, queue, **flow, now));
  }
}

void AddTroubledKeys(const QueueRuntime& queue, Time now, KeyStats* keys) {
  std::vector<std::pair<KeyTrouble, std::string_view>> all;
  queue.flows.ForEachTroubled(
      now, [&all](KeyTrouble trouble, std::string_view key) { all.emplace_back(trouble, key); });
  keys->troubled = all.size();
  const auto end =
      all.begin() + static_cast<std::ptrdiff_t>(std::min(all.size(), kFailingKeysShown));
  std::ranges::partial_sort(all, end);
  for (auto at = all.begin(); at != end; ++at)
    keys->some_troubled.emplace_back(at->first, at->second);
}

}  // namespace sluice::core
