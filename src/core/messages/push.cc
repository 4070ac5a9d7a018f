// SPDX-License-Identifier: Apache-2.0
#include "core/messages/push.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>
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

/// Returns the reserve class of the subscription's next request. If the request may not start, this
/// returns nothing, and the subscription waits until another request ends.
std::optional<ReserveClass> ReserveClassOrWait(MessageState& s, SubscriptionState& sub) {
  const Capacities capacities{.server = s.push_capacity, .is_idle = sub.pushes.open() == 0};
  const std::optional<ReserveClass> reserve_class =
      s.push_capacity.has_room() ? capacities.ReserveClassOf(sub.pushes, s.now) : std::nullopt;
  if (!reserve_class && !std::exchange(sub.is_waiting_to_push, true))
    s.waiting_to_push.push_back(sub.resource.incarnation);
  return reserve_class;
}

/// Wakes the subscription that has waited longest, which busy ones would otherwise starve. All
/// others follow only when there is room for many, and not after each request.
void WakeWaitingSubscriptions(MessageState& s) {
  const bool wakes_all = s.push_capacity.IsWithinShare(s.push_capacity.used(), 3);
  while (!s.waiting_to_push.empty()) {
    const auto next = s.subscriptions_by_incarnation.find(s.waiting_to_push.front());
    s.waiting_to_push.pop_front();
    if (next == s.subscriptions_by_incarnation.end()) continue;
    next->second->is_waiting_to_push = false;
    MarkDue(s, *next->second);
    if (!wakes_all) return;
  }
}

/// A wrapped request holds a copy of its message in base64.
std::int64_t BodyBytesOf(const StartPush& push) {
  const MessageBatch& batch = push.message.batch;
  const auto bytes =
      static_cast<std::int64_t>(batch.payload->SizeOf(push.message.token.sequence - batch.first));
  return push.target.is_unwrapped ? bytes : bytes * 4 / 3;
}

/// Whether the handler itself has responded, and does not say that it is overloaded.
bool MayBeBadMessage(const PushOutcome& outcome) {
  const std::int32_t status = outcome.http_status;
  return outcome.kind == PushOutcome::Kind::kRefused && status != 429 && status <= 500;
}

RequestEnd RequestEndOfPush(const PushOutcome& outcome) {
  if (outcome.is_acknowledged()) return RequestEnd::kSuccess;
  if (!outcome.counts) return RequestEnd::kNotSent;
  return outcome.kind == PushOutcome::Kind::kRefused ? RequestEnd::kFailure
                                                     : RequestEnd::kNoResponse;
}

/// Describes a failed push for its dead letter. Subscribers of the dead letter topic may not be
/// allowed to read responses or to know the endpoint, so this has no text from either.
std::string CauseOfFailedPush(const PushOutcome& outcome) {
  if (outcome.kind == PushOutcome::Kind::kRefused)
    return fmt::format("HTTP {}", outcome.http_status);
  return outcome.kind == PushOutcome::Kind::kTimedOut ? "the push timed out"
                                                      : "the connection failed";
}

/// Slows down the endpoint if it may be failing, and the message if it may be bad.
void PushFailed(SubscriptionState& sub, const OpenPush& push, const PushOutcome& outcome,
                Time now) {
  if (!outcome.counts) {
    // Every other message would fail in the same way, so the whole subscription pauses.
    sub.window.OnFailure(now, {.pauses = true, .started_at = push.request.start_time});
    sub.machine->Return(push.token, now);
    return;
  }
  const PushWindowOptions& options = sub.state.limits.push;
  const bool has_policy = sub.resource.config.retry.has_value();
  const bool has_few_failures = sub.pushes.has_few_failures();
  if (!has_few_failures) {
    sub.window.OnFailure(now, {.pauses = !has_policy,
                               .started_at = push.request.start_time,
                               .may_be_bad_message = MayBeBadMessage(outcome),
                               .is_mostly_healthy = !sub.pushes.keeps_failing(),
                               .is_first_attempt = push.attempt == 1});
  }
  Duration delay;
  if (!has_policy && (has_few_failures || (MayBeBadMessage(outcome) && push.attempt > 1)))
    delay = RedeliveryDelay(MessageRetryPolicy{options.pause_min, options.pause_max}, push.attempt);
  sub.machine->Nack(push.token, delay, CauseOfFailedPush(outcome), now);
}

}  // namespace

