// SPDX-License-Identifier: Apache-2.0
#pragma once

// Counts the dead letters in a backlog by the subscription that they come from:
//   POST /admin/v1/messages:groups {"subscription", "filter"}
//
// Threading: `respond` runs on the worker, or at once for an invalid request.
// Failure: errors are JSON responses.

#include <cstddef>
#include <string_view>

#include "admin/json_response.h"
#include "admin/message_call.h"

namespace sluice::admin {

/// A call that reaches one of these returns what it has counted, with `is_complete` false.
inline constexpr std::size_t kGroupedMessagesMax = 100'000;
inline constexpr std::size_t kGroupedMessageBytesMax = std::size_t{256} << 20;
inline constexpr std::size_t kMessageGroupsMax = 1000;

void GroupBacklog(std::string_view body, const MessageCall& call, const Respond& respond);

}  // namespace sluice::admin
