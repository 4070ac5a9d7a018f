// SPDX-License-Identifier: Apache-2.0
#include "server/backup/held_engine.h"

#include <variant>

#include "base/status.h"
#include "engine/is_one_of.h"

namespace sluice::server {
namespace {

// These functions list the commands that only read, so that a new command counts as a change.

/// Pulls and leases count as reading, because a restart ends all leases anyway.
bool OnlyReads(const engine::MessageCommand& command) {
  if (const auto* acknowledge = std::get_if<engine::Acknowledge>(&command))
    return acknowledge->ids.empty();
  if (const auto* seek = std::get_if<engine::Seek>(&command)) return seek->is_preview;
  return engine::IsOneOf<
      engine::GetTopic, engine::ListTopics, engine::ListTopicSubscriptions,
      engine::ListTopicSnapshots, engine::GetSubscription, engine::ListSubscriptions, engine::Pull,
      engine::ModifyAckDeadlines, engine::ReturnMessages, engine::OpenStream,
      engine::SetStreamLease, engine::StreamWritten, engine::CloseStream, engine::GetSnapshot,
      engine::ListSnapshots, engine::GetSchema, engine::ListSchemas, engine::GetMessagePolicy,
      engine::CollectMessageStats, engine::PeekMessages, engine::ExplainSubscription,
      engine::ExplainTopic, engine::TailMessages, engine::ListResourceNames>(command);
}

bool OnlyReads(const engine::Command& command) {
  if (const auto* message = std::get_if<engine::MessageCommand>(&command))
    return OnlyReads(*message);
  if (const auto* job = std::get_if<engine::JobCommand>(&command))
    return engine::IsOneOf<engine::GetJob, engine::ListJobs>(*job);
  if (const auto* add = std::get_if<engine::AddTasks>(&command)) return add->is_dry_run;
  if (const auto* history = std::get_if<engine::ReadHistory>(&command))
    return !history->query.erases;
  return engine::IsOneOf<engine::GetQueue, engine::ListQueues, engine::GetOperation,
                         engine::GetTask, engine::ExplainTask, engine::ListTasks, engine::ListKeys,
                         engine::ScanKey, engine::ListCompletedTasks, engine::ListDeadLetters,
                         engine::CollectStats>(command);
}

}  // namespace

void HeldEngine::Submit(engine::Command command, engine::Done done) {
  if (has_taken_over_ || OnlyReads(command))
    return inner().Submit(std::move(command), std::move(done));
  inner().Submit(std::move(command), [this, done = std::move(done)](engine::Reply reply) mutable {
    OnReply(std::move(done), std::move(reply));
  });
}

// After a change, errors wait too, because ALREADY_EXISTS tells a client that its retry is stored.
void HeldEngine::OnReply(engine::Done done, engine::Reply reply) {
  if (reply.ok()) has_changed_ = true;
  if (!has_changed_ || has_taken_over_) return done(std::move(reply));
  const env::MutexLock lock(mutex_);
  if (waiting_.empty()) thread_.Post([this] { TakeOverAndReply(); });
  waiting_.push_back({std::move(done), std::move(reply)});
}

void HeldEngine::TakeOverAndReply() {
  const Status status = has_taken_over_ ? Status() : take_over_();
  has_taken_over_ = status.ok();
  env::MutexLock lock(mutex_);
  std::vector<WaitingReply> replies = std::exchange(waiting_, {});
  lock.Unlock();
  for (WaitingReply& each : replies) {
    if (!status.ok()) each.reply = Unavailable("the change may be lost: {}", Message(status));
    each.done(std::move(each.reply));
  }
}

}  // namespace sluice::server
