// SPDX-License-Identifier: Apache-2.0
#pragma once

// A broker whose answers and time a test decides.
//
// Threading: any thread.

#include <gtest/gtest.h>

#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "sluice/consumer/broker.h"

namespace sluice::consumer {

/// Functions run in Advance, by time.
class ManualTimers final : public Timers {
 public:
  [[nodiscard]] env::MonotonicTime Now() const override {
    const std::lock_guard lock(mutex_);
    return now_;
  }
  void At(env::MonotonicTime when, absl::AnyInvocable<void()> function) override {
    const std::lock_guard lock(mutex_);
    functions_.emplace(when, std::move(function));
    added_.notify_all();
  }
  void Advance(Duration span) {
    const env::MonotonicTime end = env::After(Now(), span);
    for (;;) {
      std::unique_lock lock(mutex_);
      if (functions_.empty() || functions_.begin()->first > end) {
        now_ = end;
        return;
      }
      now_ = std::max(now_, functions_.begin()->first);
      absl::AnyInvocable<void()> function =
          std::move(functions_.extract(functions_.begin()).mapped());
      lock.unlock();
      function();
    }
  }
  /// Waits until `count` functions have not yet run.
  void WaitFor(std::size_t count) {
    std::unique_lock lock(mutex_);
    added_.wait(lock, [&] { return functions_.size() >= count; });
  }

 private:
  mutable std::mutex mutex_;
  std::condition_variable added_;
  env::MonotonicTime now_{std::chrono::hours(1)};
  std::multimap<env::MonotonicTime, absl::AnyInvocable<void()>> functions_;
};

class FakeBroker final : public Broker {
 public:
  struct Sent {
    pubsub::PublishRequest request;
    Duration timeout;
    Published published;
  };

  [[nodiscard]] const std::string& project() const override { return project_; }
  [[nodiscard]] bool is_google() const override { return is_google_; }
  void ActAsGoogle() { is_google_ = true; }
  Status Connect() override { return absl::OkStatus(); }
  StatusOr<pubsub::Topic> GetTopic(const std::string& /*name*/) override { return Missing(); }
  StatusOr<pubsub::Topic> CreateTopic(const pubsub::Topic& /*topic*/) override { return Missing(); }
  StatusOr<pubsub::Subscription> GetSubscription(const std::string& /*name*/) override {
    return Missing();
  }
  StatusOr<pubsub::Subscription> CreateSubscription(const pubsub::Subscription& /*made*/) override {
    return Missing();
  }
  StatusOr<pubsub::Subscription> UpdateSubscription(
      const pubsub::UpdateSubscriptionRequest& /*request*/) override {
    return Missing();
  }
  StatusOr<pubsub::Schema> GetSchema(const std::string& name) override { return get_schema(name); }
  void Publish(const pubsub::PublishRequest& request, Duration timeout,
               Published published) override {
    const std::lock_guard lock(mutex_);
    sent_.push_back({request, timeout, std::move(published)});
  }
  std::unique_ptr<Receiver> Receive(ReceiverOptions /*options*/) override { return nullptr; }
  [[nodiscard]] ManualTimers& timers() override { return timers_; }

  /// The requests that have come since the last call.
  std::vector<Sent> Take() {
    const std::lock_guard lock(mutex_);
    return std::exchange(sent_, {});
  }
  /// The only one.
  Sent TakeOne() {
    std::vector<Sent> sent = Take();
    EXPECT_EQ(sent.size(), 1U);
    return sent.empty() ? Sent{} : std::move(sent.front());
  }

  std::function<StatusOr<pubsub::Schema>(const std::string& name)> get_schema =
      [](const std::string& /*name*/) { return Missing(); };

 private:
  static Status Missing() { return NotFound("no such resource"); }

  bool is_google_ = false;
  const std::string project_ = "p";
  std::mutex mutex_;
  std::vector<Sent> sent_;
  ManualTimers timers_;
};

}  // namespace sluice::consumer
