// SPDX-License-Identifier: Apache-2.0
#include "sim/push_endpoint.h"

#include <algorithm>

namespace sluice::sim {

PushEndpoint::PushEndpoint(MessageContext& context)
    : context_(context), success_percent_(context.world.random().Pick<std::uint64_t>(100, 80, 40)) {
  context.world.receivers().on_push = [this](const core::StartPush& push) { Serve(push); };
}

void PushEndpoint::Serve(const core::StartPush& push) {
  World& world = context_.world;
  Random& random = world.random();
  const auto slot = std::ranges::find_if(context_.subscriptions, [&](const SubscriptionSlot& each) {
    return each.id == push.subscription.id;
  });
  if (slot == context_.subscriptions.end() || slot->record == nullptr) {
    return world.Fail("a push from a subscription that does not exist: " + push.subscription.id);
  }
  SubscriptionRecord* record = slot->record;
  const LeaseId name{push.message.token.sequence, push.message.token.generation};
  world.Trace("push of {}: message {}", slot->id, name.message);
  ++world.report().counts["pushes"];
  Receiver receiver;
  receiver.owner = fmt::format("push {}", ++requests_);
  receiver.is_push = true;
  receiver.lease_min = receiver.lease_max = push.timeout;
  context_.checker.Received(*record, {ToReceivedMessage(push.message)}, receiver, world.now());

  using Kind = core::PushOutcome::Kind;
  core::PushOutcome outcome;
  const bool succeeds = context_.is_draining || random.Below(100) < success_percent_;
  outcome.kind = succeeds ? Kind::kAcknowledged
                          : random.Pick(Kind::kRefused, Kind::kTimedOut, Kind::kConnectionFailed);
  outcome.latency = outcome.kind == Kind::kTimedOut
                        ? push.timeout
                        : random.UpTo(random.OneIn(5) ? absl::Seconds(3) : absl::Milliseconds(100));
  outcome.latency = std::min(outcome.latency, push.timeout);
  world.loop().At(world.now() + outcome.latency,
                  [this, record, name, outcome, id = push.id, process_id = world.process_id()] {
                    if (process_id != context_.world.process_id()) return;
                    record->PushFinished(name, outcome.is_acknowledged(), context_.world.now());
                    context_.world.server().FinishPush(id, outcome);
                  });
}

}  // namespace sluice::sim
