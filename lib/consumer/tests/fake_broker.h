// SPDX-License-Identifier: Apache-2.0
#pragma once

// A broker whose responses and time the test controls.
//
// Threading: any thread.

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sluice/consumer/broker.h"
#include "sluice/env/mutex.h"

namespace sluice::consumer {

/// Functions run in Advance, by time.
class ManualTimers final : public Timers {
 public:
  [[nodiscard]] env::MonotonicTime Now() const override {
    const env::MutexLock lock(mutex_);
    return now_;
  }
  void At(env::MonotonicTime when, absl::AnyInvocable<void()> function) override {
    const env::MutexLock lock(mutex_);
    functions_.emplace(when, std::move(function));
    added_.NotifyAll();
  }
  void Advance(Duration span) {
    const env::MonotonicTime end = env::After(Now(), span);
    for (;;) {
      env::MutexLock lock(mutex_);
      if (functions_.empty() || functions_.begin()->first > end) {
        now_ = end;
        return;
      }
      now_ = std::max(now_, functions_.begin()->first);
      absl::AnyInvocable<void()> function =
          std::move(functions_.extract(functions_.begin()).mapped());
      lock.Unlock();
      function();
    }
  }
  /// Waits until `count` functions have not yet run.
  void WaitFor(std::size_t count) {
    const env::MutexLock lock(mutex_);
    while (functions_.size() < count) added_.Wait(mutex_);
  }

 private:
  mutable env::Mutex mutex_;
  env::CondVar added_;
  env::MonotonicTime now_ ABSL_GUARDED_BY(mutex_){std::chrono::hours(1)};
  std::multimap<env::MonotonicTime, absl::AnyInvocable<void()>> functions_ ABSL_GUARDED_BY(mutex_);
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
    const env::MutexLock lock(mutex_);
    sent_.push_back({request, timeout, std::move(published)});
  }
  std::unique_ptr<Receiver> Receive(ReceiverOptions /*options*/) override { return nullptr; }
  [[nodiscard]] ManualTimers& timers() override { return timers_; }

  /// The requests that have come since the last call.
  std::vector<Sent> Take() {
    const env::MutexLock lock(mutex_);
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
  env::Mutex mutex_;
  std::vector<Sent> sent_ ABSL_GUARDED_BY(mutex_);
  ManualTimers timers_;
};

}  // namespace sluice::consumer
