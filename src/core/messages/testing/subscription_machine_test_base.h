// SPDX-License-Identifier: Apache-2.0
#pragma once

// The fixture for tests of a SubscriptionMachine: a harness, a time, and short forms of calls.

#include <gtest/gtest.h>

#include <optional>
#include <utility>
#include <vector>

#include "core/messages/testing/message_machine_harness.h"
#include "core/messages/testing/subscription_machine_harness.h"

namespace sluice::core::testing {

class SubscriptionMachineTest : public ::testing::Test {
 protected:
  void Open(DeliveryConfig config) { harness_.emplace(std::move(config)); }
  SubscriptionMachineHarness& harness() { return *harness_; }
  SubscriptionMachine& machine() { return harness_->machine(); }
  std::vector<Delivery> Pull(ReceiverId receiver = 1, std::size_t max = 100) {
    return machine().Pull({max, kLease, receiver}, now_);
  }
  AckOutcome Ack(const Delivery& delivery) {
    return machine().Acknowledge(std::vector{delivery.token}, now_)[0];
  }
  bool Nack(const Delivery& delivery) {
    return machine().ModifyDeadline(delivery.token, absl::ZeroDuration(), now_);
  }
  void RunFor(Duration duration) {
    now_ += duration;
    machine().Advance(now_);
  }
  static std::vector<MessageSequence> Sequences(const std::vector<Delivery>& deliveries) {
    std::vector<MessageSequence> sequences;
    sequences.reserve(deliveries.size());
    for (const Delivery& each : deliveries) sequences.push_back(each.token.sequence);
    return sequences;
  }

  Time now_ = absl::FromUnixSeconds(1'700'000'000);
  std::optional<SubscriptionMachineHarness> harness_;
};

}  // namespace sluice::core::testing
