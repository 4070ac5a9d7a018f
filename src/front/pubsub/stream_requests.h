// SPDX-License-Identifier: Apache-2.0
#pragma once

// Checks and decodes the requests of a StreamingPull call. The first one opens the stream; all may
// contain acknowledgements and changes of deadlines.
//
// Threading: any thread. Failure: INVALID_ARGUMENT naming the field.

#include <optional>
#include <string>
#include <vector>

#include "api/pubsub/ack_id_sealer.h"
#include "base/compatibility.h"
#include "engine/message_commands.h"
#include "google/pubsub/v1/pubsub.pb.h"

namespace sluice::front {

/// The ids of one command, as in the request: the response confirms them.
struct StreamAckIds {
  std::vector<std::string> ids;
  bool is_acknowledgement = false;    // otherwise a change of deadlines
  bool may_have_invalid_ids = false;  // which do not end the stream
};
struct StreamAcks {
  engine::MessageCommand command;
  StreamAckIds of;
};

/// Decodes the first request, except for its acknowledgements and the sink. Errors may be marked by
/// UnlessMissing. Only strict mode refuses a lease of 1 to 9 seconds.
StatusOr<engine::OpenStream> DecodeStreamStart(
    const google::pubsub::v1::StreamingPullRequest& request, const Compatibility& compatibility);

/// Checks that a later request has no field that only the first one may have.
Status CheckLaterRequest(const google::pubsub::v1::StreamingPullRequest& request);
/// The new lease in a later request, if there is one.
[[nodiscard]] std::optional<Duration> NewLeaseIn(
    const google::pubsub::v1::StreamingPullRequest& request);

/// Adds the acknowledgements and changes of deadlines of a request to `acks`. After an error,
/// `acks` has those before the invalid part, which take effect. Moves the ids out of `request`.
Status DecodeStreamAcks(google::pubsub::v1::StreamingPullRequest&& request,
                        const SubscriptionName& subscription, const api::AckIdSealer& ids,
                        std::vector<StreamAcks>* acks);

}  // namespace sluice::front
