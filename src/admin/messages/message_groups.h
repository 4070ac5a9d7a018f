// SPDX-License-Identifier: Apache-2.0
#pragma once

// Counts the dead letters in a backlog by the subscription that they come from:
//   POST /admin/v1/messages:groups {"subscription", "filter"}
//
// Threading, ownership and failure: the rules in steps.h apply.

#include <cstddef>
#include <string_view>

#include "admin/messages/message_call.h"
#include "admin/steps.h"

namespace sluice::admin {

/// The limits on how many messages and bytes one call reads, and on how many groups it forms. A
/// call that reaches a limit returns what it has counted so far, with `is_complete` set to false.
inline constexpr std::size_t kGroupedMessagesMax = 100'000;
inline constexpr std::size_t kGroupedMessageBytesMax = std::size_t{256} << 20;
inline constexpr std::size_t kMessageGroupsMax = 1000;

AsyncResponse GroupBacklog(Steps& steps, std::string_view body);

}  // namespace sluice::admin
