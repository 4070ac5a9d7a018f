// SPDX-License-Identifier: Apache-2.0
#pragma once

// Helpers for the checks of conformance.h: separate resources, receivers that collect messages, and
// waits that also work with simulated time.
//
// Threading: one thread for each trial. Ownership: a trial outlives its inboxes.
// Failure: UNKNOWN, with what was expected and what happened.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sluice/consumer/broker.h"
#include "sluice/consumer/conformance.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::consumer {

/// How long a check waits for what must happen soon.
inline constexpr Duration kSoon = absl::Seconds(20);
/// How long nothing may happen where "never" is meant.
inline constexpr Duration kQuiet = absl::Milliseconds(700);
/// The shortest lease and acknowledgement deadline of the service.
inline constexpr Duration kLeaseMin = absl::Seconds(10);

template <typename... Args>
[[nodiscard]] Status Unexpected(fmt::format_string<Args...> format, Args&&... args) {
  return {absl::StatusCode::kUnknown, fmt::format(format, std::forward<Args>(args)...)};
}

/// Wakes up a waiting thread after a callback.
class Signal {
 public:
  void Notify();
  /// Returns once Notify was called more often than `seen`, or after `limit`.
  std::uint64_t WaitBeyond(std::uint64_t seen, Duration limit);

 private:
  env::Mutex mutex_;
  env::CondVar changed_;
  std::uint64_t count_ ABSL_GUARDED_BY(mutex_) = 0;
};

class Trial {
 public:
  /// `id`: of the check.
  Trial(const ConformanceTarget& target, std::string_view id);

  Broker& broker() { return *broker_; }
  std::shared_ptr<Broker> Reconnect() { return target_.connect(); }
  [[nodiscard]] env::MonotonicTime Now() const { return broker_->timers().Now(); }

  /// Full names of this trial's resources.
  [[nodiscard]] std::string TopicName(std::string_view id = "t") const;
  [[nodiscard]] std::string SubscriptionName(std::string_view id = "s") const;

  Status CreateTopic(std::string_view id = "t");
  /// Creates a subscription of the topic "t" with these settings. A name is given to it if it has
  /// none.
  Status Subscribe(pubsub::Subscription settings = {});
  /// Creates the topic "t" and a subscription.
  Status Begin(pubsub::Subscription settings = {});

  /// Publishes to the topic "t". Returns the ids.
  StatusOr<std::vector<std::string>> Publish(const std::vector<pubsub::PubsubMessage>& messages);
  Status PublishData(const std::vector<std::string>& data, std::string_view key = {});
  /// The result of one publish request.
  StatusOr<pubsub::PublishResponse> Send(const pubsub::PublishRequest& request);

  /// Waits until `condition` is true. It is evaluated again after each callback.
  bool WaitUntil(const std::function<bool()>& condition, Duration limit = kSoon);
  void Pass(Duration span);
  /// Waits for the result that `start` passes to its argument.
  Status Await(const std::function<void(Receiver::Settled)>& start);
  const std::shared_ptr<Signal>& signal() const { return signal_; }

 private:
  /// Waits for the value that `start` passes to the callback it receives.
  template <typename T, typename Start>
  T AwaitResult(std::string_view what, const Start& start);

  const ConformanceTarget& target_;
  const std::string prefix_;
  const std::shared_ptr<Signal> signal_;  // callbacks may come after the trial
  const std::shared_ptr<Broker> broker_;
};

[[nodiscard]] pubsub::PubsubMessage MessageOf(
    std::string data, const std::map<std::string, std::string>& attributes = {});

/// A receiver, and what it has received.
class Inbox {
 public:
  explicit Inbox(Trial& trial, ReceiverOptions options = {}, std::shared_ptr<Broker> broker = {});

  /// The next `count` messages. Errors: fewer arrived within the limit.
  StatusOr<std::vector<Delivery>> Next(std::size_t count, Duration limit = kSoon);
  StatusOr<Delivery> Next(Duration limit = kSoon);
  /// Errors: a message arrived.
  Status ExpectNothing(Duration span = kQuiet);

  /// These wait for the service's response.
  Status Acknowledge(const Delivery& delivery);
  Status Return(const Delivery& delivery, Duration delay = absl::ZeroDuration());
  Status AcknowledgeAll(const std::vector<Delivery>& deliveries);

  Receiver& receiver() { return *receiver_; }

 private:
  Trial& trial_;
  const std::shared_ptr<Broker> broker_;
  const std::unique_ptr<Receiver> receiver_;
};

/// `actual` must be equal to `expected`.
template <typename A, typename E>
[[nodiscard]] Status ExpectEqual(std::string_view what, const A& actual, const E& expected) {
  if (actual == expected) return absl::OkStatus();
  return Unexpected("{}: {} instead of {}", what, actual, expected);
}
[[nodiscard]] Status ExpectCode(std::string_view what, const Status& status,
                                absl::StatusCode expected);

// The groups of checks.
[[nodiscard]] std::span<const ConformanceCheck> DeliveryChecks();
[[nodiscard]] std::span<const ConformanceCheck> SettlementChecks();
[[nodiscard]] std::span<const ConformanceCheck> ResourceChecks();

}  // namespace sluice::consumer
