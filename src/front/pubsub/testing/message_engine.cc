// SPDX-License-Identifier: Apache-2.0
#include "front/pubsub/testing/message_engine.h"

#include <variant>
#include <vector>

#include "core/cold_read.h"

namespace sluice::front::testing {

using engine::MessageResult;
using engine::Reply;

namespace {

Reply ToReply(const Status& status) {
  if (!status.ok()) return status;
  return engine::Result(MessageResult());
}

template <typename T>
Reply Value(T result) {
  return engine::Result(MessageResult(std::move(result)));
}

template <typename T>
Reply ToReply(StatusOr<T> result) {
  if (!result.ok()) return result.status();
  return Value(*std::move(result));
}

Reply ToReply(StatusOr<std::variant<core::Published, core::SchemaCheckNeeded>> result) {
  if (!result.ok()) return result.status();
  return std::visit([](auto& each) { return Value(std::move(each)); }, *result);
}

}  // namespace

// Executes a command. Returns nullopt for a waiting pull.
struct MessageEngine::CommandVisitor {
  MessageEngine& engine;
  engine::Done& done;
  core::MessageMachine& m = engine.world_.machine();
  Time now = engine.world_.now();
  using Answer = std::optional<Reply>;

  Answer operator()(const engine::CreateTopic& c) {
    return ToReply(m.CreateTopic(c.name, c.config));
  }
  Answer operator()(const engine::UpdateTopic& c) {
    return ToReply(m.UpdateTopic(c.name, c.change));
  }
  Answer operator()(const engine::GetTopic& c) { return ToReply(m.GetTopic(c.name)); }
  Answer operator()(const engine::ListTopics& c) {
    return Value(m.ListTopics(c.project, c.after_id, c.count_max));
  }
  Answer operator()(const engine::DeleteTopic& c) { return ToReply(m.DeleteTopic(c.name)); }
  Answer operator()(const engine::ListTopicSubscriptions& c) {
    return ToReply(m.TopicSubscriptions(c.topic, c.after, c.count_max));
  }
  Answer operator()(const engine::ListTopicSnapshots& c) {
    return ToReply(m.TopicSnapshots(c.topic, c.after, c.count_max));
  }
  Answer operator()(const engine::Publish& c) {
    return ToReply(m.Publish(c.topic, c.messages, c.checked, now));
  }
  Answer operator()(const engine::CreateSubscription& c) {
    return ToReply(m.CreateSubscription(c.name, c.topic, c.config, now));
  }
  Answer operator()(const engine::UpdateSubscription& c) {
    return ToReply(m.UpdateSubscription(c.name, c.change, now));
  }
  Answer operator()(const engine::GetSubscription& c) { return ToReply(m.GetSubscription(c.name)); }
  Answer operator()(const engine::ListSubscriptions& c) {
    return Value(m.ListSubscriptions(c.project, c.after_id, c.count_max));
  }
  Answer operator()(const engine::DeleteSubscription& c) {
    return ToReply(m.DeleteSubscription(c.name));
  }
  Answer operator()(const engine::DetachSubscription& c) {
    return ToReply(m.DetachSubscription(c.name));
  }
  Answer operator()(const engine::Pull& c) {
    const StatusOr<core::ReceiverId> pull = m.Pull(c.name, c.messages_max, c.wait, now);
    if (!pull.ok()) return pull.status();
    engine.pulls_.emplace(*pull, WaitingPull{c.name, std::move(done)});
    return std::nullopt;
  }
  Answer operator()(const engine::Acknowledge& c) {
    return ToReply(m.Acknowledge(c.name, c.ids, now));
  }
  Answer operator()(const engine::ModifyAckDeadlines& c) {
    return ToReply(m.ModifyDeadlines(c.name, c.ids, c.extensions, now));
  }
  Answer operator()(const engine::ReturnMessages& c) {
    return ToReply(m.Return(c.name, c.ids, now));
  }
  Answer operator()(const engine::OpenStream&) { return NoStreams(); }
  Answer operator()(const engine::SetStreamLease&) { return NoStreams(); }
  Answer operator()(const engine::KeepStreamAlive&) { return NoStreams(); }
  Answer operator()(const engine::StreamWritten&) { return NoStreams(); }
  Answer operator()(const engine::CloseStream&) { return NoStreams(); }
  Answer operator()(const engine::Seek& c) {
    if (c.is_preview) return ToReply(engine.world_.PreviewSeek(c.name, c.target));
    if (const auto* snapshot = std::get_if<SnapshotName>(&c.target)) {
      return ToReply(m.SeekToSnapshot(c.name, *snapshot, now));
    }
    const auto query = m.SeekToTime(c.name, std::get<Time>(c.target), now);
    engine.world_.Settle();  // delivers the message
    return ToReply(query.status());
  }
  Answer operator()(const engine::CreateSnapshot& c) {
    return ToReply(m.CreateSnapshot(c.name, c.subscription, c.shown, now));
  }
  Answer operator()(const engine::UpdateSnapshot& c) {
    return ToReply(m.UpdateSnapshot(c.name, c.change));
  }
  Answer operator()(const engine::GetSnapshot& c) { return ToReply(m.GetSnapshot(c.name)); }
  Answer operator()(const engine::ListSnapshots& c) {
    return Value(m.ListSnapshots(c.project, c.after_id, c.count_max));
  }
  Answer operator()(const engine::DeleteSnapshot& c) { return ToReply(m.DeleteSnapshot(c.name)); }
  Answer operator()(const engine::CreateSchema& c) {
    return ToReply(m.CreateSchema(c.name, c.draft, now));
  }
  Answer operator()(const engine::GetSchema& c) { return ToReply(m.GetSchema(c.name)); }
  Answer operator()(const engine::ListSchemas& c) {
    return Value(m.ListSchemas(c.project, c.after_id, c.count_max));
  }
  Answer operator()(const engine::CommitSchema& c) {
    return ToReply(m.CommitSchema(c.name, c.draft, now));
  }
  Answer operator()(const engine::RollbackSchema& c) {
    return ToReply(m.RollbackSchema(c.name, c.revision, now));
  }
  Answer operator()(const engine::DeleteSchemaRevision& c) {
    return ToReply(m.DeleteSchemaRevision(c.name, c.revision));
  }
  Answer operator()(const engine::DeleteSchema& c) { return ToReply(m.DeleteSchema(c.name)); }
  Answer operator()(const engine::GetMessagePolicy& c) { return ToReply(m.GetPolicy(c.resource)); }
  Answer operator()(const engine::SetMessagePolicy& c) {
    return ToReply(m.SetPolicy(c.resource, c.bytes, c.revision));
  }
  Answer operator()(const engine::CollectMessageStats&) { return Value(m.Stats()); }
  Answer operator()(const engine::PeekMessages& c) {
    return ToReply(m.Peek(c.name, c.after, c.count_max, now));
  }
  Answer operator()(const engine::TailMessages& c) {
    return ToReply(m.Tail(c.name, c.after, c.count_max, now));
  }
  Answer operator()(const engine::RedriveMessages& c) {
    auto redriven = m.Redrive(c.name, *c.request, now);
    if (!redriven.ok()) return Reply(redriven.status());
    return std::visit([](auto& each) { return Value(std::move(each)); }, *redriven);
  }
  Answer operator()(const engine::DeleteMessages& c) {
    return ToReply(m.DeleteMessages(c.name, c.incarnation, c.messages, now, c.are_replaced));
  }
  Answer operator()(const engine::EraseMessages& c) {
    return ToReply(m.EraseMessages(c.messages, now));
  }
  Answer operator()(const engine::SetAsideMessages& c) {
    return ToReply(m.SetAside(c.name, c.incarnation, c.messages, now));
  }
  Answer operator()(const engine::RetryMessages& c) {
    return ToReply(m.RetryMessages(c.name, c.incarnation, c.messages, now));
  }
  Answer operator()(const engine::ExplainSubscription& c) {
    return ToReply(m.Explain(c.name, c.message, now));
  }
  Answer operator()(const engine::ExplainTopic& c) { return ToReply(m.ExplainTopic(c.name)); }
  Answer operator()(const engine::ExemptFromExpiration& c) {
    m.ExemptFromExpiration(c.names);
    return ToReply(absl::OkStatus());
  }
  Answer operator()(const engine::ListResourceNames& /*command*/) {
    return Reply(engine::Result(engine::MessageResult(m.ResourceNames())));
  }

