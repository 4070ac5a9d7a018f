// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sends HTTP requests to several shards at once, and sorts their responses.
//
// Threading: any thread; `done` runs on the worker.
// Ownership: the links and the worker outlive the calls.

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

/// Longer than a takeover, for which a request waits at a standby.
inline constexpr Duration kShardRequestTimeout = absl::Seconds(6);

template <typename T>
using ByShard = std::map<std::string, T>;

struct ShardResponses {
  /// The response if the call needs every shard and one has failed.
  [[nodiscard]] std::optional<net::HttpResponse> FirstFailure() const;

  /// Errors: INTERNAL if a body lacks a required field of T.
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

  std::map<std::string, nlohmann::json> bodies;  // of status 200, by shard
  std::vector<responses::UnavailableShard> unavailable;
  std::optional<net::HttpResponse> refusal =
      std::nullopt;  // any other; 404 only if all of them are
};

using ShardRequests = std::map<std::string, net::HttpRequest>;  // by shard

struct ShardCalls {
  /// Returns the calls, for cancellation. Requires: at least one request.
  std::vector<std::shared_ptr<front::cluster::RelayedCall>> Send(
      ShardRequests requests, Duration timeout, std::function<void(ShardResponses)> done,
      front::sharding::CallLength length = front::sharding::CallLength::kShort) const;

  const front::sharding::ShardLinks* links = nullptr;
  env::Executor* worker = nullptr;
};

[[nodiscard]] ShardRequests SameRequestTo(const std::vector<std::string>& shards,
                                          const net::HttpRequest& request);

}  // namespace sluice::admin
