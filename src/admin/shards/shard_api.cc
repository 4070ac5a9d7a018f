// SPDX-License-Identifier: Apache-2.0
#include "admin/shards/shard_api.h"

#include <string>
#include <utility>
#include <vector>

#include "admin/overview/overview.h"
#include "admin/shards/shard_merge.h"
#include "admin/shards/shard_time_run.h"
#include "admin/shards/shard_wait.h"
#include "base/json_codec.h"
#include "front/sharding/shard_router.h"

namespace sluice::admin {
namespace {

using shards::NodeReport;

responses::ShardNode ShardNodeOf(const NodeReport& report) {
  responses::ShardNode node;
  node.address = report.address;
  node.state = "STANDBY";
  if (!report.status.ok()) {
    node.state = "UNREACHABLE";
    node.problem = Message(report.status);
  } else if (report.state != nullptr) {
    node.state = report.state->has_resources() ? "SERVING" : "WAITING";
    node.version = report.state->list.version;
    node.confirmed = report.state->is_confirmed;
    if (!report.refusal.empty()) node.problem = report.refusal;
  }
  return node;
}

/// The merged response with the shards that it lacks, or the reason why there is nothing to merge.
template <typename T, typename Merge>
net::HttpResponse PartialResponse(const ShardResponses& all, const Merge& merge) {
  if (all.refusal || all.bodies.empty()) return all.FirstFailure().value();
  StatusOr<ByShard<T>> parsed = all.Parse<T>();
  if (!parsed.ok()) return ErrorResponse(parsed.status());
  T merged = merge(*parsed);
  if (!all.unavailable.empty()) merged.unavailable_shards = all.unavailable;
  return OkResponse(merged);
}

}  // namespace

Status ShardApi::CheckReady() const {
  const shards::StatePtr state = ownership_.state();
  if (state->has_resources()) return {};
  const std::vector<NodeReport> reports = calls_.links->Reports();
  SLUICE_RETURN_IF_ERROR(shards::CheckCurrent(*state, reports));
  Status problem;
  for (const shards::Shard& shard : state->list.shards) {
    problem.Update(shards::CheckAgreement(*state, shard.name, reports));
  }
  return Unavailable("shard {} waits for all shards to confirm version {} of the list{}{}",
                     state->shard, state->list.version, problem.ok() ? "" : ": ", Message(problem));
}

telemetry::ShardStats ShardApi::stats() const {
  const shards::StatePtr state = ownership_.state();
  const std::vector<NodeReport> reports = calls_.links->Reports();
  telemetry::ShardStats stats{.list_version = state->list.version,
                              .is_confirmed = state->is_confirmed,
                              .forwarded_calls = router_.forwarded_count()};
  for (const shards::Shard& shard : state->list.shards) {
    stats.agreeing.emplace_back(shard.name,
                                shards::CheckAgreement(*state, shard.name, reports).ok());
  }
  return stats;
}

net::HttpResponse ShardApi::Show() const {
  const shards::StatePtr state = ownership_.state();
  const std::vector<NodeReport> reports = calls_.links->Reports();
  std::vector<responses::Shard> list;
  for (const shards::Shard& shard : state->list.shards) {
    responses::Shard entry{.name = shard.name};
    for (const auto& pattern : shard.resources) entry.resources.emplace_back(pattern.text());
    if (&shard == &state->list.shards.back()) entry.resources.emplace_back("*");
    for (const NodeReport& report : reports) {
      if (report.shard == shard.name) entry.nodes.push_back(ShardNodeOf(report));
    }
    const Status agreement = shards::CheckAgreement(*state, shard.name, reports);
    if (!agreement.ok()) entry.problem = Message(agreement);
    list.push_back(std::move(entry));
  }
  return OkResponse(responses::Shards{.view_of = state->shard,
                                      .version = state->list.version,
                                      .confirmed = state->is_confirmed,
                                      .shards = std::move(list)});
}

void ShardApi::ShowOverview(const net::HttpRequest& request, const Respond& respond) const {
  requests::GetOverview fields;
  if (const Status status = ParseRequest(request.body, &fields); !status.ok())
    return respond(ErrorResponse(status));
  // The client's token has an offset for each shard, and each shard gets only its own.
  const std::optional<std::string> token = std::exchange(fields.page_token, std::nullopt);
  StatusOr<ShardOffsets> offsets = token ? ParseShardOffsets(*token) : ShardOffsets();
  const StatusOr<OverviewRequest> parsed =
      offsets.ok() ? OverviewRequest::FromFields(fields) : offsets.status();
  if (!parsed.ok()) return respond(ErrorResponse(parsed.status()));

  const bool is_queues = parsed->kind == OverviewRequest::Kind::kQueues;
  const std::string parent = parsed->project.empty()
                                 ? ""
                                 : fmt::format("projects/{}/{}", parsed->project,
                                               is_queues ? "locations" : "subscriptions");
  const auto homes = calls_.links->HomesBelow(*ownership_.state(), parent);
  if (!homes.ok()) return respond(ErrorResponse(homes.status()));
  ShardRequests requests = SameRequestTo(*homes, request);
  for (auto& [shard, each] : requests) {
    fields.page_token = std::to_string((*offsets)[shard]);
    each.body = SerializeJson(responses::ToJson(fields));
  }
  calls_.Send(std::move(requests), kShardRequestTimeout,
              [respond, is_queues, query = *parsed, offsets = *offsets](const ShardResponses& all) {
                const std::optional<net::HttpResponse> failure = all.FirstFailure();
                if (failure && !query.allows_partial) return respond(*failure);
                const auto merge = [&](const auto& pages) {
                  return MergeOverviews(pages, query.page_size, offsets);
                };
                respond(is_queues ? PartialResponse<responses::QueueOverview>(all, merge)
                                  : PartialResponse<responses::SubscriptionOverview>(all, merge));
              });
}

template <typename T>
void ShardApi::MergeAvailable(const net::HttpRequest& request, const Respond& respond,
                              T (*merge)(const ByShard<T>&)) const {
  calls_.Send(
      SameRequestTo(ownership_.state()->list.Names(), request), kShardRequestTimeout,
      [respond, merge](const ShardResponses& all) { respond(PartialResponse<T>(all, merge)); });
}

void ShardApi::ShowCaller(const net::HttpRequest& request, const Respond& respond) const {
  MergeAvailable(request, respond, MergeCallers);
}

void ShardApi::FindTasks(const net::HttpRequest& request, const Respond& respond) const {
  MergeAvailable(request, respond, MergeFoundTasks);
}

void ShardApi::ShowHistory(const net::HttpRequest& request, const Respond& respond) const {
  MergeAvailable(request, respond, MergeHistories);
}

void ShardApi::ShowNodes(const net::HttpRequest& request, const Respond& respond) const {
  MergeAvailable(request, respond, &MergeNodes);
}

void ShardApi::ListJobs(const net::HttpRequest& request, const Respond& respond) const {
  MergeAvailable(request, respond, &MergeJobPages);
}

void ShardApi::Broadcast(const net::HttpRequest& request, const Respond& respond) const {
  const shards::StatePtr state = ownership_.state();
  calls_.Send(SameRequestTo(state->list.Names(), request), kShardRequestTimeout,
              [respond, state](const ShardResponses& all) {
                const std::optional<net::HttpResponse> failure = all.FirstFailure();
                respond(failure ? *failure : JsonResponse(200, all.bodies.at(state->shard)));
              });
}

void ShardApi::WaitUntilIdle(const net::HttpRequest& request, net::HttpResponder responder) const {
  WaitForShards(*ownership_.state(), calls_, request, std::move(responder));
}

void ShardApi::RunClock(const net::HttpRequest& request, net::HttpResponder responder) const {
  RunTimeOnShards(*ownership_.state(), calls_, request, std::move(responder));
}

}  // namespace sluice::admin
