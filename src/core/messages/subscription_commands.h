// SPDX-License-Identifier: Apache-2.0
#pragma once

// Subscriptions as resources: create, update, get, list, delete, detach.

#include "core/messages/state.h"

namespace sluice::core {

/// Deletes the subscription with its receivers and records.
void EraseSubscription(MessageState& s, SubscriptionState& sub, RemovalCause cause);

}  // namespace sluice::core
