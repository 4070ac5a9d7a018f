// SPDX-License-Identifier: Apache-2.0
#pragma once

// Runs the periodic maintenance. It expires messages, subscriptions and snapshots, applies the
// filters of idle subscriptions, and releases messages on disk that nothing needs any more.

#include "core/messages/state.h"

namespace sluice::core {

void RunMaintenance(MessageState& s);

/// Does one short step of filtering for idle subscriptions. Normally, a pull applies the filter to
/// the messages that it reads. If no pull has read further since the last maintenance, the
/// subscription is queued for these steps instead, so that unwanted messages do not stay in its
/// backlog. Each step starts at most one load, and a process examines each message only once in
/// this way.
void RunFilterStep(MessageState& s);
/// Applies the filters of idle subscriptions to messages that were just loaded, before the cache
/// can evict them.
void FilterLoadedMessages(MessageState& s, TopicState& topic);

/// Releases messages of the topic (release.h) without waiting for the next maintenance, if the
/// subscription is done with thousands of them. Otherwise these messages would fill the cache in
/// the meantime.
void ReleaseEarly(MessageState& s, SubscriptionState& subscription);

}  // namespace sluice::core
