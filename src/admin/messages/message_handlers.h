// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handlers that tail a topic (read its newest messages), that group and change the messages of
// a backlog, and that preview a seek.
//
// Threading, ownership and failure: the rules in handlers.h apply.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

void TailMessages(Context& api, const Request& request, const Respond& respond);
void GroupMessages(Context& api, const Request& request, const Respond& respond);
void RedriveMessages(Context& api, const Request& request, const Respond& respond);
void DeleteMessages(Context& api, const Request& request, const Respond& respond);
void SetAsideMessages(Context& api, const Request& request, const Respond& respond);
void RetryMessages(Context& api, const Request& request, const Respond& respond);
void PreviewSeek(Context& api, const Request& request, const Respond& respond);

}  // namespace sluice::admin::handlers
