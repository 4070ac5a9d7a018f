// SPDX-License-Identifier: Apache-2.0
#include "core/messages/testing/message_machine_harness.h"

#include <algorithm>

#include "sluice/status.h"

namespace sluice::core::testing {

std::shared_ptr<const MessagePayload> TestPayload(const std::vector<TestMessage>& messages) {
  MessageWriter writer;
  for (const TestMessage& message : messages) {
    writer.Begin(message.key);
    for (const auto& [key, value] : message.attributes) writer.Attribute(key, value);
    writer.End(message.data);
  }
  return writer.Take();
}

std::vector<std::string> DataOf(const std::vector<DeliveredMessage>& messages) {
  std::vector<std::string> data;
  data.reserve(messages.size());
  for (const DeliveredMessage& each : messages) data.emplace_back(each.view().data());
  return data;
}

MessageMachineHarness::MessageMachineHarness(const MessageLimits& limits) : limits_(limits) {
  Restart();
}

void MessageMachineHarness::Restart() {
  if (machine_) next_incarnation_ = machine_->next_incarnation();
  effects_ = {};
  delivered_.clear();
  ends_.clear();
  pushes_.clear();
  machine_ = std::make_unique<MessageMachine>(limits_, ledger_, effects_);
  machine_->RestoreCounters(next_incarnation_, ++life_);
  for (const auto& [topic, extent] : ledger_.extents()) machine_->RestoreExtent(topic, extent);
  for (const auto& [topic, ids] : ledger_.ids()) {
    for (const IdBlock& block : ids.blocks()) machine_->RestoreIdBlock(topic, block);
  }
  for (const auto& [name, topic] : ledger_.topics()) machine_->RestoreTopic(topic);
  for (const auto& [name, schema] : ledger_.schemas()) machine_->RestoreSchema(schema);
  for (const auto& [name, snapshot] : ledger_.snapshots()) machine_->RestoreSnapshot(snapshot);
  for (const auto& [name, sub] : ledger_.subscriptions()) machine_->RestoreSubscription(sub);
  for (const auto& [delivery, records] : ledger_.deliveries()) {
    for (const auto& [first, last] : records.done) machine_->RestoreDone(delivery, {first, last});
  }
  for (const auto& [delivery, records] : ledger_.deliveries()) {
    for (const auto& [sequence, progress] : records.progress) {
      machine_->RestoreProgress(delivery, sequence, progress);
    }
  }
  machine_->Start(now_);
  ledger_.DropFromMemory();
}

bool MessageMachineHarness::Drain() {
  const Status verified = verifies_ ? machine_->Verify() : Status();
  SLUICE_CHECK(verified.ok(), Message(verified));
  const auto loads = std::exchange(effects_.loads, {});
  const auto queries = std::exchange(effects_.time_queries, {});
  for (DeliverMessages& hand : std::exchange(effects_.deliveries, {})) {
    auto& all = delivered_[hand.receiver];
    std::move(hand.messages.messages.begin(), hand.messages.messages.end(),
              std::back_inserter(all));
  }
  for (const EndReceiver& end : std::exchange(effects_.ends, {})) {
    ends_.emplace(end.receiver, end.status);
  }
  for (auto& each : std::exchange(effects_.pushes, {})) pushes_.push_back(std::move(each));
  for (auto& each : std::exchange(effects_.properties, {})) properties_.push_back(each);
  for (const LoadMessages& load : loads) {
    ++loads_;
    ledger_.Load(load);
    machine_->MessagesLoaded(load, now_);
  }
  for (const FindByTime& query : queries) {
    machine_->TimeFound(query, ledger_.FirstSince(query), now_);
  }
  return !loads.empty() || !queries.empty();
}

void MessageMachineHarness::Settle() {
  const bool is_in_steps = limits_.pause_min != absl::InfiniteDuration();
  do {
    machine_->Advance(now_);
  } while (Drain() || (is_in_steps && machine_->NextDeadline() <= now_));
  SLUICE_CHECK(machine_->NextDeadline() > now_, "what is due is done");
}

void MessageMachineHarness::RunFor(Duration span) {
  const Time until = now_ + span;
  Settle();
  while (machine_->NextDeadline() <= until) {
    now_ = std::max(now_, machine_->NextDeadline());
    Settle();
  }
  now_ = until;
  Settle();
}

Topic MessageMachineHarness::MakeTopic(std::string_view id, TopicConfig config) {
  const StatusOr<Topic> topic = machine_->CreateTopic(TestTopic(id), std::move(config));
  SLUICE_CHECK(topic.ok(), "the topic can be made");
  Settle();
  return *topic;
}

Subscription MessageMachineHarness::MakeSubscription(std::string_view id, std::string_view topic,
                                                     SubscriptionConfig config) {
  const StatusOr<Subscription> subscription =
      machine_->CreateSubscription(TestSubscription(id), TestTopic(topic), std::move(config), now_);
  SLUICE_CHECK(subscription.ok(), "the subscription can be made");
  Settle();
  return *subscription;
}

MessageSequence MessageMachineHarness::Publish(std::string_view topic,
                                               const std::vector<TestMessage>& messages) {
  const auto published = machine_->Publish(TestTopic(topic), TestPayload(messages), {}, now_);
  SLUICE_CHECK(published.ok() && std::holds_alternative<Published>(*published),
               "the messages can be published");
  Settle();
  return std::get<Published>(*published).first;
}

MessageSequence MessageMachineHarness::PublishData(std::string_view topic,
                                                   const std::vector<std::string>& data,
                                                   std::string_view key) {
  MessageSequence first = 0;
  for (const std::string& each : data) {
    const MessageSequence at = Publish(topic, {{each, std::string(key), {}}});
    if (first == 0) first = at;
  }
  return first;
}

StatusOr<ReceiverId> MessageMachineHarness::StartPull(std::string_view subscription,
                                                      std::size_t max, Duration wait) {
  StatusOr<ReceiverId> pull = machine_->Pull(TestSubscription(subscription), max, wait, now_);
  Settle();
  return pull;
}

std::vector<DeliveredMessage> MessageMachineHarness::Pull(std::string_view subscription,
                                                          std::size_t max) {
  const StatusOr<ReceiverId> pull = StartPull(subscription, max, absl::ZeroDuration());
  SLUICE_CHECK(pull.ok() && WasAnswered(*pull), "a pull that does not wait is answered");
  return Take(*pull);
}

StatusOr<StreamOpened> MessageMachineHarness::OpenStream(std::string_view subscription,
                                                         const StreamRequest& request) {
  StatusOr<StreamOpened> opened =
      machine_->OpenStream(TestSubscription(subscription), request, now_);
  Settle();
  return opened;
}

namespace {

std::vector<AckId> IdsOf(Incarnation subscription, const std::vector<DeliveredMessage>& messages) {
  std::vector<AckId> ids;
  ids.reserve(messages.size());
  for (const DeliveredMessage& each : messages) ids.push_back({subscription, each.token});
  return ids;
}

}  // namespace

std::vector<AckOutcome> MessageMachineHarness::Acknowledge(
    std::string_view subscription, const std::vector<DeliveredMessage>& messages) {
  const SubscriptionName name = TestSubscription(subscription);
  const auto report = machine_->Acknowledge(
      name, IdsOf(machine_->GetSubscription(name)->incarnation, messages), now_);
  SLUICE_CHECK(report.ok(), "the subscription exists");
  Settle();
  return report->outcomes;
}

std::vector<AckOutcome> MessageMachineHarness::Modify(std::string_view subscription,
                                                      const std::vector<DeliveredMessage>& messages,
                                                      Duration extension) {
  const SubscriptionName name = TestSubscription(subscription);
  const auto report = machine_->ModifyDeadlines(
      name, IdsOf(machine_->GetSubscription(name)->incarnation, messages), {&extension, 1}, now_);
  SLUICE_CHECK(report.ok(), "the subscription exists");
  Settle();
  return report->outcomes;
}

StatusOr<SeekCounts> MessageMachineHarness::PreviewSeek(const SubscriptionName& name,
                                                        const SeekTarget& target) {
  SLUICE_ASSIGN_OR_RETURN(const auto preview, machine_->PreviewSeek(name, target, now_));
  if (const auto* counts = std::get_if<SeekCounts>(&preview)) return *counts;
  const FindByTime query = effects_.time_queries.back();
  effects_.time_queries.pop_back();
  return machine_->TimeFound(query, ledger_.FirstSince(query), now_).value();
}

Status MessageMachineHarness::SeekToTime(std::string_view subscription, Time time) {
  const auto query = machine_->SeekToTime(TestSubscription(subscription), time, now_);
  Settle();
  return query.status();
}

Status MessageMachineHarness::SeekToSnapshot(std::string_view subscription,
                                             std::string_view snapshot) {
  Status status =
      machine_->SeekToSnapshot(TestSubscription(subscription), TestSnapshot(snapshot), now_);
  Settle();
  return status;
}

StatusOr<Snapshot> MessageMachineHarness::CreateSnapshot(std::string_view id,
                                                         std::string_view subscription) {
  for (;;) {
    StatusOr<Snapshot> snapshot =
        machine_->CreateSnapshot(TestSnapshot(id), TestSubscription(subscription), "", now_);
    const bool is_cold = !snapshot.ok() && IsColdRead(snapshot.status());
    Settle();
    if (!is_cold) return snapshot;
  }
}

void MessageMachineHarness::FinishPush(const StartPush& push, bool is_acknowledged) {
  PushOutcome outcome;
  outcome.kind = is_acknowledged ? PushOutcome::Kind::kAcknowledged : PushOutcome::Kind::kRefused;
  outcome.http_status = is_acknowledged ? 200 : 500;
  outcome.latency = absl::Milliseconds(10);
  machine_->PushFinished(push.id, outcome, now_);
  Settle();
}

SubscriptionStats MessageMachineHarness::Stats(std::string_view subscription) const {
  for (const SubscriptionStats& each : machine_->Stats()) {
    if (each.name == TestSubscription(subscription)) return each;
  }
  SLUICE_CHECK(false, "the subscription exists");
}

std::vector<DeliveredMessage> MessageMachineHarness::Take(ReceiverId receiver) {
  const auto found = delivered_.find(receiver);
  if (found == delivered_.end()) return {};
  return std::exchange(found->second, {});
}

std::optional<Status> MessageMachineHarness::EndOf(ReceiverId receiver) const {
  const auto found = ends_.find(receiver);
  if (found == ends_.end()) return std::nullopt;
  return found->second;
}

}  // namespace sluice::core::testing
