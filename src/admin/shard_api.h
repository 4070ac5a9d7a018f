// SPDX-License-Identifier: Apache-2.0
#pragma once

// The admin calls that concern all shards. Each asks the shards, its own included, on behalf of the
// client, and merges their responses. Calls about one resource are routed before they get here.
//
// Threading: any thread; nothing blocks. Responses are merged on the worker.
// Ownership: the dependencies outlive this, and this outlives its calls.
// Failure: a response that lacks a shard names it in `unavailable_shards`, or is a 503.

#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string_view>
#include <utility>

#include "admin/json_response.h"
#include "admin/shard_calls.h"
#include "net/http.h"
#include "shards/ownership.h"
#include "sluice/status.h"
#include "telemetry/metrics.h"

namespace sluice::front::sharding {
class ShardRouter;
}  // namespace sluice::front::sharding

namespace sluice::admin {

inline constexpr std::string_view kShardsPath = "/admin/v1/shards";

class ShardApi {
 public:
  using Merging = void (ShardApi::*)(const net::HttpRequest&, const Respond&) const;
  using Waiting = void (ShardApi::*)(const net::HttpRequest&, net::HttpResponder) const;

  ShardApi(const shards::Ownership* ownership, const front::sharding::ShardRouter* router,
           ShardCalls calls)
      : ownership_(*ownership), router_(*router), calls_(calls) {}

  /// UNAVAILABLE with the reason, until the shard's first list is confirmed.
  Status CheckReady() const;
  /// The same, but OK on a standby whose owner is not a shard yet. Otherwise the rolling restart
  /// that introduces shards could never reach that owner.
  Status CheckCanServe() const { return state()->instance == 0 ? Status() : CheckReady(); }
  [[nodiscard]] shards::StatePtr state() const { return ownership_.state(); }
  [[nodiscard]] telemetry::ShardStats stats() const;
  /// The list and the state of each shard, as this node sees them.
  [[nodiscard]] net::HttpResponse Show() const;

  void ShowOverview(const net::HttpRequest& request, const Respond& respond) const;
  void ShowCaller(const net::HttpRequest& request, const Respond& respond) const;
  void FindTasks(const net::HttpRequest& request, const Respond& respond) const;
  void ShowNodes(const net::HttpRequest& request, const Respond& respond) const;
  void ListJobs(const net::HttpRequest& request, const Respond& respond) const;
  void ShowHistory(const net::HttpRequest& request, const Respond& respond) const;
  /// Responds as this shard did, unless another one failed.
  void Broadcast(const net::HttpRequest& request, const Respond& respond) const;
  /// Requires: called within HttpHandler::Handle.
  void WaitUntilIdle(const net::HttpRequest& request, net::HttpResponder responder) const;

 private:
  /// Asks all shards, and responds with `merge` of the responses of those that are available.
  template <typename T>
  void MergeAvailable(const net::HttpRequest& request, const Respond& respond,
                      T (*merge)(const ByShard<T>&)) const;

  const shards::Ownership& ownership_;
  const front::sharding::ShardRouter& router_;
  const ShardCalls calls_;
};

}  // namespace sluice::admin
