// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements the commands that create, update, get, list, delete and detach subscriptions.

#include "core/messages/state.h"

namespace sluice::core {

/// Deletes the subscription and its records, and ends its receivers. The messages in its backlog
/// are counted as removed for `cause`.
void EraseSubscription(MessageState& s, SubscriptionState& sub, RemovalCause cause);

}  // namespace sluice::core
