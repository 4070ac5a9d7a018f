// SPDX-License-Identifier: Apache-2.0
#pragma once

// Delivers messages of a subscription to its receivers, which are its streams and waiting pulls.

#include "core/messages/state.h"

namespace sluice::core {

/// Ends expired leases, and delivers messages to the subscription's receivers or push endpoint.
/// Then sets the timer for the next time that the subscription must be served.
void ServeSubscription(MessageState& s, SubscriptionState& subscription);

}  // namespace sluice::core
