// SPDX-License-Identifier: Apache-2.0
#pragma once

// Topics, subscriptions and queues that flags and environment variables declare in a short form.
// They are added to the declarations of the configuration file.
//
//   topics   TOPIC[:SUBSCRIPTION[~SECONDS][+HOST|PORT/PATH]...]
//            SECONDS is the acknowledgement deadline. The text after "+" makes a push subscription
//            to http://HOST:PORT/PATH; the port has a bar because a colon begins the next one.
//   queues   QUEUE[:RATE], where QUEUE is an id or a full name, and RATE is 10/s, 100/m or a number
//            a second
//
// Threading: pure functions. Failure: INVALID_ARGUMENT with the text and the reason.

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "config/messaging_declarations.h"
#include "config/queue_declaration.h"
#include "config/server_options.h"
#include "sluice/status.h"

namespace sluice::config {

/// Splits a list at commas and checks each entry. These are the parsers of the options.
StatusOr<std::vector<std::string>> ParseShortTopics(std::string_view text);
StatusOr<std::vector<std::string>> ParseShortQueues(std::string_view text);

/// Adds `topics` and `queues` of the options. A topic that is already declared keeps its settings;
/// a subscription or queue that is already declared is an error.
Status AddShortDeclarations(const ServerOptions& options, std::vector<QueueDeclaration>* queues,
                            MessagingDeclarations* messaging);

/// Adds what PUBSUB_PROJECT1 to PUBSUB_PROJECT99 declare: `PROJECT,TOPIC:SUBSCRIPTION,...`. Images
/// of Google's emulator take these variables. `read` is getenv or a fake.
Status AddEmulatorDeclarations(const std::function<const char*(const char*)>& read,
                               MessagingDeclarations* messaging);

}  // namespace sluice::config
