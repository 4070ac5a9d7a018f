// SPDX-License-Identifier: Apache-2.0
#include "client/dead_letter_publisher.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/dead_letter_attributes.h"
#include "base/message_names.h"
#include "base/value_text.h"
#include "client/client_address.h"
#include "sluice/env/system.h"
#include "sluice/sink/failure.h"
#include "sluice/sink/mailbox.h"
#include "sluice/time.h"

namespace sluice::sink {
namespace {

constexpr gcp::BatchPublisherOptions kDeadLetterPublishing{.messages_max = 1,
                                                           .attempts_max = 8,
                                                           .attempt_timeout = absl::Seconds(60),
                                                           .attempt_timeout_max = absl::Seconds(60),
                                                           .backoff_multiplier = 2,
                                                           .backoff_jitter = 0.25};

}  // namespace

/// The messages between two waits. Their responses and retries are handled only in Wait, on the
/// caller's thread, so that an outage between two checkpoints does not exhaust the retries.
class DeadLetterPublisher::Round final : public gcp::PublishTransport {
 public:
  explicit Round(gcp::UnaryClient* client) : client_(*client) {}

  void Send(const google::pubsub::v1::PublishRequest& request, Duration timeout,
            Done done) override {
    client_.Send(
        gcp::kPublish, request.topic(), request, timeout,
        [this, mailbox = responses_, callback = std::move(done)](Status status) mutable {
          mailbox->Post([this, result = std::move(status), run = std::move(callback)]() mutable {
            run(ResponseOf(result));
          });
        });
  }
  [[nodiscard]] env::MonotonicTime Now() const override { return env::SteadyClock().Now(); }
  void At(env::MonotonicTime when, absl::AnyInvocable<void()> function) override {
    retries_.emplace(when, std::move(function));
  }

  /// Responses that have already arrived count even after the deadline.
  void Wait(env::MonotonicTime deadline) {
    while (resolved < offered) {
      const env::MonotonicTime wake =
          retries_.empty() ? deadline : std::min(deadline, retries_.begin()->first);
      if (responses_->RunOneUntil(wake)) continue;
      if (Now() >= deadline) return;
      if (!retries_.empty()) retries_.extract(retries_.begin()).mapped()();
    }
  }

  std::size_t offered = 0;
  std::size_t resolved = 0;
  Status failure;     // of the first message that could not be published
  Status last_error;  // of any attempt

 private:
  StatusOr<google::pubsub::v1::PublishResponse> ResponseOf(const Status& status) {
    if (!status.ok()) return last_error = status;
    google::pubsub::v1::PublishResponse response;
    response.add_message_ids();  // the id is not needed, so the real response is not parsed
    return response;
  }

