// SPDX-License-Identifier: Apache-2.0
#pragma once

// Makes sure that a dead letter topic keeps what is published to it. A topic that has neither a
// subscription nor retention accepts messages and discards them. `sluice sink` uses this, too.
//
// Threading: any thread but that of the broker's connection; blocks.

#include <functional>
#include <string>
#include <string_view>

#include "sluice/consumer/broker.h"
#include "sluice/status.h"

namespace sluice::consumer {

using LogFunction = std::function<void(std::string_view)>;

/// Creates the subscription `TOPIC-sub`, which never expires, unless it exists.
Status SubscribeToDeadLetters(Broker& broker, const std::string& topic, const LogFunction& log);

/// Checks the topic, and subscribes to it if that is necessary and `may_subscribe` is true.
/// Errors: FAILED_PRECONDITION if the topic would discard dead letters; NOT_FOUND. Any other error
/// means that the topic could not be checked.
Status KeepDeadLetters(Broker& broker, const std::string& topic, bool may_subscribe,
                       const LogFunction& log);

}  // namespace sluice::consumer
