// SPDX-License-Identifier: Apache-2.0
#pragma once

// Periodic maintenance: expires messages, subscriptions and snapshots, and releases messages on
// disk that nothing needs any more.

#include "core/messages/state.h"

namespace sluice::core {

void RunMaintenance(MessageState& s);

/// Releases messages of the topic before the next maintenance, if the subscription is done with
/// thousands of them. They would fill the cache meanwhile.
void ReleaseEarly(MessageState& s, SubscriptionState& subscription);

}  // namespace sluice::core
