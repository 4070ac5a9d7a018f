// SPDX-License-Identifier: Apache-2.0
#pragma once

// Serves the public keys of all shards at /jwks and /certs, so that targets can verify the tokens
// of any shard. Every request asks the shards again, because a cached response could lack a key
// that is already in use: a shard signs with its first key as soon as that key exists. The last
// known keys of each shard are kept, so that they can be served while the shard is down.
//
// Threading: any thread may call the methods, and nothing blocks. No other lock is taken while the
// mutex is held.
// Ownership: the dependencies must outlive this object, and this object must outlive its calls.
// Failure: a response that lacks the keys of a shard is marked as not cacheable.

#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "admin/json_response.h"
#include "admin/shards/shard_calls.h"
#include "env/thread_pool.h"
#include "shards/ownership.h"
#include "sluice/env/mutex.h"

namespace sluice::admin {

class ShardKeys {
 public:
  ShardKeys(const shards::Ownership* ownership, ShardCalls calls)
      : ownership_(*ownership), calls_(calls) {}

  /// Starts fetching the keys periodically in the background.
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
  /// The last key document that each shard returned, by path and then by shard name.
  std::map<std::string, std::map<std::string, nlohmann::json>> known_ ABSL_GUARDED_BY(mutex_);
  env::MonotonicTime refresh_at_;  // Only the timer's thread uses this.
  /// The timer is the last member, so that it stops before the other members are destroyed.
  env::ThreadPool timer_{env::ThreadPool::Options{.name = "timer"}};
};

}  // namespace sluice::admin
