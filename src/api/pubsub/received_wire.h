// SPDX-License-Identifier: Apache-2.0
#pragma once

// Serialises delivered messages straight from their stored form, as the field `received_messages`
// of a StreamingPullResponse. Building the generated classes first (EncodeReceived) gives an equal
// result, but costs five allocations and another copy for each message.
//
// Threading: thread-safe.

#include <cstddef>

#include "api/pubsub/ack_id_sealer.h"
#include "core/messages/delivery_types.h"

namespace sluice::api {

[[nodiscard]] std::size_t ReceivedWireBytes(const core::PulledMessages& messages);
/// Writes ReceivedWireBytes bytes, and returns their end.
char* WriteReceivedWire(const AckIdSealer& ids, const core::PulledMessages& messages, char* out);

}  // namespace sluice::api
