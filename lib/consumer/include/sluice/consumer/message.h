// SPDX-License-Identifier: Apache-2.0
#pragma once

// A received message, as handlers and middleware see it.
//
// The headers of a message are its Pub/Sub attributes, plus two that the consumer adds.
// kAttemptHeader has the number of the attempt, if the subscription counts attempts. kKeyHeader has
// the ordering key, if the message has one.
//
// Threading: a message belongs to one handler call. Any thread may call its const functions.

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
  /// Pass 0 as `attempt` if the subscription does not count attempts.
  Message(std::string_view subscription, google::pubsub::v1::PubsubMessage raw, int attempt,
          std::stop_token stop);

  [[nodiscard]] const std::string& data() const { return raw_.data(); }
  [[nodiscard]] const std::string& id() const { return raw_.message_id(); }
  [[nodiscard]] const std::string& ordering_key() const { return raw_.ordering_key(); }
  [[nodiscard]] Time publish_time() const;
  /// The full name of the subscription.
  [[nodiscard]] std::string_view subscription() const { return subscription_; }
  /// Returns the number of this delivery, starting at 1, or nullopt if attempts are not counted.
  /// Services count attempts only for subscriptions with a dead letter topic, and the count is only
  /// approximate.
  [[nodiscard]] std::optional<int> attempt() const;

  [[nodiscard]] std::optional<std::string_view> Header(std::string_view name) const;
  [[nodiscard]] std::map<std::string, std::string> Headers() const;

  /// Returns a token that tells the handler to return early. A stop is requested when the handler
  /// has timed out, when the message's lease has expired (see HandlerSettings::stops_on_expiry), or
  /// when the consumer is stopping and has run out of time.
  [[nodiscard]] const std::stop_token& stop() const { return stop_; }

  [[nodiscard]] const google::pubsub::v1::PubsubMessage& raw() const { return raw_; }
  /// Lets middleware change the message before the handler gets it.
  [[nodiscard]] google::pubsub::v1::PubsubMessage& raw() { return raw_; }

 private:
  std::string_view subscription_;
  google::pubsub::v1::PubsubMessage raw_;
  std::string attempt_;  // in decimal; empty if attempts are not counted
  std::stop_token stop_;
};

}  // namespace sluice::consumer
