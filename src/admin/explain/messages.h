// SPDX-License-Identifier: Apache-2.0
#pragma once

// Explains why a message was not delivered or why a subscription gets no messages, and returns
// messages of a backlog without leasing them:
//   GET  /admin/v1/explain/projects/P/topics/T
//   GET  /admin/v1/explain/projects/P/subscriptions/S[/messages/ID]
//   POST /admin/v1/messages:peek {"subscription": ..., "after": ID, "page_size": N}
//
// Threading: `respond` runs on the worker (a shared thread pool). If the request is invalid,
// `respond` runs immediately on the calling thread.
// Ownership: the engine and the worker must stay alive until the response is sent.
// Failure: errors are sent to the client as JSON responses.

#include <string_view>

#include "admin/explain/message_details.h"
#include "admin/explain/response.h"
#include "admin/json_response.h"
#include "admin/messages/message_call.h"
#include "admin/messages/message_reading.h"
#include "core/messages/explain_types.h"
#include "engine/engine.h"
#include "env/executor.h"
#include "responses/messages.h"

namespace sluice::admin {

class MessageExplainer {
 public:
  MessageExplainer(engine::Engine& engine, env::Executor& worker) : call_(engine, worker) {}

  /// Whether the path after `explain/` is the name of a topic or subscription.
  [[nodiscard]] static bool IsFor(std::string_view name);
  /// Returns the name of the topic or subscription with which `name` begins. `name` must already be
  /// percent-decoded.
  [[nodiscard]] static std::string_view ResourceOf(std::string_view name);

  void Explain(std::string_view name, MessageAccess access, const Respond& respond);
  /// Explains `name` to a caller who may read neither the responses of push endpoints nor the
  /// content of messages.
  void Explain(std::string_view name, const Respond& respond) { Explain(name, {}, respond); }

 private:
  MessageCall call_;
};

[[nodiscard]] responses::Subscription SubscriptionResponse(const core::SubscriptionExplanation& e,
                                                           Time now, MessageAccess access);

}  // namespace sluice::admin
