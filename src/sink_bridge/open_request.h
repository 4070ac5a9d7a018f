// SPDX-License-Identifier: Apache-2.0
#pragma once

// The first request of a host: what the process is, and its options.
//
// Threading: pure functions.
// Failure: INVALID_ARGUMENT for another version, an unknown role, and a payload that is not a
// request.

#include <cstdint>
#include <string_view>

#include "sink_bridge/options.h"
#include "sluice/status.h"

namespace sluice::sink_bridge {

enum class Role : std::uint8_t { kWriter = 1, kCommitter = 2, kDeadLetterQueue = 3 };

struct OpenRequest {
  Role role = Role::kWriter;
  Options options;
};

/// The result refers to the payload.
[[nodiscard]] StatusOr<OpenRequest> ParseOpenRequest(std::string_view payload);

}  // namespace sluice::sink_bridge
