// SPDX-License-Identifier: Apache-2.0
#include "engine/lane/message_lane.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/cold_read.h"
#include "engine/recovery/restore_messages.h"

namespace sluice::engine {
namespace {

constexpr Duration kUnreadableRetry = absl::Seconds(10);

template <typename T>
Reply ToMessageReply(StatusOr<T> value) {
  if (!value.ok()) return value.status();
  return Result(MessageResult(*std::move(value)));
}
Reply ToMessageReply(const Status& status) {
  if (!status.ok()) return status;
  return Result(MessageResult(std::monostate{}));
}

// Clients name a time of the wall clock, which the engine's time may differ from.
void TranslateSeek(const EngineTime& time, MessageCommand* command) {
  auto* seek = std::get_if<Seek>(command);
  Time* target = seek == nullptr ? nullptr : std::get_if<Time>(&seek->target);
  if (target != nullptr) *target = time.WhenClockSays(*target);
}

}  // namespace

MessageLane::MessageLane(const core::MessageLimits& limits, std::size_t cache_bytes,
                         const LaneContext& context)
    : context_(context),
      ledger_(context.overlay, cache_bytes),
      machine_(limits, ledger_, effects_),
      publish_times_(context.reads, context.outbox) {}

Time MessageLane::NextDeadline() const {
  const Time next = machine_.NextDeadline();
  return unreadable_.empty() ? next : std::min(next, unreadable_.front().first);
}

Status MessageLane::Recover(const store::Store& store, const Checkpoint& checkpoint) {
  SLUICE_RETURN_IF_ERROR(RestoreMessages(store, checkpoint, &ledger_, &machine_));
  machine_.Start(now());
  return absl::OkStatus();
}

// --- Commands ---

class MessageLane::CommandRunner {
 public:
  CommandRunner(MessageLane& lane, Done& done)
      : lane_(lane), m_(lane.machine_), done_(done), now_(lane.now()) {}

  /// Nothing: an effect will reply, and `done` was moved from.
  using OptionalReply = std::optional<Reply>;

