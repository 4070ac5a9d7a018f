// SPDX-License-Identifier: Apache-2.0
#pragma once

// Seeks to a time or a snapshot, and searches for the first message since a time.

#include <cstdint>

#include "core/messages/state.h"

namespace sluice::core {

/// Starts a search for the topic's first message that was published at or after `query.time`. The
/// search begins at `from`, and its result arrives in MessageMachine::TimeFound. Returns the number
/// of the query.
std::uint64_t StartTimeQuery(MessageState& s, TopicState& topic, MessageSequence from,
                             TimeQuery query);

}  // namespace sluice::core
