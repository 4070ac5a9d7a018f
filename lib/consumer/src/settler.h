// SPDX-License-Identifier: Apache-2.0
#pragma once

// Turns a handler's results into outcomes and settles the messages accordingly.
//
// Threading: any thread; the caller has a hold on the job.
// Ownership: outlives the receivers of its jobs.

#include <atomic>
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "context.h"
#include "job.h"
#include "retry_backoff.h"
#include "sluice/consumer/outcome.h"
#include "sluice/consumer/settings.h"
#include "sluice/env/circuit_breaker.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"
#include "stats.h"
#include "topology.h"

namespace sluice::consumer {

class Settler {
 public:
  using Then = std::function<void()>;  // Outcome::then

  class Owner {
   public:
    /// The last hold on the job was dropped.
    virtual void Release(Job& job) = 0;
    /// No further handler may start, and the consumer stops with this error.
    virtual void Fail(Status error) = 0;
    /// Called before a failed message is returned, if there is a circuit breaker. Returns whether
    /// its redelivery will wait for the end of a pause.
    virtual bool Park(Job& job, std::size_t index) = 0;

   protected:
    ~Owner() = default;
  };

  Settler(Context* context, const HandlerSettings* settings, std::string reply_topic,
          DeadLetterPolicy policy, HandlerStats* stats, Owner* owner);

  /// Maps a result to an outcome, by the settings. An exception stops the consumer unless
  /// `on_exception` is set.
  [[nodiscard]] Outcome OutcomeOf(const internal::Result& result, const Message& message);
  /// Whether settling could make the message a dead letter by a policy that may be outdated.
  /// If so, call ReadPolicy first, on a thread that may block.
  [[nodiscard]] bool NeedsCurrentPolicy(const Outcome& outcome, const Message& message) const;
  void ReadPolicy(const std::string& subscription);
  /// Warns once if the message has no attempt count although there is a dead letter policy.
  void CheckAttemptCount(const Message& message);
  /// Settles one message. Its reply is published first.
  void Settle(Job& job, std::size_t index, Outcome outcome);
  /// Settles a message whose handler has exceeded its timeout, and may still be running.
  void TimeOut(Job& job, std::size_t index);
  /// Returns a message without applying the backoff.
  void Return(Job& job, std::size_t index, Duration delay, Then then = {});

  /// The argument for Receiver::SuspendKey before a message with this attempt is returned.
  [[nodiscard]] LaterMessages LaterMessagesFor(int attempt) const;
  /// A delivery attempt with its limit, or with the lowest possible limit if that is unknown.
  [[nodiscard]] env::CircuitBreaker::Attempt AttemptOf(int attempt) const;

 private:
  /// A failed attempt.
  struct Failure {
    Outcome outcome;  // without a delay, the backoff applies
    bool is_logged = false;
    bool may_forward = true;  // to the dead letter topic, after the last attempt
    Duration backoff_min = absl::ZeroDuration();
    bool is_refused = false;  // by the dead letter topic, which is missing or would not keep it
  };

  void Retry(Job& job, std::size_t index, Failure failure);
  void Return(Job& job, std::size_t index, Duration delay, Then then, bool is_dead_letter);
  void Drop(Job& job, std::size_t index, Outcome outcome);
  void DeadLetter(Job& job, std::size_t index, Outcome outcome, bool is_logged);
  void Reply(Job& job, std::size_t index, Then then);
  void Acknowledge(Job& job, std::size_t index, HandlerStats::Settled kind, Then then);
  /// Publishes the message and calls `published` with the result, holding the job until then.
  template <typename F>
  void Publish(Job& job, const std::string& topic, pubsub::PubsubMessage message, F published);

  [[nodiscard]] DeadLetterPolicy Policy() const;
  /// Reports a failure to the circuit breaker, and returns the least delay of its retry unless that
  /// is parked.
  Duration ReportFailure(const Message& message, std::string_view reason) const;
  /// Whether the subscription is known to have no dead letter policy.
  [[nodiscard]] bool HasNoPolicy(const Message& message) const;
  [[nodiscard]] bool IsLastAttempt(const Message& message) const;
  /// Whether the service moves the message to the dead letter topic if it is returned, as far as we
  /// can know. `is_refused`: as in Failure.
  [[nodiscard]] bool BecomesDeadLetter(const Message& message, bool is_refused) const;
  void Log(const Message& message, std::string_view reason, std::string_view consequence) const;
  [[nodiscard]] Receiver::Settled WhenSettled(Then then);
  void RunLater(Then then);

  Context& context_;
  const HandlerSettings& settings_;
  const std::string reply_topic_;
  mutable env::Mutex mutex_;  // no other lock is taken while it is held
  DeadLetterPolicy policy_ ABSL_GUARDED_BY(mutex_);
  env::MonotonicTime policy_expiry_ ABSL_GUARDED_BY(mutex_) = env::MonotonicTime::min();
  std::atomic<bool> has_seen_uncounted_ = false;  // a message without an attempt count
  HandlerStats& stats_;
  Owner& owner_;
  RetryBackoff backoff_;
};

}  // namespace sluice::consumer
