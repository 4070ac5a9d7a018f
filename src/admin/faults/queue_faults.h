// SPDX-License-Identifier: Apache-2.0
#pragma once

// Two states of a queue that clients of Google's service cannot cause, for tests of applications:
//   disable-queue {"queue": Q}               accepts tasks but sends none until ResumeQueue
//   idle-queue {"queue": Q, "lasts": "5m"}   as after 30 days without use: beginning with the next
//                                            call, the queue returns NOT_FOUND for some time
// The first is the core's DISABLED state, the second a fault rule.
//
// Threading: pure functions, except for Finish, which adds the rule; any thread.

#include <cstdint>
#include <string_view>

#include "admin/faults/injector.h"
#include "base/names.h"
#include "engine/commands.h"
#include "net/http.h"
#include "sluice/status.h"

namespace sluice::admin {

/// Google documents "a few minutes".
inline constexpr Duration kReactivationDefault = absl::Minutes(5);

struct QueueFault {
  enum class Kind : std::uint8_t { kDisabled, kIdle };
  Kind kind = Kind::kDisabled;
  QueueName queue;
  Duration lasts = kReactivationDefault;  // of kIdle

  /// `verb` is disable-queue or idle-queue. Errors: INVALID_ARGUMENT; NOT_FOUND for another verb.
  static StatusOr<QueueFault> Parse(std::string_view verb, std::string_view body);

  /// The command to run first; it fails if the queue does not exist.
  [[nodiscard]] engine::Command Command() const;
  /// The response after the engine's reply.
  net::HttpResponse Finish(const engine::Reply& reply, FaultInjector& faults) const;
};

}  // namespace sluice::admin
