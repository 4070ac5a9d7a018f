// SPDX-License-Identifier: Apache-2.0
#pragma once

// Defines a rule that injects a fault into calls, and converts it from and to JSON. For example:
//   {"method": "CreateTask", "when": "after_commit", "action": "drop_reply", "count": 1}
// docs/reference/admin-api.md describes all members.
//
// Threading: these are plain values and pure functions, which any thread may use.
// Failure: an invalid rule is rejected with INVALID_ARGUMENT.

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "responses/test_controls.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::admin {

inline constexpr Duration kFaultDurationMax = absl::Hours(1);
/// How long a call whose response is dropped stays open by default. This is longer than the default
/// deadline of any client, but finite, so that the call's memory is eventually freed.
inline constexpr Duration kDropHoldDefault = absl::Minutes(10);
inline constexpr Duration kFaultLastsMax = absl::Hours(24 * 366);
inline constexpr std::size_t kFaultMessageBytesMax = 1024;

struct FaultRule {
  enum class When : std::uint8_t {
    kBeforeCommit,  // The fault occurs before the call has any effect.
    kAfterCommit,   // The call has succeeded and is durable, so only its response is affected.
  };
  enum class Action : std::uint8_t { kFail, kDelay, kDropReply };

  std::uint64_t id = 0;  // Assigned by the injector.
  std::string method;    // A method name such as "CreateTask", or "*" for all methods.
  /// Limits the rule to calls for this resource or for a resource inside it. If it is empty, the
  /// rule applies to all resources.
  std::string resource;
  When when = When::kBeforeCommit;
  Action action = Action::kFail;
  absl::StatusCode code = absl::StatusCode::kUnavailable;  // Used only by kFail.
  std::string message;                                     // Used only by kFail.
  /// For kDelay, the length of the delay. For kDropReply, how long the call stays open without a
  /// response before it is cancelled; zero cancels it at once.
  Duration duration = absl::ZeroDuration();
  /// The probability that the rule injects its fault into a matching call. Each injected fault is
  /// called a hit.
  double probability = 1;
  /// If this is set, the rule ends after this many hits.
  std::optional<std::uint64_t> count;
  /// If this is set, the rule ends this long after its first hit, by the server's clock.
  std::optional<Duration> lasts;
  std::optional<Time> ends_at;  // Computed from `lasts` at the first hit.
  std::uint64_t hits = 0;

  [[nodiscard]] bool has_ended(Time now) const {
    return (count.has_value() && hits >= *count) || (ends_at.has_value() && now >= *ends_at);
  }
  [[nodiscard]] bool AppliesTo(std::string_view named) const {
    return resource.empty() || (named.starts_with(resource) &&
                                (named.size() == resource.size() || named[resource.size()] == '/'));
  }
};

/// Errors: INVALID_ARGUMENT, with a message that names the member, its value and what is allowed.
StatusOr<FaultRule> FaultRuleFromJson(const nlohmann::json& json);
[[nodiscard]] responses::Fault FaultResponse(const FaultRule& rule);

}  // namespace sluice::admin
