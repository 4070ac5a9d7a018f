// SPDX-License-Identifier: Apache-2.0
#pragma once

// Connects the Pub/Sub source of `sluice sink` to the simulated service. Where the real client
// blocks, this one runs the events of the simulation.
//
// Ownership: the machine and the service outlive the events of the run.

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "sim/consumer/connection.h"
#include "sink_runner/sources/subscription_client.h"

namespace sluice::sim::consumers {

/// The parts of a sink's process to which events may still refer after it has ended.
struct SinkMachine {
  SinkMachine(World* world, int id) : host(world, id) {}

  ClientHost host;
  std::optional<Connection> connection;
};

class SourceClient final : public sink_runner::SubscriptionClient {
 public:
  using OnDelivery = std::function<void(const gcp::Delivery&)>;

  SourceClient(SinkMachine* machine, Service* service, pubsub::Subscription subscription,
               OnDelivery on_delivery)
      : machine_(*machine),
        world_(machine->host.world()),
        service_(*service),
        subscription_(std::move(subscription)),
        on_delivery_(std::move(on_delivery)) {}

  [[nodiscard]] Time Now() const override { return world_.now(); }
  [[nodiscard]] env::MonotonicTime MonotonicNow() const override { return world_.Monotonic(); }

  StatusOr<pubsub::Subscription> GetSubscription() override {
    if (world_.scenario.is_restricted) return absl::PermissionDeniedError("it may only receive");
    return subscription_;
  }
  StatusOr<bool> Probe() override { return service_.Stats().backlog > 0; }

  void Start(gcp::SubscriberSettings settings) override {
    machine_.connection.emplace(&machine_.host, &service_,
                                consumer::ReceiverOptions{.subscription = settings.subscription,
                                                          .lease = settings.lease,
                                                          .held_max = settings.held_max,
                                                          .messages_max = settings.messages_max,
                                                          .on_change = [] {},
                                                          .flow = settings.flow});
    receiver_ = machine_.connection->MakeReceiver();
  }

  StatusOr<std::optional<gcp::Delivery>> Next(Duration timeout) override {
    const Time end = world_.now() + timeout;
    do {
      if (machine_.host.is_dead()) return Aborted("the process was killed");
      std::vector<gcp::Delivery> taken = receiver_->Take(1);
      if (taken.empty()) continue;
      on_delivery_(taken.front());
      return std::optional(std::move(taken.front()));
    } while (world_.loop.RunOne(end));
    return std::optional<gcp::Delivery>();
  }

  void Acknowledge(std::uint64_t lease, gcp::Subscriber::Settled settled) override {
    receiver_->Acknowledge(lease, std::move(settled));
  }
  void SetFlow(const gcp::FlowLimit& flow) override { receiver_->SetFlow(flow); }
  void Drain() override {
    if (world_.sabotage == Sabotage::kSkipDrain || !receiver_->Drain()) Stop();
  }
  void Stop() override { receiver_->Stop(); }
  std::size_t Close(Duration limit) override {
    receiver_->Close(limit);
    while (!machine_.connection->is_closed()) {
      SLUICE_CHECK(world_.loop.RunOne(world_.now() + 2 * limit), "a connection closes in time");
    }
    return 0;
  }
  [[nodiscard]] bool is_drained() const override { return receiver_->is_drained(); }
  [[nodiscard]] std::optional<gcp::SubscriptionProperties> properties() const override {
    return gcp::SubscriptionProperties{.is_exactly_once = world_.scenario.is_exactly_once,
                                       .is_ordered = world_.scenario.is_ordered};
  }

 private:
  SinkMachine& machine_;
  World& world_;
  Service& service_;
  const pubsub::Subscription subscription_;
  const OnDelivery on_delivery_;
  std::unique_ptr<consumer::Receiver> receiver_;
};

}  // namespace sluice::sim::consumers
