// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements the commands that create, update, get, list and delete topics.

#include "core/messages/state.h"

namespace sluice::core {

/// Recomputes which schema revisions the topic accepts. Call it after the topic or its schema has
/// changed.
void UpdateAcceptedSchema(MessageState& s, TopicState& topic);

}  // namespace sluice::core
