// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sends messages of a subscription to its push endpoint, and applies the outcomes.

#include "core/messages/state.h"

namespace sluice::core {

/// Starts as many requests as the endpoint's limit (push_window.h) and the server's limit allow.
void SendPushes(MessageState& s, SubscriptionState& subscription);

}  // namespace sluice::core
