// SPDX-License-Identifier: Apache-2.0
#pragma once

// Every subscription of a dead letter topic gets its own copy of a dead letter. This file decides
// which copy stands for the failed message, so that it is counted and redriven once. It never
// changes what a subscription delivers.
//
// A copy is a duplicate if the dead letter has been redriven, or if a subscription that comes first
// also holds it. Subscriptions without a filter come first, then those that no subscriber reads,
// and then the older ones. A subscription only comes before those of its own project, and if it has
// a filter, before those with the same filter. Where a limit is reached, a copy counts twice rather
// than not at all.
//
// Redrives are remembered only in memory.

#include "core/messages/state.h"

namespace sluice::core {

/// Requires: the message is in the backlog of `holder`.
[[nodiscard]] LetterCopy LetterCopyOf(const SubscriptionState& holder, MessageSequence sequence,
                                      const MessageView& message);

/// Returns how many messages of the backlog, from `oldest` on, are duplicates.
[[nodiscard]] std::uint64_t CountDuplicateLetters(const SubscriptionState& holder,
                                                  MessageSequence oldest);

/// Whether dead letters have been seen in the topic since the process started.
[[nodiscard]] bool HasSeenLetters(const TopicState& topic);

/// Remembers that a dead letter of the topic has been redriven or replaced.
void NoteLetterRedriven(TopicState& topic, MessageSequence letter);

}  // namespace sluice::core
