// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/subscription_client.h"

#include <utility>

#include "sluice/env/system.h"
#include "sluice/gcp/unary_client.h"

namespace sluice::sink_runner {
namespace {

namespace pubsub = google::pubsub::v1;

constexpr gcp::Method kGetSubscription{"/google.pubsub.v1.Subscriber/GetSubscription",
                                       "subscription"};
constexpr gcp::Method kPull{"/google.pubsub.v1.Subscriber/Pull", "subscription"};
constexpr gcp::Method kModifyAckDeadline{"/google.pubsub.v1.Subscriber/ModifyAckDeadline",
                                         "subscription"};
// The deadline of a unary call is short, because a stop has to wait for it.
constexpr Duration kCheckTimeout = absl::Seconds(5);

class GrpcSubscriptionClient final : public SubscriptionClient {
 public:
  GrpcSubscriptionClient(std::shared_ptr<gcp::ChannelPool> pool, std::string name)
      : pool_(std::move(pool)), name_(std::move(name)) {}

  [[nodiscard]] Time Now() const override { return env::SystemClock().Now(); }
  [[nodiscard]] env::MonotonicTime MonotonicNow() const override {
    return env::SteadyClock().Now();
  }

  StatusOr<pubsub::Subscription> GetSubscription() override {
    pubsub::GetSubscriptionRequest request;
    request.set_subscription(name_);
    return gcp::UnaryClient(pool_).Ask<pubsub::Subscription>(kGetSubscription, name_, request,
                                                             kCheckTimeout);
  }

  StatusOr<bool> Probe() override {
    gcp::UnaryClient client(pool_);
    pubsub::PullRequest pull;
    pull.set_subscription(name_);
    pull.set_max_messages(1);
    // Deprecated because it is slow for reading, but only it makes the service respond at once.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
    pull.set_return_immediately(true);
#pragma GCC diagnostic pop
    SLUICE_ASSIGN_OR_RETURN(const auto pulled,
                            client.Ask<pubsub::PullResponse>(kPull, name_, pull, kCheckTimeout));
    if (pulled.received_messages().empty()) return false;
    pubsub::ModifyAckDeadlineRequest nack;
    nack.set_subscription(name_);
    nack.add_ack_ids(pulled.received_messages(0).ack_id());
    client.Send(kModifyAckDeadline, name_, nack, kCheckTimeout, [](const Status& /*status*/) {});
    client.Close(kCheckTimeout);
    return true;
  }

  void Start(gcp::SubscriberSettings settings) override {
    subscriber_ = std::make_unique<gcp::Subscriber>(pool_, std::move(settings));
  }
  StatusOr<std::optional<gcp::Delivery>> Next(Duration timeout) override {
    return subscriber_->Next(timeout);
  }
  void Acknowledge(std::uint64_t lease, gcp::Subscriber::Settled settled) override {
    subscriber_->Acknowledge(lease, std::move(settled));
  }
  void SetFlow(const gcp::FlowLimit& flow) override { subscriber_->SetFlow(flow); }
  void Drain() override { subscriber_->Drain(); }
  void Stop() override { subscriber_->Stop(); }
  std::size_t Close(Duration limit) override { return subscriber_->Close(limit); }
  [[nodiscard]] bool is_drained() const override { return subscriber_->is_drained(); }
  [[nodiscard]] std::optional<gcp::SubscriptionProperties> properties() const override {
    return subscriber_->properties();
  }

 private:
  const std::shared_ptr<gcp::ChannelPool> pool_;
  const std::string name_;
  std::unique_ptr<gcp::Subscriber> subscriber_;
};

}  // namespace

StatusOr<std::unique_ptr<SubscriptionClient>> SubscriptionClient::Connect(
    const gcp::ServiceAddress& address, std::string subscription) {
  SLUICE_ASSIGN_OR_RETURN(auto pool, gcp::ChannelPool::Make(address, 1));
  return std::make_unique<GrpcSubscriptionClient>(std::move(pool), std::move(subscription));
}

}  // namespace sluice::sink_runner
