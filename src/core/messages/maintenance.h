// SPDX-License-Identifier: Apache-2.0
#pragma once

// Runs the periodic maintenance. It expires messages, subscriptions and snapshots, applies the
// filters of idle subscriptions, and releases messages on disk that nothing needs any more.

#include "core/messages/state.h"

namespace sluice::core {

void RunMaintenance(MessageState& s);

/// Does one short step of filtering for idle subscriptions, so that unwanted messages do not stay
/// in their backlogs. Normally, a pull applies the filter to the messages that it reads. A
/// subscription is idle if no pull has read further since the last maintenance, and it is then
/// queued for these steps. Each step starts at most one load, and a process examines each message
/// only once in this way.
void RunFilterStep(MessageState& s);
/// Applies the filters of idle subscriptions to messages that were just loaded, before the cache
/// can evict them.
void FilterLoadedMessages(MessageState& s, TopicState& topic);

/// If the subscription is done with thousands of messages, this frees the topic's unneeded messages
/// at once (release.h). Otherwise they would fill the cache until the next maintenance.
void ReleaseEarly(MessageState& s, SubscriptionState& subscription);

}  // namespace sluice::core