// A request has one message. Each has its own key owner, so that only one request of a key is open.
void SendPushes(MessageState& s, SubscriptionState& sub) {
  if (!s.is_pushing) return;
  const bool is_reliable = !sub.pushes.has_failed() || sub.pushes.has_few_failures();
  if (s.is_winding_down && (!sub.pushes.IsQuick(s.now) || !is_reliable)) return;
  const Duration timeout = absl::Seconds(sub.resource.config.ack_deadline_seconds);
  Receiver endpoint;
  sub.window.OnUse(s.now, sub.pushes.open());
  while (sub.pushes.open() < sub.window.Allowed(s.now) && sub.machine->backlog() > 0) {
    const std::optional<ReserveClass> reserve_class = ReserveClassOrWait(s, sub);
    if (!reserve_class) return;
    sub.filling = &endpoint;
    sub.filled_bytes = 0;
    sub.fill_bytes_max = s.limits.pull_bytes_max;
    const std::vector<Delivery> deliveries =
        sub.machine->Pull({.messages_max = 1,
                           .lease = timeout + kPushLeaseMargin,
                           .receiver = s.next_receiver++,
                           .skips_retries = s.now < sub.window.retries_paused_until()},
                          s.now);
    sub.filling = nullptr;
    if (deliveries.empty()) return;
    const LeaseToken token = deliveries.front().token;
    const PushId id = s.next_push++;
    const std::int32_t attempt = deliveries.front().attempt;
    s.effects.pushes.push_back({id, sub.resource.name, *sub.resource.config.push,
                                DeliveredMessage{*sub.Batch(token.sequence), token,
                                                 sub.resource.config.dead_letters ? attempt : 0,
                                                 sub.topic.ids.IdOf(token.sequence)},
                                timeout});
    const SentRequest request{s.now, BodyBytesOf(s.effects.pushes.back()), attempt > 1};
    s.push_capacity.Take(*reserve_class, request.bytes);
    sub.pushes.Started(request);
    s.pushes[id] = {sub.resource.incarnation, token,   request,
                    *reserve_class,           attempt, sub.pushes.open()};
  }
}

void MessageMachine::HoldPushes() { state_->is_pushing = false; }

void MessageMachine::WindDown() { state_->is_winding_down = true; }

void MessageMachine::AddOpenPushes(StartRange* starts) const {
  for (const auto& [id, push] : state_->pushes) starts->Add(push.request.start_time);
}

bool MessageMachine::has_open_pushes() const { return !state_->pushes.empty(); }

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
  s.push_capacity.Release(push.reserve_class, push.request.bytes);
  WakeWaitingSubscriptions(s);
  const auto sub = s.subscriptions_by_incarnation.find(push.subscription);
  if (sub == s.subscriptions_by_incarnation.end()) return;
  SubscriptionState& state = *sub->second;
  state.window.OnUse(s.now, state.pushes.open());
  state.pushes.Ended(push.request, RequestEndOfPush(outcome), s.now);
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
    PushFailed(state, push, outcome, s.now);
    RememberPushFailure(s, state, {s.now, outcome, state.topic.ids.IdOf(push.token.sequence)});
    if (const auto& target = state.resource.config.push) {
      s.effects.failed_pushes.push_back({state.resource.name, target->endpoint, outcome});
    }
  }
  MarkDue(s, state);
}

}  // namespace sluice::core
