// SPDX-License-Identifier: Apache-2.0
#pragma once

// A received message.
//
// Its headers are its attributes and two that the consumer adds: kAttemptHeader, if the
// subscription counts attempts, and kKeyHeader, if the message has an ordering key.
//
// Threading: one handler; const functions from any thread.

#include <google/pubsub/v1/pubsub.pb.h>

#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>

#include "sluice/time.h"

namespace sluice::consumer {

inline constexpr std::string_view kAttemptHeader = "pubsub-delivery-attempt";
inline constexpr std::string_view kKeyHeader = "partition-key";

class Message {
 public:
  /// `attempt`: 0 if the subscription does not count attempts.
  Message(std::string_view subscription, google::pubsub::v1::PubsubMessage raw, int attempt,
          std::stop_token stop);

  [[nodiscard]] const std::string& data() const { return raw_.data(); }
  [[nodiscard]] const std::string& id() const { return raw_.message_id(); }
  [[nodiscard]] const std::string& ordering_key() const { return raw_.ordering_key(); }
  [[nodiscard]] Time publish_time() const;
  /// The full name of the subscription.
  [[nodiscard]] std::string_view subscription() const { return subscription_; }
  /// 1 for the first delivery. Services count attempts only for subscriptions with a dead letter
  /// topic, and only approximately.
  [[nodiscard]] std::optional<int> attempt() const;

  [[nodiscard]] std::optional<std::string_view> Header(std::string_view name) const;
  [[nodiscard]] std::map<std::string, std::string> Headers() const;

  /// The handler should end: it has timed out, the message's lease has expired, or the consumer is
  /// stopping and its drain time is over.
  [[nodiscard]] const std::stop_token& stop() const { return stop_; }

  [[nodiscard]] const google::pubsub::v1::PubsubMessage& raw() const { return raw_; }
  /// For middleware.
  [[nodiscard]] google::pubsub::v1::PubsubMessage& raw() { return raw_; }

 private:
  std::string_view subscription_;
  google::pubsub::v1::PubsubMessage raw_;
  std::string attempt_;  // decimal; empty if it is not counted
  std::stop_token stop_;
};

}  // namespace sluice::consumer
