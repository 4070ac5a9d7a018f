// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/subscription_source.h"

#include <google/pubsub/v1/pubsub.pb.h>

#include <algorithm>
#include <utility>

#include "base/google_host.h"
#include "base/ordering_label.h"

namespace sluice::sink_runner {
namespace {

using google::pubsub::v1::PubsubMessage;

// How long a run waits at its end for the results of acknowledgements.
constexpr Duration kCloseTimeout = absl::Seconds(10);
// The same after a failure, where the only cost of a shorter wait is a later redelivery.
constexpr Duration kCloseTimeoutAfterFailure = absl::Seconds(2);

// Longer than the backoff of the subscriber's stream.
constexpr Duration kQuietTimeMax = absl::Seconds(16);
// At Google, an empty response does not prove that there is no backlog.
constexpr Duration kQuietTimeAtGoogle = absl::Seconds(10);
// A clean stop waits this long for a stream that neither delivers nor ends.
constexpr Duration kDrainTimeout = absl::Seconds(5);
// If this many messages have not become a task, the options are probably wrong.
constexpr std::int64_t kRationMax = 100;

gcp::FlowLimit ExactFlow(std::int64_t messages) {
  return {.messages = messages, .messages_min = messages, .is_strict = true};
}

Time PublishTimeOf(const PubsubMessage& message) {
  return absl::FromUnixSeconds(message.publish_time().seconds()) +
         absl::Nanoseconds(message.publish_time().nanos());
}

std::shared_ptr<const MessageMetadata> MetadataOf(PubsubMessage* message) {
  auto metadata = std::make_shared<MessageMetadata>();
  metadata->id = message->message_id();
  metadata->publish_time =
      absl::FormatTime(absl::RFC3339_full, PublishTimeOf(*message), absl::UTCTimeZone());
  metadata->ordering_key = std::move(*message->mutable_ordering_key());
  for (auto& [name, value] : *message->mutable_attributes()) {
    metadata->attributes.emplace(name, std::move(value));
  }
  return metadata;
}

bool IsAtGoogle(std::string_view target) {
  return IsGoogleHost(target.substr(0, target.rfind(':')));
}

bool HasOneAtATimeLabel(const google::pubsub::v1::Subscription& subscription) {
  const auto label = subscription.labels().find(std::string(kOrderingLabel));
  return label != subscription.labels().end() && label->second == kOneAtATime;
}

bool IsPermanent(const Status& status) {
  return absl::IsNotFound(status) || absl::IsPermissionDenied(status) ||
         absl::IsUnauthenticated(status) || absl::IsInvalidArgument(status) ||
         absl::IsUnimplemented(status);
}

}  // namespace

StatusOr<std::unique_ptr<SubscriptionSource>> SubscriptionSource::Make(
    SubscriptionSourceOptions options) {
  SLUICE_ASSIGN_OR_RETURN(
      auto client, SubscriptionClient::Connect(options.address, options.subscriber.subscription));
  return std::make_unique<SubscriptionSource>(std::move(options), std::move(client));
}

SubscriptionSource::SubscriptionSource(SubscriptionSourceOptions options,
                                       std::unique_ptr<SubscriptionClient> client)
    : options_(std::move(options)), client_(std::move(client)) {
  if (IsAtGoogle(options_.address.target)) quiet_time_ = kQuietTimeAtGoogle;
}

SubscriptionSource::~SubscriptionSource() { End(kCloseTimeoutAfterFailure); }

Status SubscriptionSource::Seek(const SourcePosition& position) {
  SLUICE_ASSIGN_OR_RETURN(taken_, TakenMessages::Decode(position.held));
  number_ = position.offset;
  return {};
}

void SubscriptionSource::StartSubscriber() {
  gcp::SubscriberSettings settings = options_.subscriber;
  const auto found = client_->GetSubscription();  // receiving needs no permission to read it
  const bool may_be_ordered = !found.ok() || found->enable_message_ordering();
  if (may_be_ordered && !IsAtGoogle(options_.address.target))
    key_waits_.emplace(found.ok() && HasOneAtATimeLabel(*found));
  // Without a policy, there are no attempts to use up. While the guard holds a message, the service
  // delivers no later ones of its ordering key.
  if (!found.ok() || found->has_dead_letter_policy())
    ration_ = may_be_ordered && options_.holds_failures ? kRationMax : 1;
  counts_attempts_ = ration_.has_value();
  if (ration_) settings.flow = ExactFlow(*ration_);
  client_->Start(std::move(settings));
  is_receiving_ = true;
  active_at_ = client_->MonotonicNow();
}

void SubscriptionSource::RequestAnother() {
  ration_ = std::max<std::int64_t>(*ration_, std::ssize(open_) + 1);
  client_->SetFlow(ExactFlow(*ration_));
  active_at_ = client_->MonotonicNow();
}

void SubscriptionSource::EndRationing() {
  ration_.reset();
  client_->SetFlow({.messages = options_.subscriber.messages_max, .messages_min = 0});
}

bool SubscriptionSource::Drain() {
  client_->Drain();
  is_draining_ = true;
  active_at_ = client_->MonotonicNow();
  return false;
}

std::optional<std::size_t> SubscriptionSource::SequenceOf(const std::string& ordering_key) const {
  if (ordering_key.empty() ||
      !client_->properties().value_or(gcp::SubscriptionProperties()).is_ordered)
    return std::nullopt;
  return std::hash<std::string>()(ordering_key);
}

bool SubscriptionSource::FollowsReturned(std::optional<std::size_t> sequence,
                                         std::uint64_t number) const {
  const auto first = sequence ? returned_keys_.find(*sequence) : returned_keys_.end();
  return first != returned_keys_.end() && first->second < number;
}

bool SubscriptionSource::IsDrained() const {
  return client_->is_drained() || client_->MonotonicNow() >= env::After(active_at_, kDrainTimeout);
}

StatusOr<RecordSource::Outcome> SubscriptionSource::Next(Duration timeout, Record* record) {
  if (!is_receiving_) StartSubscriber();
  for (;;) {
    ProcessAckResults();
    SLUICE_RETURN_IF_ERROR(error_);
    SLUICE_ASSIGN_OR_RETURN(std::optional<gcp::Delivery> delivery, client_->Next(timeout));
    if (!delivery) {
      return (is_draining_ ? IsDrained() : IsEmpty()) ? Outcome::kEnd : Outcome::kNotYet;
    }
    counts_attempts_ = delivery->attempt > 0;
    if (ration_ && !counts_attempts_) EndRationing();
    active_at_ = client_->MonotonicNow();
    PubsubMessage& message = delivery->message;
    record->sequence = SequenceOf(message.ordering_key());
    if (FollowsReturned(record->sequence, number_ + 1)) continue;
    MessageKey key{.id = message.message_id(),
                   .published_micros = ToMicros(PublishTimeOf(message))};
    // The subscriber suppresses redeliveries of messages that are still held, so this one was
    // settled.
    if (!taken_.Add(key)) {
      ++duplicates_;
      Acknowledge(delivery->lease, std::move(key));
      continue;
    }
    if (key_waits_)
      key_waits_->OnMessage(message.ordering_key(), PublishTimeOf(message), !open_.empty(),
                            client_->Now());
    if (!message.ordering_key().empty()) last_with_key_ = number_ + 1;
    record->place = fmt::format("{} message {}", options_.subscriber.subscription, key.id);
    record->is_too_long = false;
    const auto bytes =
        static_cast<std::int64_t>(message.ByteSizeLong());  // as counted by the subscriber
    record->text = std::move(*message.mutable_data());
    record->message = MetadataOf(&message);
    open_.push_back({.number = ++number_,
                     .lease = delivery->lease,
                     .bytes = bytes,
                     .key = std::move(key),
                     .sequence = record->sequence});
    open_bytes_ += open_.back().bytes;
    record->begin = {.source = 0, .offset = number_, .line = number_, .held = {}};
    return Outcome::kRecord;
  }
}

bool SubscriptionSource::is_quiet() const {
  return options_.stops_when_empty &&
         client_->MonotonicNow() >= env::After(active_at_, quiet_time_);
}

bool SubscriptionSource::IsEmpty() {
  if (!open_.empty() || !is_quiet()) return false;
  // A probe could catch one of the expected messages, which would cost that message an attempt.
  const bool is_probed = !expects_more_;
  if (is_probed && !ProbeFindsNothing()) return false;
  expects_more_ = options_.expects_more && options_.expects_more();
  if (expects_more_) active_at_ = client_->MonotonicNow();
  return is_probed && !expects_more_;
}

/// A stream is also silent while the service is unreachable, so a pull has to confirm it.
bool SubscriptionSource::ProbeFindsNothing() {
  // If there is a message, the stream is about to be reopened, and will deliver it.
  const StatusOr<bool> has_message = client_->Probe();
  if (has_message.ok() && !*has_message) return true;
  if (const Status& status = has_message.status(); IsPermanent(status)) {
    error_ = WithPrefix(options_.subscriber.subscription, status);
  }
  quiet_time_ = std::min(2 * quiet_time_, kQuietTimeMax);
  active_at_ = client_->MonotonicNow();
  return false;
}

SourcePosition SubscriptionSource::position() {
  ProcessAckResults();
  return {.source = 0, .offset = number_, .line = number_, .held = taken_.Encode(client_->Now())};
}

void SubscriptionSource::Return(const SourcePosition& begin) {
  const auto open = std::ranges::lower_bound(open_, begin.offset, {}, &Open::number);
  if (open == open_.end() || open->number != begin.offset) return;
  if (open->sequence) {
    std::uint64_t& first = returned_keys_.try_emplace(*open->sequence, open->number).first->second;
    first = std::min(first, open->number);
  }
  open_bytes_ -= open->bytes;
  taken_.Remove(open->key);
  open_.erase(open);  // returned to the service when the subscriber is closed
}

void SubscriptionSource::Settle(const SourcePosition& position) {
  if (key_waits_ && !open_.empty() && !is_half_full()) key_waits_->OnSettled(client_->Now());
  while (!open_.empty() && open_.front().number <= position.offset) {
    Open& open = open_.front();
    open_bytes_ -= open.bytes;
    // Otherwise it stays among the taken messages, so that a checkpoint prevents its second task.
    if (!FollowsReturned(open.sequence, open.number)) Acknowledge(open.lease, std::move(open.key));
    open_.pop_front();
    active_at_ = client_->MonotonicNow();  // the next message of its ordering key may follow
  }
}

RecordSource::Unsettled SubscriptionSource::unsettled() const {
  if (open_.empty()) return Unsettled::kNone;
  if (is_quiet()) return Unsettled::kMany;  // the run need not wait for its next checkpoint
  if (is_half_full()) return Unsettled::kMany;
  const bool holds_key = open_.front().number <= last_with_key_;
  return holds_key && key_waits_ && key_waits_->do_keys_wait() ? Unsettled::kBlocking
                                                               : Unsettled::kSome;
}

bool SubscriptionSource::is_half_full() const {
  return std::ssize(open_) * 2 >= options_.subscriber.messages_max ||
         open_bytes_ * 2 >= options_.subscriber.bytes_max;
}

bool SubscriptionSource::is_full() const {
  if (is_quiet() || (ration_ && std::ssize(open_) >= kRationMax)) return true;
  // The service counts bytes in its own way, and stops before a message that does not fit.
  return std::cmp_greater_equal(open_.size(), options_.subscriber.messages_max) ||
         open_bytes_ * 2 >= options_.subscriber.bytes_max;
}

void SubscriptionSource::Acknowledge(std::uint64_t lease, MessageKey key) {
  client_->Acknowledge(lease, [results = ack_results_, key = std::move(key)](Status status) {
    const env::MutexLock lock(results->mutex);
    results->list.emplace_back(key, std::move(status));
  });
}

void SubscriptionSource::ProcessAckResults() {
  std::vector<std::pair<MessageKey, Status>> results;
  {
    const env::MutexLock lock(ack_results_->mutex);
    results.swap(ack_results_->list);
  }
  for (const auto& [key, status] : results) {
    // A message whose acknowledgement failed is redelivered and recognized then.
    if (status.ok()) taken_.Remove(key);
    if (IsPermanent(status) && error_.ok()) {
      error_ = WithPrefix(
          fmt::format("{}: a message could not be acknowledged", options_.subscriber.subscription),
          status);
    }
  }
  if (has_checked_guarantee_ || !options_.wants_exactly_once || !is_receiving_) return;
  const std::optional<gcp::SubscriptionProperties> properties = client_->properties();
  has_checked_guarantee_ = properties.has_value();
  if (properties && !properties->is_exactly_once && options_.subscriber.warn) {
    options_.subscriber.warn(fmt::format(
        "{} does not have exactly-once delivery: a message that is redelivered after its "
        "acknowledgement is deduplicated only as long as the queue keeps the task's name",
        options_.subscriber.subscription));
  }
}

void SubscriptionSource::Stop() {
  if (is_receiving_) client_->Stop();
}

Status SubscriptionSource::Close() {
  End(kCloseTimeout);
  return error_;
}

void SubscriptionSource::End(Duration timeout) {
  if (!is_receiving_) return;
  const std::size_t open = client_->Close(timeout);
  if (open > 0 && options_.subscriber.warn) {
    options_.subscriber.warn(
        fmt::format("{}: {} acknowledgements were not confirmed; their messages may be redelivered",
                    options_.subscriber.subscription, open));
  }
  ProcessAckResults();
  is_receiving_ = false;
}

}  // namespace sluice::sink_runner
