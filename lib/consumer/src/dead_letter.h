// SPDX-License-Identifier: Apache-2.0
#pragma once

// The copy of a message for its dead letter topic.
//
// Threading: any thread.

#include <google/pubsub/v1/pubsub.pb.h>

#include <string_view>

#include "base/dead_letter_attributes.h"
#include "sluice/consumer/message.h"

namespace sluice::consumer {

inline constexpr std::string_view kReasonHeader = kDeadLetterReasonAttribute;

/// With the attributes that the service adds to its own dead letters, and the reason.
[[nodiscard]] google::pubsub::v1::PubsubMessage DeadLetterCopy(const Message& message,
                                                               std::string_view reason);

}  // namespace sluice::consumer
