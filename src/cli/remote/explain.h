// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice explain NAME [MESSAGE_ID]`: explains why a task has not run yet or why a message was not
// delivered.

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "cli/common/admin_client.h"
#include "responses/tasks.h"
#include "sluice/status.h"

namespace sluice::cli {

/// The request for an explanation. `name` is that of a task, queue, subscription or topic.
/// `message` is the id of a message of the subscription, or empty.
[[nodiscard]] AdminRequest ExplainRequest(const std::string& server, std::string_view name,
                                          std::string_view message = "");

/// Prints the `webhook-id`, the URLs, the kept request and the failed attempts of a finished task,
/// as far as the response has them.
void PrintSentRequest(const responses::Task& task);

}  // namespace sluice::cli
