// SPDX-License-Identifier: Apache-2.0
#pragma once

// A validated request for an action on one key.
//
// Pure functions; any thread. Failure: INVALID_ARGUMENT that names the member.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/tasks/flows/key_status.h"
#include "dispatch/outbound_policy.h"
#include "sluice/status.h"

namespace sluice::admin {

enum class KeyAction : std::uint8_t { kUpdate, kPause, kResume, kRetry, kErase };

/// Where an action continues. It is the page token.
struct KeyProgress {
  std::size_t phase = 0;
  Time began;
  core::Sequence sequence_end = 0;  // the action itself has created the later tasks; zero: unknown
  std::optional<core::ScheduleKey> after;  // within the phase

  [[nodiscard]] std::string ToToken() const;
};

struct KeyActionRequest {
  KeyAction action = KeyAction::kUpdate;
  core::KeyName name;
  core::KeyPatch patch;  // the first step
  std::optional<KeyProgress> progress;

  /// `verb` is the part of the path after `keys:`.
  static StatusOr<KeyActionRequest> Parse(std::string_view verb, std::string_view body,
                                          const dispatch::OutboundPolicy& policy);
};

}  // namespace sluice::admin
