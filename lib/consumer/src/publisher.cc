// SPDX-License-Identifier: Apache-2.0
#include "sluice/consumer/publisher.h"

#include <cstdio>
#include <utility>

#include "base/counted.h"
#include "publish_limits.h"

namespace sluice::consumer {
namespace {

class BrokerTransport final : public gcp::PublishTransport {
 public:
  explicit BrokerTransport(Broker* broker) : broker_(*broker) {}

  void Send(const pubsub::PublishRequest& request, Duration timeout, Done done) override {
    broker_.Publish(request, timeout, std::move(done));
  }
  [[nodiscard]] env::MonotonicTime Now() const override { return broker_.timers().Now(); }
  void At(env::MonotonicTime when, absl::AnyInvocable<void()> function) override {
    broker_.timers().At(when, std::move(function));
  }
  StatusOr<std::string> ResolveTopic(const std::string& topic) override {
    return FullTopicName(broker_, topic);
  }

 private:
  Broker& broker_;
};

}  // namespace

Publisher::Publisher(std::shared_ptr<Broker> broker, PublisherOptions options)
    : format_(options.format),
      options_status_(CheckOptions(options)),
      broker_(std::move(broker)),
      batches_(std::make_shared<BrokerTransport>(broker_.get()),
               {.messages_max = options.messages_max,
                .bytes_max = options.bytes_max,
                .batch_delay = options.wait,
                .pending_bytes_max = options.pending_bytes_max,
                .total_timeout = options.timeout}) {}

Publisher::~Publisher() {
  const std::size_t unconfirmed =
      batches_.Abandon(broker_->CanCallerWait() ? kCloseLimit : absl::ZeroDuration());
  if (unconfirmed == 0) return;
  std::fprintf(stderr, "warning: a Publisher was destroyed without Close, and %s may be lost\n",
               Counted(unconfirmed, "unconfirmed message").c_str());
}

Future<StatusOr<Publisher::MessageId>> Publisher::Refused(const Status& status) {
  Promise<StatusOr<MessageId>> promise;
  promise.Set(status);
  return promise.future();
}

Future<StatusOr<Publisher::MessageId>> Publisher::Enqueue(std::string_view topic,
                                                          pubsub::PubsubMessage message,
                                                          PublishOptions options) {
  Status status = PrepareMessage(std::move(options), &message);
  if (status.ok()) status = CheckGoogleLimits(*broker_, topic, message);
  if (status.ok()) status = options_status_;
  if (!status.ok()) return Refused(status);
  Promise<StatusOr<MessageId>> promise;
  Future<StatusOr<MessageId>> future = promise.future();
  batches_.Publish(
      std::string(topic), std::move(message),
      [result = std::move(promise)](StatusOr<MessageId> id) mutable { result.Set(std::move(id)); });
  return future;
}

}  // namespace sluice::consumer
