// SPDX-License-Identifier: Apache-2.0
#include "core/messages/push.h"

#include <algorithm>
#include <utility>

#include "core/messages/machine.h"

namespace sluice::core {
namespace {

// The lease ends later than the request times out, so that the outcome of the request ends it.
constexpr Duration kPushLeaseMargin = absl::Seconds(5);

void RememberPushFailure(MessageState& s, SubscriptionState& sub, PushFailure failure) {
  ++sub.pushes_failed_in_row;
  const PushOutcome& outcome = failure.outcome;
  const std::size_t response_bytes =
      outcome.response == nullptr ? 0 : sizeof(KeptResponse) + outcome.response->bytes();
  s.push_failures.Add(sub.resource.incarnation, failure, outcome.message.size() + response_bytes);
  failure.outcome.response = nullptr;
  sub.push_failure = std::move(failure);
}

}  // namespace

// A request has one message. Each has its own key owner, so that only one request of a key is open.
void SendPushes(MessageState& s, SubscriptionState& sub) {
  if (!s.is_pushing) return;
  const Duration timeout = absl::Seconds(sub.resource.config.ack_deadline_seconds);
  const Receiver endpoint;
  while (sub.pushes.open() < sub.window.Allowed(s.now)) {
    // The end of one of its own requests makes the subscription due again.
    if (IsReserveReached(s.pushes.size(), s.limits.pushes_max) && !sub.pushes.may_use_reserve())
      return;
    if (s.pushes.size() >= s.limits.pushes_max) {
      const Incarnation id = sub.resource.incarnation;
      if (std::ranges::find(s.waiting_to_push, id) == s.waiting_to_push.end())
        s.waiting_to_push.push_back(id);
      return;
    }
    sub.filling = &endpoint;
    sub.filled_bytes = 0;
    sub.fill_bytes_max = s.limits.pull_bytes_max;
    const std::vector<Delivery> deliveries =
        sub.machine->Pull(1, timeout + kPushLeaseMargin, s.next_receiver++, s.now);
    sub.filling = nullptr;
    if (deliveries.empty()) return;
    const LeaseToken token = deliveries.front().token;
    const PushId id = s.next_push++;
    sub.pushes.Started(s.now);
    s.pushes[id] = {sub.resource.incarnation, token, s.now, sub.pushes.open()};
    s.effects.pushes.push_back(
        {id, sub.resource.name, *sub.resource.config.push,
         DeliveredMessage{*sub.Batch(token.sequence), token,
                          sub.resource.config.dead_letters ? deliveries.front().attempt : 0,
                          sub.topic.ids.IdOf(token.sequence)},
         timeout});
  }
}

void MessageMachine::HoldPushes() { state_->is_pushing = false; }

void MessageMachine::StartPushes(Time now) {
  MessageState& s = *state_;
  s.Observe(now);
  s.is_pushing = true;
  for (const auto& [name, sub] : s.subscriptions) {
    if (sub->resource.config.push) MarkDue(s, *sub);
  }
}

void MessageMachine::PushFinished(PushId id, const PushOutcome& outcome, Time now) {
  MessageState& s = *state_;
  s.Observe(now);
  const auto found = s.pushes.find(id);
  if (found == s.pushes.end()) return;
  const OpenPush push = found->second;
  s.pushes.erase(found);
  // The subscription that has waited longest goes first; busy ones would otherwise starve it.
  if (!s.waiting_to_push.empty()) {
    const auto next = s.subscriptions_by_incarnation.find(s.waiting_to_push.front());
    s.waiting_to_push.pop_front();
    if (next != s.subscriptions_by_incarnation.end()) MarkDue(s, *next->second);
  }
  // All others only when there is room for many, not after each request.
  if (!s.waiting_to_push.empty() &&
      s.pushes.size() <= s.limits.pushes_max - s.limits.pushes_max / 10) {
    for (const Incarnation waiting : std::exchange(s.waiting_to_push, {})) {
      const auto other = s.subscriptions_by_incarnation.find(waiting);
      if (other != s.subscriptions_by_incarnation.end()) MarkDue(s, *other->second);
    }
  }
  const auto sub = s.subscriptions_by_incarnation.find(push.subscription);
  if (sub == s.subscriptions_by_incarnation.end()) return;
  SubscriptionState& state = *sub->second;
  state.pushes.Ended(push.start_time,
                     outcome.is_acknowledged() || outcome.kind == PushOutcome::Kind::kRefused,
                     s.now);
  // Applies also when the subscription no longer pushes: the endpoint has the message.
  if (outcome.is_acknowledged()) {
    state.machine->Acknowledge({&push.token, 1}, s.now);
    state.window.OnSuccess({.latency = outcome.latency,
                            .timeout = absl::Seconds(state.resource.config.ack_deadline_seconds),
                            .open_at_start = push.open_at_start,
                            .open_at_end = state.pushes.open() + 1});
    state.pushes_failed_in_row = 0;
    RecordUse(s, state);
  } else {
    state.machine->ModifyDeadline(push.token, absl::ZeroDuration(), s.now);
    state.window.OnFailure(s.now, !state.resource.config.retry);
    RememberPushFailure(s, state, {s.now, outcome, state.topic.ids.IdOf(push.token.sequence)});
    if (const auto& target = state.resource.config.push) {
      s.effects.failed_pushes.push_back({state.resource.name, target->endpoint, outcome});
    }
  }
  MarkDue(s, state);
}

}  // namespace sluice::core
