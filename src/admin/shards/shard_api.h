// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements the admin calls that concern all shards. Each call asks the shards, including this
// one, on behalf of the client, and merges their responses. Calls about one particular resource do
// not come here, because they are routed to its shard first.
//
// Threading: any thread may call the methods, and none of them blocks. Responses are merged on the
// worker (a shared thread pool).
// Ownership: the dependencies must outlive the ShardApi, and the ShardApi must outlive its calls.
// Failure: if a shard is unavailable, the response either names it in `unavailable_shards` or has
// status 503.

#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string_view>
#include <utility>

#include "admin/json_response.h"
#include "admin/shards/shard_calls.h"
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

  /// Returns UNAVAILABLE with the reason until this shard's first shard list is confirmed. The list
  /// says which shard has which resource, and is confirmed once every shard in it has adopted it.
  Status CheckReady() const;
  /// Works like CheckReady, but returns OK on a standby whose owner is not a shard yet. A
  /// cluster becomes a shard by a rolling restart, in which the owner restarts last. Without this
  /// exception, the restarted standbys would never be ready, so the owner's turn would never come.
  Status CheckCanServeOrForward() const { return state()->instance == 0 ? Status() : CheckReady(); }
  [[nodiscard]] shards::StatePtr state() const { return ownership_.state(); }
  [[nodiscard]] telemetry::ShardStats stats() const;
  /// Returns the shard list and the state of each shard, as this node sees them.
  [[nodiscard]] net::HttpResponse Show() const;

  void ShowOverview(const net::HttpRequest& request, const Respond& respond) const;
  void ShowCaller(const net::HttpRequest& request, const Respond& respond) const;
  void FindTasks(const net::HttpRequest& request, const Respond& respond) const;
  void ShowNodes(const net::HttpRequest& request, const Respond& respond) const;
  void ListJobs(const net::HttpRequest& request, const Respond& respond) const;
  void ShowHistory(const net::HttpRequest& request, const Respond& respond) const;
  /// Sends the request to all shards. Responds with this shard's response, or with the failure if
  /// any shard failed.
  void Broadcast(const net::HttpRequest& request, const Respond& respond) const;
  /// Requires: the call is made from within HttpHandler::Handle.
  void WaitUntilIdle(const net::HttpRequest& request, net::HttpResponder responder) const;
  /// Requires: the call is made from within HttpHandler::Handle.
  void RunClock(const net::HttpRequest& request, net::HttpResponder responder) const;

 private:
  /// Sends the request to all shards, and responds with the result of `merge` on the responses of
  /// the available shards.
  template <typename T>
  void MergeAvailable(const net::HttpRequest& request, const Respond& respond,
                      T (*merge)(const ByShard<T>&)) const;

  const shards::Ownership& ownership_;
  const front::sharding::ShardRouter& router_;
  const ShardCalls calls_;
};

}  // namespace sluice::admin
