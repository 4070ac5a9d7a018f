// SPDX-License-Identifier: Apache-2.0
#pragma once

// Rows of the option table for the bounds of tasks and messages and for how messages are delivered.
//
// Threading: pure.

#include <vector>

#include "config/option_types.h"

namespace sluice::config {

/// `limits.*` of queues and tasks.
void AddTaskLimits(std::vector<Option>* table);
/// `pubsub.*`, and `limits.*` of topics, subscriptions and messages.
void AddMessaging(std::vector<Option>* table);

}  // namespace sluice::config
