// SPDX-License-Identifier: Apache-2.0
#pragma once

// Delivers messages of a subscription to its receivers, which are its streams and waiting pulls.

#include <cstdint>

#include "core/messages/state.h"

namespace sluice::core {

/// Ends expired leases, and delivers messages to the subscription's receivers or push endpoint.
/// Then sets the timer for the next time that the subscription must be served. Returns an estimate
/// of the work that this took, in which examining one message counts as one.
std::uint64_t ServeSubscription(MessageState& s, SubscriptionState& subscription);

[[nodiscard]] bool IsStoppedForDisk(const MessageState& s, const SubscriptionState& sub);

}  // namespace sluice::core
