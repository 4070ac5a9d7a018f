// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sends HTTP requests to several shards at once, and sorts their responses into successes,
// unavailable shards, and refusals (all other errors).
//
// Threading: any thread may send requests. `done` runs on the worker (a shared thread pool).
// Ownership: ShardCalls::links and the worker must outlive the calls.

#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "env/executor.h"
#include "front/cluster/relayed_call.h"
#include "front/sharding/shard_links.h"
#include "net/http.h"
#include "responses/json.h"
#include "responses/server.h"
#include "sluice/time.h"

namespace sluice::admin {

/// The timeout of a request to a shard. It is longer than a failover takes, because a standby makes
/// a request wait until its cluster has a new owner.
inline constexpr Duration kShardRequestTimeout = absl::Seconds(6);

template <typename T>
using ByShard = std::map<std::string, T>;

struct ShardResponses {
  /// Returns the error response for a call that needs every shard, or nullopt if all shards
  /// succeeded. A refusal takes precedence over an unavailable shard.
  [[nodiscard]] std::optional<net::HttpResponse> FirstFailure() const;

  /// Parses each body as a T. Errors: INTERNAL if a body lacks a required field of T.
  template <responses::Response T>
  StatusOr<ByShard<T>> Parse() const {
    ByShard<T> parsed;
    for (const auto& [shard, body] : bodies) {
      StatusOr<T> response = responses::FromJson<T>(body);
      if (!response.ok()) return Internal("shard {}: {}", shard, Message(response.status()));
      parsed.emplace(shard, *std::move(response));
    }
    return parsed;
  }

  /// The bodies of the responses with status 200, by shard name.
  std::map<std::string, nlohmann::json> bodies;
  std::vector<responses::UnavailableShard> unavailable;
  /// A response that means neither success nor that the shard is unavailable. If there are several,
  /// a 404 is chosen only if all of them are 404.
  std::optional<net::HttpResponse> refusal = std::nullopt;
};

using ShardRequests = std::map<std::string, net::HttpRequest>;  // Keyed by shard name.

struct ShardCalls {
  /// Sends each request to its shard, and calls `done` when all have ended. Returns the calls, so
  /// that the caller can cancel them.
  /// Requires: there is at least one request.
  std::vector<std::shared_ptr<front::cluster::RelayedCall>> Send(
      ShardRequests requests, Duration timeout, std::function<void(ShardResponses)> done,
      front::sharding::CallLength length = front::sharding::CallLength::kShort) const;

  const front::sharding::ShardLinks* links = nullptr;
  env::Executor* worker = nullptr;
};

[[nodiscard]] ShardRequests SameRequestTo(const std::vector<std::string>& shards,
                                          const net::HttpRequest& request);

}  // namespace sluice::admin
