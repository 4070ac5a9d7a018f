// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/flows/admission.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "core/tasks/attempts/retry.h"
#include "core/tasks/flows/task_key.h"
#include "core/tasks/keys/key_request.h"

namespace sluice::core {
namespace {

/// How soon a flow tries again that waits for the slots of others, or for tasks without a key.
constexpr Duration kAdmissionRetry = absl::Milliseconds(200);
constexpr std::size_t kWaitingFlowsMax = 1024;  // of a destination
/// While a destination is throttled, one release in this many is that of a key that has failed.
constexpr std::uint32_t kReleasesPerFailedKey = 4;

/// Null if the key is the destination, whose health is then that of the flow.
std::shared_ptr<Destination> DestinationOf(MachineState& state, const QueueRuntime& queue,
                                           const Flow& flow, const TaskBody& task) {
  if (!queue.uses_flow_control() || CustomKey(task.request).empty()) return nullptr;
  std::shared_ptr<Destination> destination = state.destinations.Find(
      queue.incarnation(),
      CurrentDestination(task.request, flow.settings(), queue.queue.config.targets));
  const std::uint64_t generation = queue.turns.backoff_generation;
  if (std::exchange(destination->backoff_generation, generation) != generation)
    destination->throttle = {};
  destination->throttle.Expire(state.now);
  return destination;
}

Flow& FirstOf(const TurnQueue& turn_queue) { return *turn_queue.begin()->second; }
Flow& LastOf(const TurnQueue& turn_queue) { return *turn_queue.rbegin()->second; }

/// Requires: a flow is waiting. If a throttled host has a healthy key, it is most likely the one
/// that came last among those with the fewest failures.
Flow& NextToRelease(Destination& destination) {
  const bool is_turn_of_failed = ++destination.releases % kReleasesPerFailedKey == 0;
  if (destination.untried.empty() || (is_turn_of_failed && !destination.failed.empty())) {
    const TurnQueue& failed = destination.failed;
    const TurnPlace last_with_fewest_failures = TurnPlace::Front(
        failed.begin()->first.failures(), std::numeric_limits<std::uint64_t>::max());
    return *std::prev(failed.upper_bound(last_with_fewest_failures))->second;
  }
  return destination.throttle.is_active() ? LastOf(destination.untried)
                                          : FirstOf(destination.untried);
}

void WaitFor(const std::shared_ptr<Destination>& destination, QueueRuntime& queue, Flow& flow,
             Time now) {
  QueueTurns& turns = queue.turns;
  const bool is_throttled = destination->throttle.is_active();
  const bool is_full = destination->waiting() >= kWaitingFlowsMax;
  if (is_full && !is_throttled && !destination->probes.IsStalled(now) &&
      flow.turn_queue == &turns.ready_queue(PriorityClass::kUntried)) {
    // The keys of a backlog that may be moving keep their order, and stay on disk.
    turns.untried_paused_until = now + kAdmissionRetry;
    return;
  }
  // The flow keeps this place when it is released, and so goes first in its ready queue.
  turns.Set(flow, TurnPlace::Front(flow.attempts.failures_in_row(), flow.turn->ticket()),
            flow.attempts.has_failed() ? destination->failed : destination->untried);
  flow.admission_wait = is_throttled ? AdmissionWait::kThrottled : AdmissionWait::kNoSlot;
  if (is_full) {
    Flow& least_urgent = !destination->failed.empty() ? LastOf(destination->failed)
                         : is_throttled               ? FirstOf(destination->untried)
                                                      : flow;
    destination->has_deferred = true;
    turns.Defer(least_urgent, now + kDeferral, queue.queue.config.rate, now);
  }
  if (turns.releases.contains(destination->release)) return;
  WakeDestination(queue, destination,
                  destination->throttle.next_send() > now ? now : now + kAdmissionRetry);
}

/// A key is exempt from the throttle of its host while its own attempts show that the host works.
bool IsJudgedByDestination(const Responsiveness& key, Time now) {
  return !key.HasRecentSuccess(now) || (key.keeps_failing() && !key.has_few_failures());
}

/// A key without a record of its own is judged by its destination.
bool MaySendInHandOver(const QueueRuntime& queue, const Flow& flow, const Destination* destination,
                       const Task& task, Time now) {
  const Responsiveness& own = flow.attempts;
  const bool is_new = own.open() == 0 && !own.last_success() && !own.has_failed();
  if (!(is_new && destination != nullptr ? destination->probes : own).IsQuick(now)) return false;
  TaskProgress after = task.progress;
  after.first_dispatch_time = after.first_dispatch_time.value_or(now);
  if (after.dispatch_count < std::numeric_limits<std::int32_t>::max()) ++after.dispatch_count;
  return !IsExhausted(RetryConfigOf(*task.body, queue.queue.config), after, now);
}

}  // namespace

Capacities CapacitiesOf(const MachineState& state, const QueueRuntime& queue) {
  return {.server = state.attempts.capacity(),
          .queue = queue.uses_flow_control() ? &queue.capacity : nullptr,
          .is_idle = queue.attempts.open() == 0};
}

bool HasCapacity(const MachineState& state, const QueueRuntime& queue) {
  const Capacity& server = state.attempts.capacity();
  // The hanging keys of a queue must not use up the share of its healthy ones.
  const std::int64_t share = Capacity::kShare * (queue.uses_flow_control() ? Capacity::kShare : 1);
  if (!server.has_room() || !server.IsWithinShare(queue.attempts.load(), share)) return false;
  if (queue.takes_turns()) return true;
  return !queue.waits_for_next_owner && CapacitiesOf(state, queue)
                                            .ReserveClassOf(queue.flows.first().attempts, state.now)
                                            .has_value();
}

Admission ForceAdmission(MachineState& state, const QueueRuntime& queue, const Flow& flow,
                         const TaskBody& task) {
  return {.destination = DestinationOf(state, queue, flow, task),
          .is_probe_of_key = IsProbing(flow.attempts, state.now)};
}

std::optional<Admission> Admit(MachineState& state, QueueRuntime& queue, Flow& flow,
                               const Task& task) {
  const Time now = state.now;
  QueueTurns& turns = queue.turns;
  if (queue.flows.MayOvertakeOwnKey(flow, task.progress.schedule_time, now)) {
    turns.Defer(flow, now + kAdmissionRetry, queue.queue.config.rate, now);
    flow.admission_wait = AdmissionWait::kBehind;
    return std::nullopt;
  }
  Admission admission = ForceAdmission(state, queue, flow, *task.body);
  const std::shared_ptr<Destination>& destination = admission.destination;
  if (state.is_winding_down && !MaySendInHandOver(queue, flow, destination.get(), task, now)) {
    if (queue.takes_turns()) turns.Defer(flow, now + kAdmissionRetry, queue.queue.config.rate, now);
    queue.waits_for_next_owner = !queue.takes_turns();
    return std::nullopt;
  }
  const Capacities capacities = CapacitiesOf(state, queue);
  const std::optional<ReserveClass> reserve_class =
      capacities.ReserveClassOf(flow.attempts, now, destination ? &destination->probes : nullptr);
  if (!reserve_class && (!admission.is_probe_of_key || !capacities.AllowProbe())) {
    const PriorityClass probes =
        flow.attempts.IsFailing(now) ? PriorityClass::kFailing : PriorityClass::kUntried;
    turns.Set(flow, flow.turn,
              turns.ready_queue(admission.is_probe_of_key ? probes : PriorityClass::kHeld));
    return std::nullopt;
  }
  const bool was_released = std::exchange(flow.is_released, false);
  if (destination && (IsJudgedByDestination(flow.attempts, now) || !reserve_class)) {
    if (!reserve_class || destination->throttle.next_send() > now ||
        (destination->waiting() > 0 && !was_released)) {
      WaitFor(destination, queue, flow, now);
      if (reserve_class && !was_released) WakeDestination(queue, destination, now);
      return std::nullopt;
    }
    destination->throttle.Sent(now);
    WakeDestination(queue, destination, now);
  }
  admission.reserve_class = *reserve_class;
  return admission;
}

void WakeDestination(QueueRuntime& queue, const std::shared_ptr<Destination>& destination,
                     Time earliest) {
  if (destination->waiting() == 0) return;
  QueueTurns& turns = queue.turns;
  turns.releases.erase(destination->release);
  destination->release = {std::max(earliest, destination->throttle.next_send()),
                          ++turns.last_release};
  turns.releases.emplace(destination->release, destination);
}

void ReleaseWaitingFlows(QueueRuntime& queue, Time now) {
  QueueTurns& turns = queue.turns;
  while (turns.NextRelease() <= now) {
    const std::shared_ptr<Destination> destination = turns.releases.begin()->second;
    turns.releases.erase(turns.releases.begin());
    if (destination->waiting() == 0) continue;
    Flow& flow = NextToRelease(*destination);
    const PriorityClass priority = destination->probes.IsResponding(now) ? PriorityClass::kBacklog
                                   : flow.attempts.IsFailing(now)        ? PriorityClass::kFailing
                                                                         : PriorityClass::kUntried;
    turns.Set(flow, flow.turn, turns.ready_queue(priority));
    flow.is_released = true;
    // The next one follows sooner if this one sends.
    WakeDestination(queue, destination, now + kAdmissionRetry);
  }
}

}  // namespace sluice::core