  OptionalReply operator()(const CreateTopic& c) {
    return ToMessageReply(m_.CreateTopic(c.name, c.config));
  }
  OptionalReply operator()(const UpdateTopic& c) {
    return ToMessageReply(m_.UpdateTopic(c.name, c.change));
  }
  OptionalReply operator()(const GetTopic& c) { return ToMessageReply(m_.GetTopic(c.name)); }
  OptionalReply operator()(const ListTopics& c) {
    return Reply(Result(MessageResult(m_.ListTopics(c.project, c.after_id, c.count_max))));
  }
  OptionalReply operator()(const DeleteTopic& c) { return ToMessageReply(m_.DeleteTopic(c.name)); }
  OptionalReply operator()(const ListTopicSubscriptions& c) {
    return ToMessageReply(m_.TopicSubscriptions(c.topic, c.after, c.count_max));
  }
  OptionalReply operator()(const ListTopicSnapshots& c) {
    return ToMessageReply(m_.TopicSnapshots(c.topic, c.after, c.count_max));
  }
  OptionalReply operator()(const Publish& c) {
    auto published = m_.Publish(c.topic, c.messages, c.checked, now_);
    if (!published.ok()) return Reply(published.status());
    if (const auto* done = std::get_if<core::Published>(&*published)) {
      lane_.stats_.published += done->count;
      lane_.stats_.published_bytes += c.messages->bytes().size();
      return Reply(Result(MessageResult(*done)));
    }
    return Reply(Result(MessageResult(std::get<core::SchemaCheckNeeded>(*std::move(published)))));
  }
  OptionalReply operator()(const CreateSubscription& c) {
    return ToMessageReply(m_.CreateSubscription(c.name, c.topic, c.config, now_));
  }
  OptionalReply operator()(const UpdateSubscription& c) {
    return ToMessageReply(m_.UpdateSubscription(c.name, c.change, now_));
  }
  OptionalReply operator()(const GetSubscription& c) {
    return ToMessageReply(m_.GetSubscription(c.name));
  }
  OptionalReply operator()(const ListSubscriptions& c) {
    return Reply(Result(MessageResult(m_.ListSubscriptions(c.project, c.after_id, c.count_max))));
  }
  OptionalReply operator()(const DeleteSubscription& c) {
    return ToMessageReply(m_.DeleteSubscription(c.name));
  }
  OptionalReply operator()(const ExemptFromExpiration& c) {
    m_.ExemptFromExpiration(c.names);
    return ToMessageReply(absl::OkStatus());
  }
  OptionalReply operator()(const DetachSubscription& c) {
    return ToMessageReply(m_.DetachSubscription(c.name));
  }
  OptionalReply operator()(const Pull& c) {
    const StatusOr<core::ReceiverId> receiver = m_.Pull(c.name, c.messages_max, c.wait, now_);
    if (!receiver.ok()) return Reply(receiver.status());
    lane_.pulls_.emplace(*receiver, std::move(done_));
    return std::nullopt;
  }
  OptionalReply operator()(const Acknowledge& c) {
    return ToMessageReply(m_.Acknowledge(c.name, c.ids, now_));
  }
  OptionalReply operator()(const ModifyAckDeadlines& c) {
    return ToMessageReply(m_.ModifyDeadlines(c.name, c.ids, c.extensions, now_));
  }
  OptionalReply operator()(const ReturnMessages& c) {
    return ToMessageReply(m_.Return(c.name, c.ids, now_));
  }
  OptionalReply operator()(const OpenStream& c) {
    const StatusOr<core::StreamOpened> opened = m_.OpenStream(c.name, c.request, now_);
    if (opened.ok()) lane_.streams_.emplace(opened->stream, c.sink);
    return ToMessageReply(opened);
  }
  OptionalReply operator()(const SetStreamLease& c) {
    m_.SetStreamLease(c.stream, c.lease);
    return ToMessageReply(absl::OkStatus());
  }
  OptionalReply operator()(const KeepStreamAlive& c) {
    m_.KeepStreamAlive(c.stream, now_);
    return ToMessageReply(absl::OkStatus());
  }
  OptionalReply operator()(const StreamWritten& c) {
    m_.StreamWritten(c.stream, c.bytes);
    if (c.is_stalled && m_.IsShortOfStreamMemory(c.stream))
      return ToMessageReply(ResourceExhausted("other streams need the memory"));
    return ToMessageReply(absl::OkStatus());
  }
  OptionalReply operator()(const CloseStream& c) {
    m_.CloseStream(c.stream);
    lane_.streams_.erase(c.stream);
    return ToMessageReply(absl::OkStatus());
  }
  OptionalReply operator()(const Seek& c) {
    if (c.is_preview) return Preview(c);
    if (const auto* snapshot = std::get_if<SnapshotName>(&c.target)) {
      return ToMessageReply(m_.SeekToSnapshot(c.name, *snapshot, now_));
    }
    const StatusOr<std::uint64_t> query = m_.SeekToTime(c.name, std::get<Time>(c.target), now_);
    if (!query.ok()) return Reply(query.status());
    if (*query == 0) return ToMessageReply(absl::OkStatus());
    lane_.seeks_.emplace(*query, std::move(done_));
    return std::nullopt;
  }
  OptionalReply operator()(const CreateSnapshot& c) {
    return ToMessageReply(m_.CreateSnapshot(c.name, c.subscription, c.shown, now_));
  }
  OptionalReply operator()(const UpdateSnapshot& c) {
    return ToMessageReply(m_.UpdateSnapshot(c.name, c.change));
  }
  OptionalReply operator()(const GetSnapshot& c) { return ToMessageReply(m_.GetSnapshot(c.name)); }
  OptionalReply operator()(const ListSnapshots& c) {
    return Reply(Result(MessageResult(m_.ListSnapshots(c.project, c.after_id, c.count_max))));
  }
  OptionalReply operator()(const DeleteSnapshot& c) {
    return ToMessageReply(m_.DeleteSnapshot(c.name));
  }
  OptionalReply operator()(const CreateSchema& c) {
    return ToMessageReply(m_.CreateSchema(c.name, c.draft, now_));
  }
  OptionalReply operator()(const GetSchema& c) { return ToMessageReply(m_.GetSchema(c.name)); }
  OptionalReply operator()(const ListSchemas& c) {
    return Reply(Result(MessageResult(m_.ListSchemas(c.project, c.after_id, c.count_max))));
  }
  OptionalReply operator()(const CommitSchema& c) {
    return ToMessageReply(m_.CommitSchema(c.name, c.draft, now_));
  }
  OptionalReply operator()(const RollbackSchema& c) {
    return ToMessageReply(m_.RollbackSchema(c.name, c.revision, now_));
  }
  OptionalReply operator()(const DeleteSchemaRevision& c) {
    return ToMessageReply(m_.DeleteSchemaRevision(c.name, c.revision));
  }
  OptionalReply operator()(const DeleteSchema& c) {
    return ToMessageReply(m_.DeleteSchema(c.name));
  }
  OptionalReply operator()(const GetMessagePolicy& c) {
    return ToMessageReply(m_.GetPolicy(c.resource));
  }
  OptionalReply operator()(const SetMessagePolicy& c) {
    return ToMessageReply(m_.SetPolicy(c.resource, c.bytes, c.revision));
  }
  OptionalReply operator()(const CollectMessageStats& c) {
    lane_.publish_times_.Reply(m_.Stats(c.after, c.count_max), std::move(done_));
    return std::nullopt;
  }
  OptionalReply operator()(const PeekMessages& c) {
    return ToMessageReply(m_.Peek(c.name, c.after, c.count_max, now_));
  }
  OptionalReply operator()(const TailMessages& c) {
    return ToMessageReply(m_.Tail(c.name, c.after, c.count_max, now_));
  }
  OptionalReply operator()(const RedriveMessages& c) {
    auto redriven = m_.Redrive(c.name, *c.request, now_);
    if (!redriven.ok()) return Reply(redriven.status());
    return std::visit([](auto& each) { return Reply(Result(MessageResult(std::move(each)))); },
                      *redriven);
  }
  OptionalReply operator()(const DeleteMessages& c) {
    return ToMessageReply(
        m_.DeleteMessages(c.name, c.incarnation, c.messages, now_, c.are_replaced));
  }
  OptionalReply operator()(const EraseMessages& c) {
    Reply reply = ToMessageReply(m_.EraseMessages(c.messages, now_));
    if (reply.ok()) lane_.count_erasure_();
    return reply;
  }
  OptionalReply operator()(const SetAsideMessages& c) {
    return ToMessageReply(m_.SetAside(c.name, c.incarnation, c.messages, now_));
  }
  OptionalReply operator()(const RetryMessages& c) {
    return ToMessageReply(m_.RetryMessages(c.name, c.incarnation, c.messages, now_));
  }
  OptionalReply operator()(const ExplainSubscription& c) {
    StatusOr<core::SubscriptionExplanation> explanation = m_.Explain(c.name, c.message, now_);
    if (!explanation.ok()) return Reply(explanation.status());
    lane_.publish_times_.Reply(*std::move(explanation), std::move(done_));
    return std::nullopt;
  }
  OptionalReply operator()(const ExplainTopic& c) {
    return ToMessageReply(m_.ExplainTopic(c.name));
  }
  OptionalReply operator()(const ListResourceNames& /*command*/) {
    return Reply(Result(MessageResult(m_.ResourceNames())));
  }

