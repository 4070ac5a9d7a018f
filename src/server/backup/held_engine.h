// SPDX-License-Identifier: Apache-2.0
#pragma once

// Stands between the clients and the engine of a server that has just restored itself, and that
// holds its deliveries. As long as clients only read, such a server is a copy for inspection, which
// leaves no trace in the bucket. The first change makes it the successor of the server whose backup
// it has restored. The reply to that change waits until the bucket knows of the successor.
//
// Threading: the same as Engine, except that a reply that has waited comes from another thread.
// Ownership: `engine` must outlive this object.

#include <atomic>
#include <functional>
#include <utility>
#include <vector>

#include "engine/engine.h"
#include "env/thread_pool.h"
#include "server/forwarding_engine.h"
#include "sluice/env/mutex.h"

namespace sluice::server {

class HeldEngine final : public ForwardingEngine {
 public:
  /// `take_over` may block. If it fails, the replies that wait for it become errors, and the next
  /// change calls it again.
  HeldEngine(engine::Engine* engine, std::function<Status()> take_over)
      : ForwardingEngine(engine), take_over_(std::move(take_over)) {}

  void Submit(engine::Command command, engine::Done done) override;
  /// Returns once no reply is waiting. Requires: the engine has stopped.
  void FinishReplies() { thread_.Stop(); }

 private:
  struct WaitingReply {
    engine::Done done;
    engine::Reply reply;
  };

  void OnReply(engine::Done done, engine::Reply reply);
  void TakeOverAndReply();

  const std::function<Status()> take_over_;
  std::atomic<bool> has_changed_ = false;
  std::atomic<bool> has_taken_over_ = false;
  env::Mutex mutex_;
  std::vector<WaitingReply> waiting_ ABSL_GUARDED_BY(mutex_);
  env::ThreadPool thread_{{.name = "takeover"}};
};

}  // namespace sluice::server
