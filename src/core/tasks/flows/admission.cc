// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/flows/admission.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/tasks/attempts/retry.h"
#include "core/tasks/flows/host_line.h"
#include "core/tasks/flows/task_key.h"
#include "core/tasks/keys/key_request.h"

namespace sluice::core {
namespace {

/// How soon a flow tries again that waits for tasks without a key, or for a hand-over.
constexpr Duration kAdmissionRetry = absl::Milliseconds(200);
// Joining a line takes no token, but it takes time in which the other classes cannot send. A class
// therefore pays for a batch of joins as for one attempt. The batch is as large as it would be if
// joins had this rate, so that a slow queue sorts a backlog as quickly as a fast one.
constexpr double kJoinsPerSecond = 100'000;
constexpr double kJoinsPerAttemptMin = 16;

/// Null if the key is the destination, whose health is then that of the flow.
std::shared_ptr<Destination> DestinationOf(MachineState& state, const QueueRuntime& queue,
                                           const Flow& flow, const TaskBody& task) {
  if (!queue.uses_flow_control() || CustomKey(task.request).empty()) return nullptr;
  std::shared_ptr<Destination> destination = state.destinations.Find(
      queue.incarnation(),
      CurrentDestination(task.request, flow.settings(), queue.queue.config.targets));
  destination->ExpireThrottle(queue.turns.backoff_generation, state.now);
  return destination;
}

/// Gives a flow that is in a line a turn of its own, at the back of a class.
void StepOutOfLine(MachineState& state, QueueRuntime& queue, Flow& flow) {
  if (flow.line == nullptr) return;
  LeaveLine(state, queue, flow);
  QueueTurns::Set(flow, queue.NewTurn(state.now), queue.turns.ready_queue(PriorityClass::kUntried));
}

void Defer(MachineState& state, QueueRuntime& queue, Flow& flow) {
  StepOutOfLine(state, queue, flow);
  queue.turns.Defer(flow, state.now + kAdmissionRetry, queue.queue.config.rate, state.now);
}

void ChargeForJoin(QueueRuntime& queue, const Flow& flow) {
  const PriorityClass priority = *queue.turns.ClassOf(flow);
  std::uint32_t& joins = queue.turns.classes[static_cast<std::size_t>(priority)].joins;
  const double rate = queue.queue.config.rate.max_dispatches_per_second;
  if (++joins < std::max(kJoinsPerAttemptMin, kJoinsPerSecond / rate)) return;
  joins = 0;
  queue.turns.Charge(flow);
}

/// Moves a flow that was refused a probe, or its line, to a class that is skipped for that reason.
void WaitForProbe(QueueTurns& turns, Flow& flow, const Capacities& capacities, Time now) {
  const PriorityClass skipped = capacities.AllowProbe()        ? PriorityClass::kCrowded
                                : flow.attempts.IsFailing(now) ? PriorityClass::kFailing
                                                               : PriorityClass::kUntried;
  if (flow.line != nullptr)
    return QueueTurns::Set(*flow.line, *flow.line->turn, turns.ready_lines(skipped));
  QueueTurns::Set(flow, *flow.turn, turns.ready_queue(skipped));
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
  if (queue.flows.MayOvertakeOwnKey(flow, task.progress.schedule_time, now)) {
    Defer(state, queue, flow);
    flow.is_behind = true;
    return std::nullopt;
  }
  Admission admission = ForceAdmission(state, queue, flow, *task.body);
  const std::shared_ptr<Destination>& host = admission.destination;
  if (state.is_winding_down && !MaySendInHandOver(queue, flow, host.get(), task, now)) {
    if (queue.takes_turns()) Defer(state, queue, flow);
    queue.waits_for_next_owner = !queue.takes_turns();
    return std::nullopt;
  }
  if (flow.line != nullptr && flow.line->host != host) {  // the key's next task has changed
    StepOutOfLine(state, queue, flow);
    return std::nullopt;
  }
  const Capacities capacities = CapacitiesOf(state, queue);
  const std::optional<ReserveClass> reserve_class =
      capacities.ReserveClassOf(flow.attempts, now, host ? &host->probes : nullptr);
  if (!reserve_class && !admission.is_probe_of_key) {
    StepOutOfLine(state, queue, flow);
    QueueTurns::Set(flow, *flow.turn, queue.turns.ready_queue(PriorityClass::kHeld));
    return std::nullopt;
  }
  const bool is_judged_by_host = host && !flow.attempts.HasRecentSuccess(now);
  if (is_judged_by_host && flow.line == nullptr &&
      (HasRoomForLine(queue, *host) || !reserve_class ||
       host->NextSendTime(queue.queue.config.rate.max_dispatches_per_second) > now)) {
    ChargeForJoin(queue, flow);
    JoinLine(state, queue, flow, host, task.progress.schedule_time);
    return std::nullopt;
  }
  if (!reserve_class) {
    WaitForProbe(queue.turns, flow, capacities, now);
    return std::nullopt;
  }
  if (is_judged_by_host) host->sent_at = now;
  admission.reserve_class = *reserve_class;
  return admission;
}

void JoinLineEarly(MachineState& state, QueueRuntime& queue, Flow& flow, const TaskBody& task) {
  if (task.schedule_time > state.now || queue.flows.TaskCount(flow) > 1 ||
      flow.attempts.HasRecentSuccess(state.now)) {
    return;
  }
  const std::shared_ptr<Destination> host = DestinationOf(state, queue, flow, task);
  // If the key's own limits do not allow an attempt, UpdateFlow takes it out again.
  if (host && HasRoomForLine(queue, *host)) JoinLine(state, queue, flow, host, task.schedule_time);
}

}  // namespace sluice::core
