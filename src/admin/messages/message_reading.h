// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads messages without leasing them:
//   POST /admin/v1/messages:peek {"subscription", "after", "page_size", "filter"}
//   POST /admin/v1/messages:tail {"topic", "after", "page_size", "filter"}
//
// Threading: `respond` runs on the worker (a shared thread pool). If the request is invalid,
// `respond` runs immediately on the calling thread.
// Failure: errors are sent to the client as JSON responses.

#include <cstddef>
#include <string_view>

#include "admin/json_response.h"
#include "admin/messages/message_call.h"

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

void PeekBacklog(std::string_view body, const MessageCall& call, const Respond& respond);
void TailTopic(std::string_view body, const MessageCall& call, const Respond& respond);

}  // namespace sluice::admin
