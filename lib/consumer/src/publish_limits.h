// SPDX-License-Identifier: Apache-2.0
#pragma once

// Prepares a message for publishing and checks it against the service's limits, so that it cannot
// cause the rejection of the other messages in its request.
//
// Threading: pure functions. Failure: INVALID_ARGUMENT names the limit and the value.

#include <cstddef>
#include <string_view>

#include "sluice/consumer/broker.h"
#include "sluice/consumer/publisher_options.h"
#include "sluice/status.h"

namespace sluice::consumer {

// Of one request.
inline constexpr std::size_t kRequestMessagesMax = 1000;
inline constexpr std::size_t kRequestBytesMax = std::size_t{10} << 20;
// Of one message.
inline constexpr std::size_t kAttributesMax = 100;
inline constexpr std::size_t kAttributeNameMax = 256;
inline constexpr std::size_t kAttributeValueMax = 1024;
inline constexpr std::size_t kOrderingKeyMax = 1024;

Status CheckOptions(const PublisherOptions& options);

/// Applies `options`, and removes the fields that the service or a consumer has set.
Status PrepareMessage(PublishOptions options, pubsub::PubsubMessage* message);

/// Checks what Google rejects and Sluice accepts, if `broker` is Google's.
Status CheckGoogleLimits(const Broker& broker, std::string_view topic,
                         const pubsub::PubsubMessage& message);

}  // namespace sluice::consumer
