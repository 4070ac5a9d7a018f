// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handlers that tail a topic (read its newest messages), that read, group and change the
// messages of a backlog, and that preview a seek.
//
// Threading, ownership and failure: the rules in handlers.h apply.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

AsyncResponse PeekMessages(Context& api, const Request& request, Steps& steps);
AsyncResponse TailMessages(Context& api, const Request& request, Steps& steps);
AsyncResponse GroupMessages(Context& api, const Request& request, Steps& steps);
AsyncResponse RedriveMessages(Context& api, const Request& request, Steps& steps);
AsyncResponse DeleteMessages(Context& api, const Request& request, Steps& steps);
AsyncResponse SetAsideMessages(Context& api, const Request& request, Steps& steps);
AsyncResponse RetryMessages(Context& api, const Request& request, Steps& steps);
AsyncResponse PreviewSeek(Context& api, const Request& request, Steps& steps);

}  // namespace sluice::admin::handlers
