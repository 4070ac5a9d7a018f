// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads messages without leasing them:
//   POST /admin/v1/messages:peek {"subscription", "after", "page_size", "filter"}
//   POST /admin/v1/messages:tail {"topic", "after", "page_size", "filter"}
//
// Threading, ownership and failure: the rules in steps.h apply.

#include <cstddef>
#include <string_view>

#include "admin/messages/message_call.h"
#include "admin/steps.h"

namespace sluice::admin {

inline constexpr int kPeekPageDefault = 10;
inline constexpr int kTailPageDefault = 100;
inline constexpr int kPeekPageMax = 1000;
/// The maximum size of the data and attributes in one page. Messages that do not fit go on the next
/// page, but the first message is always included.
inline constexpr std::size_t kPeekBytesMax = std::size_t{4} << 20;
/// The limits on how many messages and bytes one `messages:peek` call with a filter reads. At
/// either limit, the peek returns its page even if the page is not full.
inline constexpr std::size_t kSearchMessagesMax = 50'000;
inline constexpr std::size_t kSearchBytesMax = std::size_t{64} << 20;

AsyncResponse PeekBacklog(Steps& steps, std::string_view body);
AsyncResponse TailTopic(Steps& steps, std::string_view body);

}  // namespace sluice::admin
