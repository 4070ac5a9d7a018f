// SPDX-License-Identifier: Apache-2.0
#pragma once

// What every Broker must do, as a list of checks. An implementation runs them in its own tests:
//
//   ConformanceTarget target{.connect = [] { return ConnectToMyService(); }};
//   for (const ConformanceCheck& check : ConformanceChecks()) {
//     EXPECT_TRUE(check.run(target).ok()) << check.name;
//   }
//
// The checks need no test framework. Each creates its own topics and subscriptions, and does not
// delete them.
//
// Threading: checks may run concurrently, unless time is simulated.

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/consumer/broker.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::consumer {

struct ConformanceTarget {
  /// Returns a connected broker: a new connection to the same service each time, where there are
  /// connections.
  std::function<std::shared_ptr<Broker>()> connect;
  /// Advances the service's simulated time. Unset: the service runs in real time.
  std::function<void(Duration)> advance = {};
  /// The prefix of all resource ids. Must be unused in the project.
  std::string prefix = "conformance";
};

struct ConformanceCheck {
  /// Optional features of a service. Google's emulator has none of them.
  enum class Needs : std::uint8_t {
    kNothing,
    kExactlyOnce,
    kFilters,
    kFlowControl,  // limits of the messages that a stream holds
    kRetryPolicy,
    kRefusals,  // rejects the same requests as Google's service, with the same status
  };

  std::string_view name;
  Needs needs = Needs::kNothing;
  /// The status of a failed check says what was expected, and what happened.
  Status (*run)(const ConformanceTarget& target) = nullptr;
};

[[nodiscard]] std::span<const ConformanceCheck> ConformanceChecks();

struct ConformanceFailure {
  std::string_view check;
  Status status;
};

/// Runs the checks, concurrently unless time is simulated. Skips those that need a feature in
/// `lacks`.
std::vector<ConformanceFailure> RunConformance(const ConformanceTarget& target,
                                               std::span<const ConformanceCheck::Needs> lacks = {});

}  // namespace sluice::consumer
