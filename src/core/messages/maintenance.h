// SPDX-License-Identifier: Apache-2.0
#pragma once

// Periodic maintenance: expires messages, subscriptions and snapshots, applies the filters of idle
// subscriptions, and releases messages on disk that nothing needs any more.

#include "core/messages/state.h"

namespace sluice::core {

void RunMaintenance(MessageState& s);

/// A pull applies the filter to the messages that it passes. A subscription whose cursor has stood
/// still since the last maintenance is queued instead, and its filter is applied in short steps,
/// each of which starts at most one load. A process examines each message once in this way.
void RunFilterStep(MessageState& s);
/// Applies these filters to the messages of a load, before the cache can evict them.
void FilterLoadedMessages(MessageState& s, TopicState& topic);

/// Releases messages of the topic before the next maintenance, if the subscription is done with
/// thousands of them. They would fill the cache meanwhile.
void ReleaseEarly(MessageState& s, SubscriptionState& subscription);

}  // namespace sluice::core
