// SPDX-License-Identifier: Apache-2.0
#include "core/messages/machine.h"

#include "core/messages/state.h"

namespace sluice::core {

MessageMachine::MessageMachine(const MessageLimits& limits, MessageLedger& ledger,
                               MessageEffects& effects)
    : state_(std::make_unique<MessageState>(limits, ledger, effects)) {}
MessageMachine::~MessageMachine() = default;

Incarnation MessageMachine::next_incarnation() const { return state_->next_incarnation; }

void MessageMachine::BeginIds(MessageId first) { state_->next_id = first; }

MessageId MessageMachine::next_id() const { return state_->next_id; }

MessageId MessageMachine::IdOf(Incarnation topic, MessageSequence sequence) const {
  return state_->topics_by_incarnation.at(topic)->ids.IdOf(sequence);
}

WorkBalance MessageMachine::Balance() const {
  WorkBalance balance = state_->balance;
  for (const auto& [name, sub] : state_->subscriptions) {
    balance.waiting += sub->machine->backlog();
    balance.completed += sub->machine->completed_count();
  }
  return balance;
}

}  // namespace sluice::core
