// SPDX-License-Identifier: Apache-2.0
#pragma once

// Messages, their receivers and their failed pushes in responses.
//
// Pure functions; any thread.

#include <string>
#include <string_view>
#include <vector>

#include "admin/explain/response.h"
#include "core/messages/explain_types.h"
#include "responses/messages.h"
#include "sluice/time.h"

namespace sluice::admin {

/// What the caller may read besides the explanation itself.
struct MessageAccess {
  ResponseAccess responses = ResponseAccess::kDenied;
  bool may_peek = false;  // data, attributes, and the ordering keys of other messages
};

/// Its id, publish time, ordering key, data and attributes.
[[nodiscard]] responses::Message MessageContent(const core::BatchedMessage& message);
/// Why it waits and, with `may_peek`, its content.
[[nodiscard]] responses::Message MessageResponse(const core::MessageExplanation& message, Time now,
                                                 MessageAccess access);

[[nodiscard]] std::vector<responses::Reason> ReasonsOfWaits(
    const std::vector<core::MessageWait>& waits, Time now);
[[nodiscard]] std::string SummaryOfWaits(const std::vector<core::MessageWait>& waits, Time now);
[[nodiscard]] responses::Receiver ReceiverResponse(const core::ReceiverStats& receiver);

/// The outcome of a push request, such as `timed_out`.
[[nodiscard]] std::string_view NameOf(core::PushOutcome::Kind kind);
/// One line, such as `HTTP 302, a redirect to /login`.
[[nodiscard]] std::string DescribePush(const core::PushOutcome& outcome, ResponseAccess access);
[[nodiscard]] responses::FailedPush FailedPushOf(const core::PushFailure& failure,
                                                 ResponseAccess access);
[[nodiscard]] std::vector<responses::FailedPush> FailedPushesOf(
    const std::vector<core::PushFailure>& failures, ResponseAccess access);

}  // namespace sluice::admin
