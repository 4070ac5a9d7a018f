// SPDX-License-Identifier: Apache-2.0
#pragma once

// Explains why a message was not delivered or why a subscription gets no messages, and returns
// messages of a backlog without leasing them:
//   GET  /admin/v1/explain/projects/P/topics/T
//   GET  /admin/v1/explain/projects/P/subscriptions/S[/messages/ID]
//   POST /admin/v1/messages:peek {"subscription": ..., "after": ID, "page_size": N}
//
// Threading: `answer` runs on the worker, or at once for an invalid request.
// Ownership: engine and worker outlive the response. Failure: errors are JSON responses.

#include <cstddef>
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "core/messages/explain_types.h"
#include "engine/engine.h"
#include "env/executor.h"
#include "front/net/http.h"

namespace sluice::admin {

inline constexpr int kPeekPageDefault = 10;
inline constexpr int kPeekPageMax = 1000;
/// Data and attributes in one page. The remaining messages are on the next one.
inline constexpr std::size_t kPeekBytesMax = std::size_t{4} << 20;

class MessageExplainer {
 public:
  using Answer = std::function<void(front::net::HttpResponse)>;

  MessageExplainer(engine::Engine& engine, env::Executor& worker)
      : engine_(engine), worker_(worker) {}

  /// Whether the path after `explain/` is the name of a topic or subscription.
  [[nodiscard]] static bool IsFor(std::string_view name);
  void Explain(std::string_view name, Answer answer);
  void Peek(std::string_view body, Answer answer);

 private:
  template <typename T, typename Render>
  void Ask(engine::MessageCommand command, Answer answer, Render render);

  engine::Engine& engine_;
  env::Executor& worker_;
};

[[nodiscard]] nlohmann::json SubscriptionToJson(const core::SubscriptionExplanation& e, Time now);

/// The outcome of a push request, such as `timed_out`.
[[nodiscard]] std::string_view NameOf(core::PushOutcome::Kind kind);

}  // namespace sluice::admin
