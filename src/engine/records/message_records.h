// SPDX-License-Identifier: Apache-2.0
#pragma once

// The stored records of the messaging service, byte for byte as docs/format/records.md describes
// them.
//
// Threading: any thread may call these pure functions.
// Failure: decoders return the errors that task_records.h describes.

#include <string>
#include <string_view>

#include "core/messages/delivery_types.h"
#include "core/messages/ledger.h"
#include "core/messages/resources.h"
#include "core/messages/schema.h"
#include "sluice/status.h"

namespace sluice::engine {

[[nodiscard]] std::string EncodeTopic(const core::Topic& topic);
[[nodiscard]] StatusOr<core::Topic> DecodeTopic(std::string_view value);

[[nodiscard]] std::string EncodeExtent(const core::TopicExtent& extent);
[[nodiscard]] StatusOr<core::TopicExtent> DecodeExtent(std::string_view value);

[[nodiscard]] std::string EncodeSubscription(const core::Subscription& subscription);
[[nodiscard]] StatusOr<core::Subscription> DecodeSubscription(std::string_view value);

[[nodiscard]] std::string EncodeSnapshot(const core::Snapshot& snapshot);
[[nodiscard]] StatusOr<core::Snapshot> DecodeSnapshot(std::string_view value);

[[nodiscard]] std::string EncodeSchema(const core::Schema& schema);
[[nodiscard]] StatusOr<core::Schema> DecodeSchema(std::string_view value);

/// Encodes the end of a range of finished messages. The range's first sequence is in the key.
[[nodiscard]] std::string EncodeDoneThrough(core::MessageSequence last);
[[nodiscard]] StatusOr<core::MessageSequence> DecodeDoneThrough(std::string_view value);

[[nodiscard]] std::string EncodeDeliveryProgress(const core::DeliveryProgress& progress);
[[nodiscard]] StatusOr<core::DeliveryProgress> DecodeDeliveryProgress(std::string_view value);

}  // namespace sluice::engine