  gcp::UnaryClient& client_;
  // Shared with the client's callbacks, which may outlive this object.
  const std::shared_ptr<ThreadMailbox> responses_ = std::make_shared<ThreadMailbox>();
  std::multimap<env::MonotonicTime, absl::AnyInvocable<void()>> retries_;
};

DeadLetterPublisher::DeadLetterPublisher(PubSubDeadLetterSettings settings)
    : settings_(std::move(settings)) {}

Status DeadLetterPublisher::Open(const HandlerContext& context) {
  const gcp::ServiceOptions service = ServiceOptionsOf(
      settings_.emulator_endpoint(), settings_.endpoint(), settings_.service_account_key_file());
  SLUICE_ASSIGN_OR_RETURN(std::unique_ptr<gcp::ChannelPool> pool,
                          gcp::ChannelPool::Make(gcp::AddressOf(service, gcp::kPubSubTarget), 1));
  SLUICE_RETURN_IF_ERROR(TopicName::Parse(settings_.topic()).status());
  client_ = std::make_unique<gcp::UnaryClient>(std::move(pool));
  subtask_ = std::to_string(context.subtask_index);
  MetricGroup& metrics = *context.metrics;
  published_ = &metrics.GetCounter("deadLettersPublished");
  abandoned_ = &metrics.GetCounter("deadLetterPublisherShutdownsAbandoned");
  metrics.SetGauge("inFlightDeadLetters", [f = gauges_] { return f->in_flight.load(); });
  metrics.SetGauge("deadLetterFlushMillis", [f = gauges_] { return f->last_wait_millis.load(); });
  metrics.SetGauge("longestDeadLetterFlushMillis",
                   [f = gauges_] { return f->longest_wait_millis.load(); });
  return {};
}

Status DeadLetterPublisher::Offer(const DeadLetterOrigin& origin,
                                  google::pubsub::v1::PubsubMessage message) {
  SLUICE_RETURN_IF_ERROR(CheckOpen());
  auto& attributes = *message.mutable_attributes();
  attributes["dlq-connector"] = std::string(origin.connector);
  attributes["dlq-destination"] = std::string(origin.destination);
  attributes[std::string(kDeadLetterErrorAttribute)] = DeadLetterError(origin.error);
  attributes["dlq-timestamp"] = PortableTimeText(env::SystemClock().Now(), "+00:00");
  attributes["dlq-subtask"] = subtask_;
  if (round_ == nullptr) {
    round_ = std::make_shared<Round>(client_.get());
    publisher_ = std::make_unique<gcp::BatchPublisher>(round_, kDeadLetterPublishing);
  }
  gauges_->in_flight = static_cast<std::int64_t>(++round_->offered);
  publisher_->Publish(settings_.topic(), std::move(message),
                      [round = round_.get(), count = published_](const StatusOr<std::string>& id) {
                        ++round->resolved;
                        round->failure.Update(id.status());
                        if (id.ok()) count->Add();
                      });
  const int bound = settings_.max_in_flight_messages();
  if (bound < 0 || round_->offered < static_cast<std::size_t>(bound)) return {};
  return WaitForAll();
}

Status DeadLetterPublisher::Flush() {
  SLUICE_RETURN_IF_ERROR(CheckOpen());
  return WaitForAll();
}

void DeadLetterPublisher::Close() {
  if (client_ == nullptr) return;
  if (client_->Close(absl::FromChrono(settings_.shutdown_timeout())) > 0) abandoned_->Add();
  publisher_.reset();
  round_.reset();
  client_.reset();
}

Status DeadLetterPublisher::CheckOpen() const {
  if (client_ != nullptr) return {};
  return FailedPrecondition("the dead-letter queue of {} is not open", settings_.topic());
}

Status DeadLetterPublisher::WaitForAll() {
  if (round_ == nullptr) return {};
  // However the wait ends, the round ends with it, and its unresolved messages are abandoned.
  const std::shared_ptr<Round> round = std::move(round_);
  const std::unique_ptr<gcp::BatchPublisher> publisher = std::move(publisher_);
  const Duration timeout = absl::FromChrono(settings_.flush_timeout());
  const env::MonotonicTime begin = round->Now();
  round->Wait(env::After(begin, timeout));
  const std::int64_t millis = absl::ToInt64Milliseconds(absl::FromChrono(round->Now() - begin));
  gauges_->last_wait_millis = millis;
  gauges_->longest_wait_millis = std::max(gauges_->longest_wait_millis.load(), millis);
  gauges_->in_flight = 0;
  if (!round->failure.ok()) {
    return WithMessage(round->failure,
                       fmt::format("Publishing a dead letter to {} failed: {}", settings_.topic(),
                                   Failure(round->failure).ToString()));
  }
  if (round->resolved == round->offered) return {};
  return DeadlineExceeded(
      "dead letters to {}: {} of {} publishes unresolved after the flush_timeout of {}{}",
      settings_.topic(), round->offered - round->resolved, round->offered,
      absl::FormatDuration(timeout),
      round->last_error.ok() ? "" : "; last error: " + Failure(round->last_error).ToString());
}

}  // namespace sluice::sink
