// SPDX-License-Identifier: Apache-2.0
#include "admin/shards/shard_wait.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "admin/idle/idle_check.h"
#include "admin/json_response.h"
#include "admin/shards/shard_merge.h"
#include "base/json_codec.h"
#include "base/value_text.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"

namespace sluice::admin {
namespace {

using BodiesByShard = std::map<std::string, requests::WaitUntilIdle>;

/// For the last check of a shard, after the timeout.
constexpr Duration kShardWaitGrace = absl::Seconds(15);

/// The request for each shard that has a part in the query.
StatusOr<BodiesByShard> SplitQuery(const shards::ShardState& state,
                                   const front::sharding::ShardLinks& links, const IdleQuery& query,
                                   requests::WaitUntilIdle body) {
  BodiesByShard bodies;
  const auto names = std::exchange(body.names, std::nullopt);
  for (const std::string& name : responses::OrEmpty(names)) {
    auto& part = bodies.try_emplace(links.HomeOf(state, name), body).first->second;
    if (!part.names) part.names.emplace();
    part.names->push_back(name);
  }
  if (query.has_names()) return bodies;
  const std::string parent = query.project.empty() ? "" : "projects/" + query.project;
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> homes, links.HomesBelow(state, parent));
  for (const std::string& shard : homes) bodies[shard] = body;
  return bodies;
}

class ShardWait : public std::enable_shared_from_this<ShardWait> {
 public:
  ShardWait(const ShardCalls& calls, net::HttpRequest request, BodiesByShard bodies,
            net::HttpResponder responder)
      : calls_(calls),
        request_(std::move(request)),
        bodies_(std::move(bodies)),
        responder_(std::move(responder)) {}

  void Begin(Duration timeout) {
    end_ = env::After(std::chrono::steady_clock::now(), timeout);
    responder_.WhenClientLeaves([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->Cancel();
    });
    Ask(timeout, /*is_second_check=*/false);
  }

 private:
  void Ask(Duration timeout, bool is_second_check) {
    ShardRequests requests;
    for (auto [shard, body] : bodies_) {
      body.timeout = DurationText(absl::Ceil(timeout, absl::Milliseconds(1)));
      (requests[shard] = request_).body = SerializeJson(responses::ToJson(body));
    }
    const env::MutexLock lock(mutex_);
    open_ = calls_.Send(
        std::move(requests), timeout + kShardWaitGrace,
        [self = shared_from_this(), is_second_check](ShardResponses responses) {
          self->OnResponses(std::move(responses), is_second_check);
        },
        front::sharding::CallLength::kUnbounded);
    if (is_cancelled_) CancelOpen();
  }

  void OnResponses(ShardResponses responses, bool is_second_check) {
    // A project without resources is an error, but it need not have some on every shard.
    const bool is_on_others = !responses.bodies.empty() || !responses.unavailable.empty();
    if (responses.refusal && responses.refusal->status == 404 && is_on_others &&
        !bodies_.begin()->second.names) {
      responses.refusal.reset();
    }
    if (auto failure = responses.FirstFailure()) return responder_.Send(*std::move(failure));
    const auto reports = responses.Parse<responses::IdleReport>();
    if (!reports.ok()) return responder_.Send(ErrorResponse(reports.status()));
    const responses::IdleReport report = MergeIdleReports(*reports);
    const bool is_idle = report.idle;
    const Duration left = absl::FromChrono(end_ - std::chrono::steady_clock::now());
    if (is_idle && !is_second_check && bodies_.size() > 1) {
      Ask(absl::ZeroDuration(), /*is_second_check=*/true);
    } else if (!is_idle && is_second_check && left > absl::ZeroDuration()) {
      Ask(left, /*is_second_check=*/false);
    } else {
      responder_.Send(OkResponse(report));
    }
  }

  void Cancel() {
    const env::MutexLock lock(mutex_);
    is_cancelled_ = true;
    CancelOpen();
  }
  void CancelOpen() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    for (const auto& call : std::exchange(open_, {})) call->Cancel();
  }

  const ShardCalls calls_;
  const net::HttpRequest request_;
  const BodiesByShard bodies_;
  net::HttpResponder responder_;
  env::MonotonicTime end_;
  env::Mutex mutex_;
  std::vector<std::shared_ptr<front::cluster::RelayedCall>> open_ ABSL_GUARDED_BY(mutex_);
  bool is_cancelled_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace

void WaitForShards(const shards::ShardState& state, const ShardCalls& calls,
                   const net::HttpRequest& request, net::HttpResponder responder) {
  requests::WaitUntilIdle fields;
  const Status status = ParseRequest(request.body, &fields);
  const StatusOr<IdleQuery> query = status.ok() ? IdleQuery::FromFields(fields) : status;
  if (!query.ok()) return responder.Send(ErrorResponse(query.status()));
  StatusOr<BodiesByShard> bodies = SplitQuery(state, *calls.links, *query, std::move(fields));
  if (!bodies.ok()) return responder.Send(ErrorResponse(bodies.status()));
  std::make_shared<ShardWait>(calls, request, *std::move(bodies), std::move(responder))
      ->Begin(query->timeout);
}

}  // namespace sluice::admin
