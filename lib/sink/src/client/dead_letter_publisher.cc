// SPDX-License-Identifier: Apache-2.0
#include "client/dead_letter_publisher.h"

#include <algorithm>
#include <utility>

#include "base/message_names.h"
#include "client/client_address.h"
#include "sluice/gcp/transient.h"
#include "sluice/sink/failure.h"
#include "sluice/time.h"

namespace sluice::sink {
namespace {

constexpr Duration kPublishTimeout = absl::Seconds(60);  // of one attempt
constexpr int kAttempts = 8;
constexpr std::chrono::milliseconds kFirstBackoff{100};
constexpr std::chrono::milliseconds kLongestBackoff{10'000};

}  // namespace

DeadLetterPublisher::DeadLetterPublisher(PubSubDeadLetterSettings settings)
    : settings_(std::move(settings)), schedule_(kFirstBackoff, kLongestBackoff, kAttempts) {}

Status DeadLetterPublisher::Open(const HandlerContext& context) {
  const gcp::ServiceOptions place = ServiceOptionsOf(
      settings_.emulator_endpoint(), settings_.endpoint(), settings_.service_account_key_file());
  SLUICE_ASSIGN_OR_RETURN(std::unique_ptr<gcp::ChannelPool> pool,
                          gcp::ChannelPool::Make(gcp::AddressOf(place, gcp::kPubSubTarget), 1));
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
  attributes["dlq-error"] = DeadLetterError(origin.error);
  attributes["dlq-timestamp"] =
      absl::FormatTime(absl::RFC3339_full, wall_clock_.Now(), absl::UTCTimeZone());
  attributes["dlq-subtask"] = subtask_;
  auto publish = std::make_shared<Publish>();
  publish->request.set_topic(settings_.topic());
  *publish->request.add_messages() = std::move(message);
  held_.push_back(publish);
  gauges_->in_flight = static_cast<std::int64_t>(held_.size());
  Send(publish);
  const int bound = settings_.max_in_flight_messages();
  if (bound < 0 || held_.size() < static_cast<std::size_t>(bound)) return {};
  return WaitForAll();
}

Status DeadLetterPublisher::Flush() {
  SLUICE_RETURN_IF_ERROR(CheckOpen());
  return WaitForAll();
}

void DeadLetterPublisher::Close() {
  if (client_ == nullptr) return;
  if (client_->Close(absl::FromChrono(settings_.shutdown_timeout())) > 0) abandoned_->Add();
  client_.reset();
}

Status DeadLetterPublisher::CheckOpen() const {
  if (client_ != nullptr) return {};
  return FailedPrecondition("the dead-letter queue of {} is not open", settings_.topic());
}

void DeadLetterPublisher::Send(const std::shared_ptr<Publish>& publish) {
  client_->Send(gcp::kPublish, settings_.topic(), publish->request, kPublishTimeout,
                [publish, shared = shared_](Status status) {
                  const std::lock_guard lock(shared->mutex);
                  publish->status = std::move(status);
                  publish->phase = Publish::Phase::kAnswered;
                  ++shared->answers;
                  shared->changed.notify_one();
                });
}

/// Settles a publish or schedules its retry. Requires the mutex.
void DeadLetterPublisher::HandleResult(Publish& publish, env::MonotonicTime now) {
  publish.phase = Publish::Phase::kSettled;
  if (publish.status.ok()) {
    published_->Add();
  } else if (gcp::IsTransient(publish.status.code()) &&
             schedule_.MayRetryAfter(++publish.failures)) {
    publish.phase = Publish::Phase::kBackingOff;
    publish.due = now + schedule_.Jittered(publish.failures, random_);
  }
}

DeadLetterPublisher::Step DeadLetterPublisher::NextStep(env::MonotonicTime now,
                                                        env::MonotonicTime deadline) {
  Step step{.is_over = true, .wake = deadline, .to_send = {}};
  const std::lock_guard lock(shared_->mutex);
  shared_->answers = 0;
  for (const auto& publish : held_) {
    if (publish->phase == Publish::Phase::kAnswered) HandleResult(*publish, now);
    if (publish->phase == Publish::Phase::kBackingOff) {
      if (publish->due <= now && now < deadline) {
        publish->phase = Publish::Phase::kInFlight;
        step.to_send.push_back(publish);
      } else {
        step.wake = std::min(step.wake, publish->due);
      }
    }
    step.is_over = step.is_over && publish->phase == Publish::Phase::kSettled;
  }
  return step;
}

Status DeadLetterPublisher::WaitForAll() {
  if (held_.empty()) return {};
  const env::MonotonicTime begin = clock_.Now();
  const env::MonotonicTime deadline =
      env::After(begin, absl::FromChrono(settings_.flush_timeout()));
  for (;;) {
    const env::MonotonicTime now = clock_.Now();
    const Step step = NextStep(now, deadline);
    if (step.is_over || now >= deadline) break;
    for (const auto& publish : step.to_send) Send(publish);
    std::unique_lock lock(shared_->mutex);
    shared_->changed.wait_until(lock, step.wake, [this] { return shared_->answers > 0; });
  }
  const auto took =
      std::chrono::duration_cast<std::chrono::milliseconds>(clock_.Now() - begin).count();
  gauges_->last_wait_millis = took;
  gauges_->longest_wait_millis = std::max(gauges_->longest_wait_millis.load(), took);
  return TakeResult();
}

/// Returns the result of the wait and clears `held_` in any case.
Status DeadLetterPublisher::TakeResult() {
  const std::vector<std::shared_ptr<Publish>> held = std::exchange(held_, {});
  gauges_->in_flight = 0;
  const std::lock_guard lock(shared_->mutex);
  std::size_t unresolved = 0;
  std::string last_answer;
  for (const auto& publish : held) {
    if (publish->phase != Publish::Phase::kSettled) {
      ++unresolved;
      if (!publish->status.ok()) last_answer = Failure(publish->status).ToString();
    } else if (!publish->status.ok()) {
      return Status(publish->status.code(),
                    fmt::format("Publishing a dead letter to {} failed: {}", settings_.topic(),
                                Failure(publish->status).ToString()));
    }
  }
  if (unresolved == 0) return {};
  return DeadlineExceeded(
      "dead letters to {}: {} of {} publishes unresolved after the "
      "flush_timeout of {}{}{}",
      settings_.topic(), unresolved, held.size(),
      absl::FormatDuration(absl::FromChrono(settings_.flush_timeout())),
      last_answer.empty() ? "" : "; the last answer: ", last_answer);
}

}  // namespace sluice::sink
