// SPDX-License-Identifier: Apache-2.0
#include "engine/commands.h"

#include <memory>
#include <utility>

namespace sluice::engine {
namespace {

/// The assignment operators of std::variant would take longer to compile than the rest of this
/// file.
template <typename Variant>
void Replace(Variant& target, Variant& value) noexcept {
  std::destroy_at(&target);
  std::construct_at(&target, std::move(value));
}

}  // namespace

Command::Command(const Command&) = default;
Command::Command(Command&&) noexcept = default;
Command& Command::operator=(Command other) noexcept {
  Replace(*this, other);
  return *this;
}
Command::~Command() = default;

Result::Result(const Result&) = default;
Result::Result(Result&&) noexcept = default;
Result& Result::operator=(Result other) noexcept {
  Replace(*this, other);
  return *this;
}
Result::~Result() = default;

ReturnMessages ReturnMessages::Of(const SubscriptionName& name,
                                  const core::PulledMessages& messages) {
  ReturnMessages command{name, {}};
  command.ids.reserve(messages.messages.size());
  for (const core::DeliveredMessage& message : messages.messages) {
    command.ids.push_back({messages.subscription, message.token});
  }
  return command;
}

MessageCommand::MessageCommand(const MessageCommand&) = default;
MessageCommand::MessageCommand(MessageCommand&&) noexcept = default;
MessageCommand& MessageCommand::operator=(MessageCommand other) noexcept {
  Replace(*this, other);
  return *this;
}
MessageCommand::~MessageCommand() = default;

MessageResult::MessageResult(const MessageResult&) = default;
MessageResult::MessageResult(MessageResult&&) noexcept = default;
MessageResult& MessageResult::operator=(MessageResult other) noexcept {
  Replace(*this, other);
  return *this;
}
MessageResult::~MessageResult() = default;

}  // namespace sluice::engine
