// SPDX-License-Identifier: Apache-2.0
#include "settler.h"

#include <algorithm>
#include <exception>
#include <utility>

#include "dead_letter.h"
#include "sluice/consumer/middlewares.h"

namespace sluice::consumer {
namespace {

// No dead letter policy allows fewer attempts.
constexpr int kPolicyAttemptsMin = 5;
// For a message that can never be handled, and that the service will never dead-letter.
constexpr Duration kUndecodableBackoff = absl::Seconds(1);
// A burst of dead letters reads the policy only this often.
constexpr Duration kPolicyLifetime = absl::Seconds(1);
constexpr Duration kOutageDelayMax = absl::Minutes(10);

/// A reply is part of the message's trace.
void ContinueTrace(const Message& message, pubsub::PubsubMessage* reply) {
  for (const std::string_view name : {kTraceHeader, kTraceStateHeader}) {
    if (const auto value = message.Header(name)) {
      (*reply->mutable_attributes())[std::string(name)] = std::string(*value);
    }
  }
}

bool KeepsOrder(const Job& job, const Message& message) {
  if (job.order == KeyOrder::kNone || message.ordering_key().empty()) return false;
  // Without the service's help, the later messages must be returned, too. That must not use up
  // their attempts.
  return job.order == KeyOrder::kService || !message.attempt();
}

}  // namespace

Settler::Settler(Context* context, const HandlerSettings* settings, std::string reply_topic,
                 DeadLetterPolicy policy, HandlerStats* stats, Owner* owner)
    : context_(*context),
      settings_(*settings),
      reply_topic_(std::move(reply_topic)),
      policy_(std::move(policy)),
      stats_(*stats),
      owner_(*owner),
      backoff_(settings->lease_max) {}

// --- The policy ---

DeadLetterPolicy Settler::Policy() const {
  const env::MutexLock lock(mutex_);
  return policy_;
}

bool Settler::NeedsCurrentPolicy(const Outcome& outcome, const Message& message) const {
  if (outcome.kind == Outcome::Kind::kAck || !context_.read_policy) return false;
  if (outcome.kind != Outcome::Kind::kDeadLetter && message.attempt() < kPolicyAttemptsMin) {
    return false;
  }
  const env::MonotonicTime now = context_.broker->timers().Now();
  const env::MutexLock lock(mutex_);
  return now >= policy_expiry_;
}

void Settler::ReadPolicy(const std::string& subscription) {
  DeadLetterPolicy current = context_.read_policy(subscription, Policy());
  const env::MonotonicTime expiry = env::After(context_.broker->timers().Now(), kPolicyLifetime);
  const env::MutexLock lock(mutex_);
  policy_ = std::move(current);
  policy_expiry_ = expiry;
}

// Google accepts a policy that its service agent may not carry out, and then counts no attempts.
void Settler::CheckAttemptCount(const Message& message) {
  if (message.attempt() || has_seen_uncounted_ || has_seen_uncounted_.exchange(true)) return;
  const DeadLetterPolicy policy = Policy();
  if (policy.topic.empty()) return;
  context_.log(fmt::format(
      "warning: the service does not count the attempts of {}, so messages that keep failing will "
      "not move to {}. Check that the subscription has its dead letter policy. At Google, grant "
      "the Pub/Sub service agent roles/pubsub.publisher on the dead letter topic and "
      "roles/pubsub.subscriber on the subscription",
      message.subscription(), policy.topic));
}

// Only subscriptions with a policy count attempts. It may have been added since the start.
bool Settler::HasNoPolicy(const Message& message) const {
  const DeadLetterPolicy policy = Policy();
  return policy.is_known && policy.topic.empty() && !message.attempt();
}

// A delivery beyond the limit means that the service cannot dead-letter, e.g. for lack of a role.
bool Settler::IsLastAttempt(const Message& message) const {
  const DeadLetterPolicy policy = Policy();
  return policy.is_known && message.attempt() == policy.max_attempts;
}

// Sluice goes on delivering a message that its dead letter topic would not keep. Google moves it.
bool Settler::BecomesDeadLetter(const Message& message, bool is_refused) const {
  return IsLastAttempt(message) &&
         (context_.broker->is_google() || (!is_refused && Policy().obstacle.empty()));
}

// A service that moves a message to the dead letter topic need not redeliver those behind it.
LaterMessages Settler::LaterMessagesFor(int attempt) const {
  // On Sluice, an operator may remove the message during its backoff, and its return then withdraws
  // nothing. If it is still there, Sluice ignores the other returns, whereas Google may count them.
  if (!context_.broker->is_google()) return LaterMessages::kReturned;
  return AttemptOf(attempt).is_last() ? LaterMessages::kReturned : LaterMessages::kWithdrawn;
}

env::CircuitBreaker::Attempt Settler::AttemptOf(int attempt) const {
  const env::MutexLock lock(mutex_);
  const bool is_limit_known = policy_.is_known && policy_.max_attempts > 0;
  return {.number = attempt,
          .number_max = is_limit_known ? policy_.max_attempts : kPolicyAttemptsMin};
}

// --- Outcomes ---

Outcome Settler::OutcomeOf(const internal::Result& result, const Message& message) {
  using Kind = internal::Result::Kind;
  const auto with_reason = [&result](Outcome outcome) {
    if (outcome.reason.empty()) outcome.reason = result.text;
    return outcome;
  };
  switch (result.kind) {
    case Kind::kOutcome:
      return result.outcome;
    case Kind::kReply:
      return Ack();
    case Kind::kError:
      stats_.Count(HandlerStats::kError);
      return with_reason(settings_.on_error);
    case Kind::kUndecodable:
      stats_.Count(HandlerStats::kUndecodable);
      if (settings_.on_undecodable) return with_reason(*settings_.on_undecodable);
      return consumer::DeadLetter(result.text);
    case Kind::kException:
      stats_.Count(HandlerStats::kException);
      if (settings_.on_exception) return with_reason(*settings_.on_exception);
      owner_.Fail(Aborted("the handler of {} threw for message {}: {}", message.subscription(),
                          message.id(), result.text));
      return consumer::Retry(result.text);
    case Kind::kMissing:
      break;
  }
  stats_.Count(HandlerStats::kError);
  return consumer::Retry("the handler returned fewer outcomes than messages");
}

void Settler::Settle(Job& job, std::size_t index, Outcome outcome) {
  switch (outcome.kind) {
    case Outcome::Kind::kAck:
      if (settings_.circuit_breaker != nullptr) settings_.circuit_breaker->OnSuccess();
      if (job.results[index].kind == internal::Result::Kind::kReply) {
        return Reply(job, index, std::move(outcome.then));
      }
      return Acknowledge(job, index, HandlerStats::kAcknowledged, std::move(outcome.then));
    case Outcome::Kind::kRetry: {
      // A handler that asks for a delay is waiting for something, and has not failed.
      const bool is_failure =
          outcome.delay == absl::ZeroDuration() || IsLastAttempt(job.messages[index]);
      return Retry(job, index, {std::move(outcome), is_failure && settings_.log_failures});
    }
    case Outcome::Kind::kDrop:
      return Drop(job, index, std::move(outcome));
    case Outcome::Kind::kDeadLetter:
      return DeadLetter(job, index, std::move(outcome), settings_.log_failures);
  }
}

void Settler::TimeOut(Job& job, std::size_t index) {
  const std::string reason = "timed out after " + absl::FormatDuration(settings_.timeout);
  Retry(job, index, {.outcome = consumer::Retry(reason), .is_logged = true});
}

Duration Settler::ReportFailure(const Message& message, std::string_view reason) const {
  if (settings_.circuit_breaker == nullptr) return absl::ZeroDuration();
  const Duration paused =
      settings_.circuit_breaker->OnFailure(message.id(), reason, context_.broker->timers().Now());
  return std::min({absl::Floor(paused, absl::Seconds(1)), settings_.lease_max, kOutageDelayMax});
}

void Settler::Retry(Job& job, std::size_t index, Failure failure) {
  const Message& message = job.messages[index];
  Outcome& outcome = failure.outcome;
  // The lease has expired, or the handler was never called.
  if (job.is_expired || !job.is_called) {
    return Return(job, index, outcome.delay, std::move(outcome.then));
  }
  const bool has_handler_failed = failure.may_forward && !job.is_interrupted &&
                                  outcome.kind == Outcome::Kind::kRetry &&
                                  outcome.delay == absl::ZeroDuration();
  const Duration outage_delay =
      has_handler_failed ? ReportFailure(message, outcome.reason) : absl::ZeroDuration();
  const DeadLetterPolicy policy = Policy();
  // After an acknowledgement, the later messages of the key keep their leases and their attempts.
  const bool is_exhausted = policy.max_attempts > 0 && message.attempt() >= policy.max_attempts;
  if (is_exhausted && failure.may_forward && KeepsOrder(job, message)) {
    if (outcome.reason.empty()) outcome.reason = "the last attempt has failed";
    return DeadLetter(job, index, std::move(outcome), failure.is_logged);
  }
  Duration delay = outcome.delay;
  // The delay of a retry policy would begin only after the pause. Such a message is parked when it
  // has come back.
  const bool is_parked = has_handler_failed && settings_.circuit_breaker != nullptr &&
                         !policy.delays_retries && !IsLastAttempt(message) &&
                         owner_.Park(job, index);
  if (IsLastAttempt(message)) {
    delay = absl::ZeroDuration();
  } else if (delay == absl::ZeroDuration() && !job.is_interrupted) {
    delay = backoff_.AfterFailure(message, std::max(settings_.backoff, failure.backoff_min));
    if (!is_parked && !policy.delays_retries) delay = std::max(delay, outage_delay);
  }
  const bool is_dead_letter = BecomesDeadLetter(message, failure.is_refused);
  if (failure.is_logged) {
    Log(message, outcome.reason,
        is_dead_letter                  ? "no attempts left, moving it to " + policy.topic
        : is_parked                     ? "retrying after the pause"
        : delay == absl::ZeroDuration() ? "retrying"
                                        : "retrying in " + absl::FormatDuration(delay));
  }
  Return(job, index, delay, std::move(outcome.then), is_dead_letter);
}

// After its last attempt, the message becomes a dead letter like any other that has failed.
void Settler::Drop(Job& job, std::size_t index, Outcome outcome) {
  const Message& message = job.messages[index];
  if (outcome.reason.empty()) outcome.reason = "no reason given";
  const DeadLetterPolicy policy = Policy();
  if (policy.max_attempts > 0 && message.attempt() >= policy.max_attempts) {
    return Retry(job, index, {.outcome = std::move(outcome), .is_logged = true});
  }
  context_.log(fmt::format("message {} of {} is dropped: {}", message.id(), message.subscription(),
                           outcome.reason));
  Acknowledge(job, index, HandlerStats::kDropped, std::move(outcome.then));
}

template <typename F>
void Settler::Publish(Job& job, const std::string& topic, pubsub::PubsubMessage message,
                      F published) {
  ++job.holds;
  context_.publisher->Send(topic, std::move(message))
      .Then([this, &job,
             published = std::move(published)](const StatusOr<Publisher::MessageId>& sent) mutable {
        published(sent.status());
        if (job.DropHolds()) owner_.Release(job);
      });
}

void Settler::DeadLetter(Job& job, std::size_t index, Outcome outcome, bool is_logged) {
  const Message& message = job.messages[index];
  const auto keep = [this, &job, index](const Outcome& wanted, std::string_view obstacle,
                                        Duration backoff_min, bool is_refused = false) {
    stats_.Count(HandlerStats::kDeadLetterFailed);
    Retry(job, index,
          {.outcome = RetryAfter(wanted.delay, fmt::format("{}, but {}", wanted.reason, obstacle)),
           .is_logged = true,
           .may_forward = false,
           .backoff_min = backoff_min,
           .is_refused = is_refused});
  };
  const DeadLetterPolicy policy = Policy();
  if (!policy.obstacle.empty()) return keep(outcome, policy.obstacle, absl::ZeroDuration());
  if (policy.topic.empty()) {
    const bool never_succeeds =
        !message.attempt() && job.results[index].kind == internal::Result::Kind::kUndecodable;
    return keep(outcome,
                HasNoPolicy(message) ? "the subscription has no dead letter topic"
                                     : "the dead letter topic is unknown",
                never_succeeds ? kUndecodableBackoff : absl::ZeroDuration());
  }
  pubsub::PubsubMessage copy = DeadLetterCopy(message, outcome.reason);
  Publish(job, policy.topic, std::move(copy),
          [this, &job, index, keep, is_logged, policy,
           outcome = std::move(outcome)](const Status& status) mutable {
            if (!status.ok()) {
              return keep(
                  outcome,
                  fmt::format("publishing to {} failed: {}", policy.topic, sluice::Message(status)),
                  absl::ZeroDuration(),
                  absl::IsFailedPrecondition(status) || absl::IsNotFound(status));
            }
            if (is_logged) Log(job.messages[index], outcome.reason, "moved to " + policy.topic);
            Acknowledge(job, index, HandlerStats::kDeadLettered, std::move(outcome.then));
          });
}

void Settler::Reply(Job& job, std::size_t index, Then then) {
  pubsub::PubsubMessage reply;
  reply.set_data(std::move(job.results[index].text));
  ContinueTrace(job.messages[index], &reply);
  Publish(job, reply_topic_, std::move(reply),
          [this, &job, index, then = std::move(then)](const Status& status) mutable {
            if (status.ok()) {
              return Acknowledge(job, index, HandlerStats::kAcknowledged, std::move(then));
            }
            stats_.Count(HandlerStats::kReplyFailed);
            const std::string reason = fmt::format("publishing the reply to {} failed: {}",
                                                   reply_topic_, sluice::Message(status));
            Retry(job, index,
                  {.outcome = consumer::Retry(reason), .is_logged = true, .may_forward = false});
          });
}

// --- Settlements ---

void Settler::Return(Job& job, std::size_t index, Duration delay, Then then) {
  Return(job, index, delay, std::move(then),
         BecomesDeadLetter(job.messages[index], /*is_refused=*/false));
}

void Settler::Return(Job& job, std::size_t index, Duration delay, Then then, bool is_dead_letter) {
  const Message& message = job.messages[index];
  if (delay > settings_.lease_max) {
    stats_.Count(HandlerStats::kDelayRefused);
    context_.log(fmt::format(
        "message {} of {} is redelivered immediately: its delay of {} is above lease_max, {}",
        message.id(), message.subscription(), absl::FormatDuration(delay),
        absl::FormatDuration(settings_.lease_max)));
    delay = absl::ZeroDuration();
  }
  if (KeepsOrder(job, message)) {
    const LaterMessages later = job.order == KeyOrder::kService
                                    ? LaterMessagesFor(message.attempt().value_or(0))
                                    : LaterMessages::kReturned;
    if (!job.receiver->SuspendKey(job.leases[index], later)) job.returns_key = true;
  }
  stats_.Count(is_dead_letter                 ? HandlerStats::kDeadLettered
               : delay > absl::ZeroDuration() ? HandlerStats::kDelayed
                                              : HandlerStats::kReturned);
  if (settings_.on_disposition) {
    using Kind = Disposition::Kind;
    const Kind kind = is_dead_letter ? Kind::kDeadLettered : Kind::kReturned;
    settings_.on_disposition(message, {.kind = kind, .delay = delay});
  }
  job.receiver->Return(
      job.leases[index], delay,
      [this, settled = WhenSettled(std::move(then))](Status status) mutable {
        if (!absl::IsResourceExhausted(status)) return settled(std::move(status));
        stats_.Count(HandlerStats::kDelayRefused);  // the message was returned at once
        settled(absl::OkStatus());
      });
}

void Settler::Acknowledge(Job& job, std::size_t index, HandlerStats::Settled kind, Then then) {
  stats_.Count(kind);
  if (settings_.on_disposition) {
    using Kind = Disposition::Kind;
    settings_.on_disposition(job.messages[index],
                             {.kind = kind == HandlerStats::kDropped        ? Kind::kDropped
                                      : kind == HandlerStats::kDeadLettered ? Kind::kDeadLettered
                                                                            : Kind::kAcknowledged});
  }
  job.receiver->Acknowledge(job.leases[index], WhenSettled(std::move(then)));
}

Receiver::Settled Settler::WhenSettled(Then then) {
  if (!then) {
    return [this](const Status& status) {
      if (!status.ok()) stats_.Count(HandlerStats::kSettlementFailed);
    };
  }
  return [this, then = std::move(then)](const Status& status) mutable {
    if (!status.ok()) return stats_.Count(HandlerStats::kSettlementFailed);
    RunLater(std::move(then));
  };
}

void Settler::RunLater(Then then) {
  context_.unfinished.Add();
  context_.pool->Post([this, then = std::move(then)] {
    try {
      then();
    } catch (const std::exception& exception) {
      context_.log(fmt::format("the function passed to Outcome::Then threw: {}", exception.what()));
    } catch (...) {
      context_.log("the function passed to Outcome::Then threw");
    }
    context_.unfinished.Done();
  });
}

void Settler::Log(const Message& message, std::string_view reason,
                  std::string_view consequence) const {
  const std::string attempt =
      message.attempt() ? fmt::format(", attempt {}", *message.attempt()) : "";
  context_.log(fmt::format("message {} of {}{}: {}; {}", message.id(), message.subscription(),
                           attempt, reason.empty() ? "failed" : reason, consequence));
}

}  // namespace sluice::consumer
