// SPDX-License-Identifier: Apache-2.0
#pragma once

// Lets users test their applications against two states of a queue. Both occur in Google's service,
// but clients cannot bring them about there:
//   disable-queue {"queue": Q}
//       The queue accepts tasks but sends none until ResumeQueue. This is the core's DISABLED
//       state.
//   idle-queue {"queue": Q, "lasts": "5m"}
//       The queue behaves as after 30 days without use: starting with the next call, it returns
//       NOT_FOUND for the given time. It is implemented as a rule of the FaultInjector.
//
// Threading: any thread may call these functions. They are pure, except that Finish adds the rule.

#include <cstdint>
#include <string_view>

#include "admin/faults/injector.h"
#include "base/names.h"
#include "engine/commands.h"
#include "net/http.h"
#include "sluice/status.h"

namespace sluice::admin {

/// How long an idle queue returns NOT_FOUND by default. Google documents "a few minutes".
inline constexpr Duration kReactivationDefault = absl::Minutes(5);

struct QueueFault {
  enum class Kind : std::uint8_t { kDisabled, kIdle };
  Kind kind = Kind::kDisabled;
  QueueName queue;
  Duration lasts = kReactivationDefault;  // Used only by kIdle.

  /// Parses a request. `verb` must be disable-queue or idle-queue.
  /// Errors: INVALID_ARGUMENT for an invalid body; NOT_FOUND for any other verb.
  static StatusOr<QueueFault> Parse(std::string_view verb, std::string_view body);

  /// Returns the command to submit before calling Finish. It fails if the queue does not exist.
  [[nodiscard]] engine::Command Command() const;
  /// Turns the engine's reply to that command into the response. For kIdle, also adds the rule to
  /// `faults`.
  net::HttpResponse Finish(const engine::Reply& reply, FaultInjector& faults) const;
};

}  // namespace sluice::admin
