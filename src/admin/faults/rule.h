// SPDX-License-Identifier: Apache-2.0
#pragma once

// A rule that injects a fault into calls, and its JSON form:
//   {"method": "CreateTask", "when": "after_commit", "action": "drop_reply", "count": 1}
// docs/reference/admin-api.md describes all members.
//
// Pure values and functions; any thread. Failure: INVALID_ARGUMENT.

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
/// Longer than the default deadline of any client, but limited, so that the call's memory is freed.
inline constexpr Duration kDropHoldDefault = absl::Minutes(10);
inline constexpr Duration kFaultLastsMax = absl::Hours(24 * 366);
inline constexpr std::size_t kFaultMessageBytesMax = 1024;

struct FaultRule {
  enum class When : std::uint8_t {
    kBeforeCommit,  // before the call has any effect
    kAfterCommit,   // the call has succeeded and is durable; affects its response only
  };
  enum class Action : std::uint8_t { kFail, kDelay, kDropReply };

  std::uint64_t id = 0;  // set by the injector
  std::string method;    // "CreateTask", or "*" for all
  std::string resource;  // only calls for this resource or one inside it; empty: all
  When when = When::kBeforeCommit;
  Action action = Action::kFail;
  absl::StatusCode code = absl::StatusCode::kUnavailable;  // of kFail
  std::string message;                                     // of kFail
  /// kDelay: the delay. kDropReply: how long the call stays open without a response before it is
  /// cancelled; zero cancels it at once.
  Duration duration = absl::ZeroDuration();
  double probability = 1;              // of each call that matches
  std::optional<std::uint64_t> count;  // ends after this many hits; unset: never
  /// The rule ends this long after its first hit, by the server's clock; unset: never.
  std::optional<Duration> lasts;
  std::optional<Time> ends_at;  // set by the first hit
  std::uint64_t hits = 0;

  [[nodiscard]] bool has_ended(Time now) const {
    return (count.has_value() && hits >= *count) || (ends_at.has_value() && now >= *ends_at);
  }
  [[nodiscard]] bool AppliesTo(std::string_view named) const {
    return resource.empty() || (named.starts_with(resource) &&
                                (named.size() == resource.size() || named[resource.size()] == '/'));
  }
};

/// Errors: INVALID_ARGUMENT naming the member, the value and what is allowed.
StatusOr<FaultRule> FaultRuleFromJson(const nlohmann::json& json);
[[nodiscard]] responses::Fault FaultResponse(const FaultRule& rule);

}  // namespace sluice::admin
