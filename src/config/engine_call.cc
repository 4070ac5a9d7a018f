// SPDX-License-Identifier: Apache-2.0
#include "config/engine_call.h"

#include <memory>
#include <optional>
#include <utility>

#include "sluice/env/mutex.h"

namespace sluice::config {
namespace {

/// Shared by the waiting call and the callbacks, since replies may arrive after the deadline.
struct Pending {
  explicit Pending(std::size_t count) : replies(count), missing(count) {}

  env::Mutex mutex;
  env::CondVar complete;
  std::vector<std::optional<engine::Reply>> replies ABSL_GUARDED_BY(mutex);
  std::size_t missing ABSL_GUARDED_BY(mutex);
};

}  // namespace

std::vector<engine::Reply> CallAll(engine::Engine& engine, std::vector<engine::Command> commands,
                                   Duration wait_max) {
  const auto pending = std::make_shared<Pending>(commands.size());
  for (std::size_t i = 0; i < commands.size(); ++i) {
    engine.Submit(std::move(commands[i]), [pending, i](engine::Reply reply) {
      const env::MutexLock lock(pending->mutex);
      pending->replies[i] = std::move(reply);
      if (--pending->missing == 0) pending->complete.NotifyOne();
    });
  }
  const env::MutexLock lock(pending->mutex);
  pending->complete.WaitFor(
      pending->mutex, wait_max,
      [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(pending->mutex) { return pending->missing == 0; });
  std::vector<engine::Reply> replies;
  replies.reserve(commands.size());
  for (std::optional<engine::Reply>& reply : pending->replies) {
    std::optional<engine::Reply> taken = std::exchange(reply, std::nullopt);
    replies.push_back(taken.has_value()
                          ? *std::move(taken)
                          : engine::Reply(DeadlineExceeded("the engine did not reply within {} s",
                                                           absl::ToInt64Seconds(wait_max))));
  }
  return replies;
}

engine::Reply Call(engine::Engine& engine, engine::Command command, Duration wait_max) {
  std::vector<engine::Command> commands;
  commands.push_back(std::move(command));
  return std::move(CallAll(engine, std::move(commands), wait_max).front());
}

}  // namespace sluice::config
