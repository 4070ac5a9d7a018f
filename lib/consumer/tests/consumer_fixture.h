// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tests of consumers on a broker inside the process: the topic `orders` with the subscription
// `worker`, and a consumer that the test starts.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sluice/consumer/consumer.h"
#include "sluice/consumer/local_broker.h"
#include "sluice/env/mutex.h"

namespace sluice::consumer::testing {

/// What the handlers of a test have seen, in this order.
class Seen {
 public:
  void Add(std::string text) {
    const env::MutexLock lock(mutex_);
    texts_.push_back(std::move(text));
  }
  [[nodiscard]] std::vector<std::string> all() const {
    const env::MutexLock lock(mutex_);
    return texts_;
  }

 private:
  mutable env::Mutex mutex_;
  std::vector<std::string> texts_ ABSL_GUARDED_BY(mutex_);
};

class ConsumerTest : public ::testing::Test {
 protected:
  ConsumerTest() { EXPECT_TRUE(broker_->Subscribe("worker", "orders").ok()); }

  /// Replaces the consumer, which has no handlers yet.
  void MakeConsumer(ConsumerOptions options) {
    if (!options.log) options.log = [this](std::string_view line) { log_.Add(std::string(line)); };
    consumer_ = std::make_unique<Consumer>(broker_, std::move(options));
  }

  void Publish(std::string_view data, std::string_view key = "",
               const std::map<std::string, std::string>& headers = {}) {
    pubsub::PublishRequest request;
    request.set_topic("projects/local/topics/orders");
    pubsub::PubsubMessage& message = *request.add_messages();
    message.set_data(std::string(data));
    message.set_ordering_key(std::string(key));
    message.mutable_attributes()->insert(headers.begin(), headers.end());
    broker_->Publish(request, absl::Seconds(1), [](const StatusOr<pubsub::PublishResponse>& sent) {
      EXPECT_TRUE(sent.ok()) << sent.status();
    });
  }
  void Settle() {
    const Status status = broker_->WaitUntilIdle();
    EXPECT_TRUE(status.ok()) << status;
  }
  /// Expects the series with this value in the metrics.
  void ExpectMetric(const std::string& series, int value) {
    EXPECT_THAT(consumer_->Metrics(),
                ::testing::HasSubstr(series + " " + std::to_string(value) + "\n"));
  }
  static std::string Messages(std::string_view outcome) {
    return fmt::format(
        "sluice_consumer_messages_total{{subscription=\"projects/local/subscriptions/worker\","
        "outcome=\"{}\"}}",
        outcome);
  }
  static std::string Problems(std::string_view problem) {
    return fmt::format(
        "sluice_consumer_problems_total{{subscription=\"projects/local/subscriptions/worker\","
        "problem=\"{}\"}}",
        problem);
  }
  std::vector<std::string> DataOf(std::string_view topic) const {
    std::vector<std::string> data;
    for (const pubsub::PubsubMessage& each : broker_->Messages(topic)) data.push_back(each.data());
    return data;
  }

  std::shared_ptr<LocalBroker> broker_ = std::make_shared<LocalBroker>();
  Seen seen_;
  Seen log_;
  std::unique_ptr<Consumer> consumer_ = std::make_unique<Consumer>(
      broker_,
      ConsumerOptions{.log = [this](std::string_view line) { log_.Add(std::string(line)); }});
};

}  // namespace sluice::consumer::testing
