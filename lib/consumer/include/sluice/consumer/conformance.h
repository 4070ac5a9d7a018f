// SPDX-License-Identifier: Apache-2.0
#pragma once

// Checks that an implementation of Broker behaves as consumers and publishers expect. If you write
// a broker, run the checks in its tests:
//
//   ConformanceTarget target{.connect = [] { return ConnectToMyService(); }};
//   for (const ConformanceCheck& check : ConformanceChecks()) {
//     EXPECT_TRUE(check.run(target).ok()) << check.name;
//   }
//
// The checks need no test framework. Each creates its own topics and subscriptions, and does not
// delete them.
//
// Threading: checks may run concurrently, unless the service's time is simulated.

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
  /// Returns a connected broker. If the service uses connections, each call must open a new
  /// connection to the same service.
  std::function<std::shared_ptr<Broker>()> connect;
  /// Advances the service's simulated time. Leave it unset if the service runs in real time.
  std::function<void(Duration)> advance = {};
  /// The prefix of the ids of all resources that the checks create. No existing resource in the
  /// project may use it.
  std::string prefix = "conformance";
};

struct ConformanceCheck {
  /// An optional feature of a service that a check depends on. Google's emulator has none of these
  /// features.
  enum class Needs : std::uint8_t {
    kNothing,
    kExactlyOnce,
    kFilters,
    kFlowControl,  // limits how many messages a stream holds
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

/// Runs the checks and returns the failures. `lacks` lists the features that the service does not
/// have. A check is skipped if it needs one of them. The checks run concurrently, unless the
/// service's time is simulated.
std::vector<ConformanceFailure> RunConformance(const ConformanceTarget& target,
                                               std::span<const ConformanceCheck::Needs> lacks = {});

}  // namespace sluice::consumer
