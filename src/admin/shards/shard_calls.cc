// SPDX-License-Identifier: Apache-2.0
#include "admin/shards/shard_calls.h"

#include <cstddef>
#include <utility>

#include "admin/json_response.h"
#include "base/json_codec.h"
#include "front/cluster/http_tunnel.h"
#include "front/sharding/gather.h"

namespace sluice::admin {
namespace {

using HttpGather = front::sharding::Gather<net::HttpResponse>;

ShardResponses SortResponses(const std::vector<std::string>& shards, HttpGather::Results results) {
  ShardResponses sorted;
  for (std::size_t i = 0; i < shards.size(); ++i) {
    const auto add_unavailable = [&](std::string_view reason) {
      sorted.unavailable.push_back({shards[i], std::string(reason)});
    };
    if (!results[i].ok()) {
      add_unavailable(Message(results[i].status()));
      continue;
    }
    nlohmann::json body = ParseBoundedJson<nlohmann::json>(results[i]->body);
    if (results[i]->status == 200 && body.is_object()) {
      sorted.bodies[shards[i]] = std::move(body);
    } else if (results[i]->status == 503 && body.is_object()) {
      const nlohmann::json::json_pointer message("/error/message");
      add_unavailable(fmt::format("shard {}: {}", shards[i], body.value(message, "")));
    } else if (!sorted.refusal || sorted.refusal->status == 404) {
      sorted.refusal = *std::move(results[i]);
    }
  }
  return sorted;
}

}  // namespace

std::optional<net::HttpResponse> ShardResponses::FirstFailure() const {
  if (refusal || unavailable.empty()) return refusal;
  return ErrorResponse(Unavailable("{}", unavailable.front().reason));
}

std::vector<std::shared_ptr<front::cluster::RelayedCall>> ShardCalls::Send(
    ShardRequests requests, Duration timeout, std::function<void(ShardResponses)> done,
    front::sharding::CallLength length) const {
  std::vector<std::string> shards;
  for (const auto& [shard, request] : requests) shards.push_back(shard);
  const HttpGather gather(shards.size(), worker,
                          [shards, done = std::move(done)](HttpGather::Results results) {
                            done(SortResponses(shards, std::move(results)));
                          });
  std::vector<std::shared_ptr<front::cluster::RelayedCall>> calls;
  calls.reserve(shards.size());
  for (std::size_t i = 0; i < shards.size(); ++i) {
    calls.push_back(front::cluster::SendThroughTunnel(
        links->Finder(shards[i], length), std::move(requests[shards[i]]), timeout, gather.At(i)));
  }
  return calls;
}

ShardRequests SameRequestTo(const std::vector<std::string>& shards,
                            const net::HttpRequest& request) {
  ShardRequests requests;
  for (const std::string& shard : shards) requests[shard] = request;
  return requests;
}

}  // namespace sluice::admin
