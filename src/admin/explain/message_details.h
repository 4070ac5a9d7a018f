// SPDX-License-Identifier: Apache-2.0
#pragma once

// Describes messages, the clients that receive them, and their failed pushes, for use in admin
// responses.
//
// Threading: the functions are pure, so any thread may call them.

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
  /// Whether the caller may see the data and attributes of messages, and the ordering keys of
  /// messages other than the one that it asked about.
  bool may_peek = false;
  /// Whether the caller may see the push endpoint, whose URL can contain a secret.
  bool may_read_endpoint = false;
  HeaderLines header_lines = {};  // of the subscription
};

/// Returns the message's id, publish time, ordering key, data and attributes.
[[nodiscard]] responses::Message MessageContent(const core::BatchedMessage& message);
/// Explains why the message is waiting. The result includes the data and attributes only if
/// `access.may_peek` is set.
[[nodiscard]] responses::Message MessageResponse(const core::MessageExplanation& message, Time now,
                                                 MessageAccess access);

[[nodiscard]] std::vector<responses::Reason> ReasonsOfWaits(
    const std::vector<core::MessageWait>& waits, Time now);
[[nodiscard]] std::string SummaryOfWaits(const std::vector<core::MessageWait>& waits, Time now);
[[nodiscard]] responses::Receiver ReceiverResponse(const core::ReceiverStats& receiver);

/// Returns the name of a push request's outcome, such as `timed_out`.
[[nodiscard]] std::string_view NameOf(core::PushOutcome::Kind kind);
/// Describes a failed push in one line, such as `HTTP 302, a redirect to /login`.
[[nodiscard]] std::string DescribePush(const core::PushOutcome& outcome, ResponseAccess access);
[[nodiscard]] responses::FailedPush FailedPushOf(const core::PushFailure& failure,
                                                 ResponseAccess access);
[[nodiscard]] std::vector<responses::FailedPush> FailedPushesOf(
    const std::vector<core::PushFailure>& failures, ResponseAccess access);

}  // namespace sluice::admin