 private:
  OptionalReply Preview(const Seek& c) {
    const auto preview = m_.PreviewSeek(c.name, c.target, now_);
    if (!preview.ok()) return Reply(preview.status());
    if (const auto* counts = std::get_if<core::SeekCounts>(&*preview)) {
      return Reply(Result(MessageResult(*counts)));
    }
    lane_.seeks_.emplace(std::get<std::uint64_t>(*preview), std::move(done_));
    return std::nullopt;
  }

  MessageLane& lane_;
  core::MessageMachine& m_;
  Done& done_;
  const Time now_;
};

void MessageLane::Handle(MessageCommand command, Done done) {
  TranslateSeek(context_.time, &command);
  Run({std::move(command), std::move(done)});
}

Reply MessageLane::PublishNow(const Publish& command) {
  Done unused;
  Reply reply = CommandRunner(*this, unused)(command).value();
  DrainEffects();
  return reply;
}

void MessageLane::Run(WaitingCommand work) {
  const std::uint64_t removed_before = effects_.removals.total();
  IgnoreError(machine_.TakeDamageMet(), "it concerns earlier work");
  std::optional<Reply> reply = std::visit(CommandRunner(*this, work.done), work.command);
  if (Status damage = machine_.TakeDamageMet();
      !damage.ok() && reply && core::IsColdRead(reply->status()))
    reply = Reply(std::move(damage));
  if (reply && reply->ok()) (*reply)->removed = effects_.removals.total() - removed_before;
  if (reply && !reply->ok() && core::IsColdRead(reply->status())) {
    cold_.push_back(std::move(work));
  } else if (reply) {
    const auto* ack = std::get_if<Acknowledge>(&work.command);
    context_.outbox.AddReply(std::move(work.done), *std::move(reply),
                             ack == nullptr || ack->is_awaited);
  }
}

// --- Effects ---

void MessageLane::FinishRound() {
  while (!unreadable_.empty() && unreadable_.front().first <= now()) {
    const core::LoadMessages load = unreadable_.front().second;
    unreadable_.pop_front();
    FinishLoad(load);
  }
  machine_.Advance(now());
  DrainEffects();
  ledger_.cache().Trim();
}

void MessageLane::OnPushFinished(core::PushId id, const core::PushOutcome& outcome) {
  ++stats_.pushes_ended[static_cast<std::size_t>(outcome.kind)];
  machine_.PushFinished(id, outcome, now());
}

void MessageLane::DrainEffects() {
  DrainReceiverEffects();
  for (core::StartPush& push : std::exchange(effects_.pushes, {})) {
    ++stats_.pushes;
    context_.outbox.AddAction([&host = context_.host, push = std::move(push)]() mutable {
      host.StartPush(std::move(push));
    });
  }
  for (core::LoadMessages& load : std::exchange(effects_.loads, {})) {
    ++stats_.loads;
    read_ahead_.Plan(&load);
    context_.reads.Request(MessageRead(load));
  }
  for (const core::FindByTime& query : std::exchange(effects_.time_queries, {})) {
    first_unstored_[query.query] = ledger_.cache().FirstUnstored(query.topic, query.time);
    context_.reads.Request(MessageRead(query));
  }
  Notify(effects_.unread_dead_letters, &LaneHost::OnUnreadDeadLetters);
  Notify(effects_.expired, &LaneHost::OnSubscriptionExpired);
  Notify(effects_.failed_pushes, &LaneHost::OnPushFailed);
  context_.Report(&effects_.removals);
}

template <typename Event>
void MessageLane::Notify(std::vector<Event>& events, void (LaneHost::*notify)(const Event&)) {
  for (Event& event : std::exchange(events, {})) {
    context_.outbox.AddAction(
        [&host = context_.host, notify, event = std::move(event)] { (host.*notify)(event); });
  }
}

void MessageLane::DrainReceiverEffects() {
  for (core::DeliverMessages& hand : std::exchange(effects_.deliveries, {})) Deliver(hand);
  for (const core::SendProperties& tell : std::exchange(effects_.properties, {})) {
    const auto stream = streams_.find(tell.receiver);
    if (stream == streams_.end()) continue;
    context_.outbox.AddAction(
        [sink = stream->second, properties = tell.properties] { sink->OnProperties(properties); });
  }
  for (core::EndReceiver& end : std::exchange(effects_.ends, {})) {
    if (const auto pull = pulls_.find(end.receiver); pull != pulls_.end()) {
      context_.outbox.AddReply(std::move(pull->second), std::move(end.status));
      pulls_.erase(pull);
    } else if (const auto stream = streams_.find(end.receiver); stream != streams_.end()) {
      context_.outbox.AddAction([sink = std::move(stream->second), status = std::move(end.status)] {
        sink->OnEnd(status);
      });
      streams_.erase(stream);
    }
  }
}

void MessageLane::Deliver(core::DeliverMessages& hand) {
  stats_.delivered += hand.messages.messages.size();
  if (const auto pull = pulls_.find(hand.receiver); pull != pulls_.end()) {
    context_.outbox.AddReply(std::move(pull->second),
                             Result(MessageResult(std::move(hand.messages))));
    pulls_.erase(pull);
    return;
  }
  const auto stream = streams_.find(hand.receiver);
  if (stream == streams_.end()) return;  // closed meanwhile: the leases run out
  context_.outbox.AddAction([sink = stream->second, messages = std::move(hand.messages)]() mutable {
    sink->OnMessages(std::move(messages));
  });
}

void MessageLane::EndWaitingPulls(bool is_hand_over) {
  for (auto& [receiver, done] : std::exchange(pulls_, {})) {
    done(is_hand_over ? Reply(Result(MessageResult(core::PulledMessages())))
                      : Unavailable("the server is stopping"));
  }
}

// --- Reads ---

void MessageLane::OnRead(const MessageRead& read, MessagesFound& found) {
  if (const auto* load = std::get_if<core::LoadMessages>(&read)) {
    OnLoaded(*load, found);
  } else if (const auto* query = std::get_if<core::FindByTime>(&read)) {
    OnFoundByTime(*query, found.first);
  } else {
    publish_times_.OnRead(std::get<FindPublishTimes>(read), found.times);
  }
}

void MessageLane::OnFoundByTime(const core::FindByTime& query,
                                std::optional<core::MessageSequence> first) {
  const auto unstored = first_unstored_.find(query.query);
  if (!first && unstored != first_unstored_.end()) first = unstored->second;
  first_unstored_.erase(query.query);
  const std::uint64_t removed_before = effects_.removals.total();
  const std::optional<core::SeekCounts> preview = machine_.TimeFound(query, first, now());
  if (const auto seek = seeks_.find(query.query); seek != seeks_.end()) {
    Reply reply =
        preview ? Reply(Result(MessageResult(*preview))) : ToMessageReply(absl::OkStatus());
    reply->removed = effects_.removals.total() - removed_before;
    context_.outbox.AddReply(std::move(seek->second), std::move(reply));
    seeks_.erase(seek);
  }
}

void MessageLane::OnLoaded(const core::LoadMessages& load, const MessagesFound& found) {
  // The topic was deleted, or the message released, since the load began: nobody needs it.
  if (machine_.IsReleased(load.topic, load.sequence)) return FinishLoad(load);
  read_ahead_.OnLoaded(load, found.batches);
  const core::TopicExtent* extent = ledger_.FindExtent(load.topic);
  for (const core::MessageBatch& batch : found.batches) {
    if (batch.last() >= extent->first_kept) ledger_.cache().AddStored(load.topic, batch);
  }
  if (ledger_.cache().Find(load.topic, load.sequence) != nullptr) return FinishLoad(load);
  if (!found.failure.ok()) {
    // Damage, or a file that cannot be opened at the moment. Only subscriptions that need these
    // messages are affected. Only an operator may give the messages up, by a seek.
    unreadable_.emplace_back(now() + kUnreadableRetry, load);
    machine_.LoadFailed(load);
    if (IsDamage(found.failure)) {
      machine_.MessagesDamaged(load, found.failure, now());
      for (WaitingCommand& work : std::exchange(cold_, {})) Run(std::move(work));
    }
    return ReportUnreadable({load.topic, machine_.IdOf(load.topic, load.sequence), found.failure});
  }
  // Every message that is not in memory is in the store, except those that were lost with a
  // damaged part of the log.
  const core::MessageSequence next = found.first.value_or(load.sequence + 1);
  SkipLost(load.topic, {load.sequence, next - 1});
  FinishLoad(load);
}

void MessageLane::SkipLost(core::Incarnation topic, core::SequenceRange lost) {
  machine_.MessagesLost(topic, lost, now());
  // A long range is found message by message, and reported once.
  const std::pair before{topic, lost.first - 1};
  if (std::exchange(lost_through_, {topic, lost.last}) == before) return;
  ReportUnreadable({topic, machine_.IdOf(topic, lost.first),
                    DataLoss("a loss of the log that was accepted took it"), true});
}

void MessageLane::ReportUnreadable(UnreadableMessages messages) {
  context_.outbox.AddAction([&host = context_.host, messages = std::move(messages)] {
    host.OnUnreadableMessages(messages);
  });
}

// A receiver that still needs a message that the load did not bring requests it again.
void MessageLane::FinishLoad(const core::LoadMessages& load) {
  machine_.MessagesLoaded(load, now());
  // Also when the topic is gone: their callers wait for a reply.
  for (WaitingCommand& work : std::exchange(cold_, {})) Run(std::move(work));
}

}  // namespace sluice::engine
