// SPDX-License-Identifier: Apache-2.0
#pragma once

// The public signing keys of all shards, for /jwks and /certs. Each request asks the shards, since
// a shard's first key signs at once. The last keys of each are kept for the time that it is down.
//
// Threading: any thread; nothing blocks. The mutex is a leaf.
// Ownership: the dependencies outlive this, and this outlives its calls.
// Failure: a response that lacks the keys of a shard must not be cached.

#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "admin/json_response.h"
#include "admin/shard_calls.h"
#include "env/thread_pool.h"
#include "shards/ownership.h"
#include "sluice/env/mutex.h"

namespace sluice::admin {

class ShardKeys {
 public:
  ShardKeys(const shards::Ownership* ownership, ShardCalls calls)
      : ownership_(*ownership), calls_(calls) {}

  /// Fetches the keys in the background from now on.
  void Start() {
    timer_.Post([this] { Refresh(); });
  }
  void Stop() { timer_.Stop(); }

  /// Requires: `path` is dispatch::kKeysPath or kCertificatesPath.
  void Serve(const std::string& path, const Respond& respond);

 private:
  void Refresh();
  [[nodiscard]] bool IsComplete(const std::string& path) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const shards::Ownership& ownership_;
  const ShardCalls calls_;
  env::Mutex mutex_;
  /// By path and shard.
  std::map<std::string, std::map<std::string, nlohmann::json>> known_ ABSL_GUARDED_BY(mutex_);
  env::MonotonicTime refresh_at_;  // used by the timer's thread only
  env::ThreadPool timer_{env::ThreadPool::Options{.name = "timer"}};  // last, so it stops first
};

}  // namespace sluice::admin
