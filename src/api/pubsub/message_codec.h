// SPDX-License-Identifier: Apache-2.0
#pragma once

// Validates messages and converts them between the API and the stored format.
//
// Threading: thread-safe. Failure: INVALID_ARGUMENT naming the message, the limit and the value.

#include <cstddef>
#include <memory>
#include <string>

#include "api/pubsub/ack_id_sealer.h"
#include "api/pubsub/options.h"
#include "core/messages/delivery_types.h"
#include "core/messages/machine.h"
#include "google/pubsub/v1/pubsub.pb.h"

namespace sluice::api {

namespace pubsub = google::pubsub::v1;

inline constexpr int kMessagesMax = 1000;
inline constexpr int kAttributesMax = 100;
inline constexpr std::size_t kAttributeKeyMax = 256;
inline constexpr std::size_t kAttributeValueMax = 1024;
inline constexpr std::size_t kOrderingKeyMax = 1024;

/// Checks the number of messages, their total size (`bytes_max`), and for each message that it is
/// not empty and that its attributes and ordering key are within the limits.
Status CheckMessages(const google::protobuf::RepeatedPtrField<pubsub::PubsubMessage>& messages,
                     std::size_t bytes_max = kPublishBytesDefault);

/// Converts messages to the stored format. Requires: CheckMessages. With a schema, three attributes
/// are added that name it; `revisions` has the matching revision of each message.
std::shared_ptr<const core::MessagePayload> StoredMessages(
    const google::protobuf::RepeatedPtrField<pubsub::PubsubMessage>& messages,
    const core::AcceptedSchema& stamp, const std::vector<std::string>& revisions);

/// The message id in the API.
[[nodiscard]] std::string MessageId(core::MessageId id);

void EncodeMessage(const core::DeliveredMessage& message, pubsub::PubsubMessage* out);
void EncodeReceived(const AckIdSealer& ids, core::Incarnation subscription,
                    const core::DeliveredMessage& message, pubsub::ReceivedMessage* out);

}  // namespace sluice::api