 private:
  static Answer NoStreams() { return Reply(Unimplemented("this engine has no streams")); }
};

void MessageEngine::Submit(engine::Command command, engine::Done done) {
  ++command_count_;
  if (failure_) return done(*std::exchange(failure_, std::nullopt));
  auto* message = std::get_if<engine::MessageCommand>(&command);
  if (message == nullptr) return done(Unimplemented("this engine has no tasks"));
  std::optional<Reply> reply;
  do {
    reply = std::visit(CommandVisitor{*this, done}, *message);
    world_.Settle();  // also completes reads
  } while (reply && !reply->ok() && core::IsColdRead(reply->status()));
  if (reply) done(*std::move(reply));
  AnswerPulls();
}

void MessageEngine::RunFor(Duration span) {
  world_.RunFor(span);
  AnswerPulls();
}

void MessageEngine::AnswerPulls() {
  std::vector<std::pair<engine::Done, Reply>> answers;
  for (auto at = pulls_.begin(); at != pulls_.end();) {
    const auto& [id, pull] = *at;
    std::optional<Reply> reply;
    if (const std::optional<Status> end = world_.EndOf(id)) {
      reply = *end;
    } else if (world_.WasAnswered(id)) {
      const core::Subscription sub = *world_.machine().GetSubscription(pull.name);
      reply = Value(core::PulledMessages{
          sub.incarnation, {sub.config.is_exactly_once, sub.config.is_ordered}, world_.Take(id)});
    }
    if (!reply) {
      ++at;
      continue;
    }
    answers.emplace_back(std::move(at->second.done), *std::move(reply));
    at = pulls_.erase(at);
  }
  for (auto& [done, reply] : answers)
    done(std::move(reply));  // the callback may submit another command
}

}  // namespace sluice::front::testing
