// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the calls `messages:*` share: commands to the engine, and the members of their requests.
//
// Threading: any thread; callbacks run on the worker. Ownership: engine and worker outlive the
// replies. Failure: INVALID_ARGUMENT naming the member.

#include <cstddef>
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "admin/text_filter.h"
#include "base/message_names.h"
#include "core/messages/batch.h"
#include "engine/engine.h"
#include "env/executor.h"

namespace sluice::admin {

/// Messages that one command reads or removes.
inline constexpr std::size_t kMessagesPerStep = 1000;

using MessageReply = StatusOr<engine::MessageResult>;

class MessageCall {
 public:
  MessageCall(engine::Engine& engine, env::Executor& worker) : engine_(&engine), worker_(&worker) {}

  void Submit(engine::MessageCommand command, std::function<void(const MessageReply&)> done) const;
  [[nodiscard]] Time now() const { return engine_->now(); }

 private:
  engine::Engine* engine_;
  env::Executor* worker_;
};

StatusOr<core::MessageId> ParseMessageId(std::string_view text);
/// The member `subscription`, which is required.
StatusOr<SubscriptionName> SubscriptionMember(const nlohmann::json& request);
/// The member `after`.
StatusOr<std::optional<core::MessageId>> AfterMember(const nlohmann::json& request);

/// Whether the text is in its data, ordering key, id, or an attribute written as `KEY=VALUE`.
[[nodiscard]] bool MessageMatches(const TextFilter& filter, const core::BatchedMessage& message);

/// The subscription that the attributes of a dead letter name. Any publisher can write them.
[[nodiscard]] std::optional<SubscriptionName> SourceOfLetter(const core::MessageView& message);

}  // namespace sluice::admin
