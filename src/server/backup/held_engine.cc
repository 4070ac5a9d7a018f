// SPDX-License-Identifier: Apache-2.0
#include "server/backup/held_engine.h"

#include <utility>

#include "engine/command_traits.h"
#include "sluice/status.h"

namespace sluice::server {

void HeldEngine::Submit(engine::Command command, engine::Done done) {
  if (has_taken_over_ || engine::TraitsOf(command).effect == engine::DataEffect::kOnlyReads)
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
