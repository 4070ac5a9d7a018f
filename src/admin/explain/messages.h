// SPDX-License-Identifier: Apache-2.0
#pragma once

// Explains why a message was not delivered or why a subscription gets no messages, and returns
// messages of a backlog without leasing them:
//   GET  /admin/v1/explain/projects/P/topics/T
//   GET  /admin/v1/explain/projects/P/subscriptions/S[/messages/ID]
//   POST /admin/v1/messages:peek {"subscription": ..., "after": ID, "page_size": N}
//
// Threading: `respond` runs on the worker, or at once for an invalid request.
// Ownership: engine and worker outlive the response. Failure: errors are JSON responses.

#include <cstddef>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "admin/json_response.h"
#include "core/messages/explain_types.h"
#include "engine/engine.h"
#include "env/executor.h"

namespace sluice::admin {

inline constexpr int kPeekPageDefault = 10;
inline constexpr int kPeekPageMax = 1000;
/// Data and attributes in one page. The remaining messages are on the next one.
inline constexpr std::size_t kPeekBytesMax = std::size_t{4} << 20;

class MessageExplainer {
 public:
  MessageExplainer(engine::Engine& engine, env::Executor& worker)
      : engine_(engine), worker_(worker) {}

  /// Whether the path after `explain/` is the name of a topic or subscription.
  [[nodiscard]] static bool IsFor(std::string_view name);
  void Explain(std::string_view name, const Respond& respond);
  void Peek(std::string_view body, const Respond& respond);

 private:
  template <typename T, typename Render>
  void Query(engine::MessageCommand command, const Respond& respond, Render render);

  engine::Engine& engine_;
  env::Executor& worker_;
};

[[nodiscard]] nlohmann::json SubscriptionToJson(const core::SubscriptionExplanation& e, Time now);

/// The outcome of a push request, such as `timed_out`.
[[nodiscard]] std::string_view NameOf(core::PushOutcome::Kind kind);

}  // namespace sluice::admin
