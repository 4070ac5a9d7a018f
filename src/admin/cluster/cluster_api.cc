// SPDX-License-Identifier: Apache-2.0
#include "admin/cluster/cluster_api.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <nlohmann/json.hpp>

#include "admin/cluster/cluster_recovery.h"
#include "base/cluster_format.h"
#include "base/json_codec.h"
#include "engine/cluster/cluster_node.h"
#include "front/cluster/router.h"

namespace sluice::admin {
namespace {

using front::cluster::NodeInfo;
using front::cluster::Standby;
using net::HttpResponse;
using Json = nlohmann::json;

/// Operators call this during incidents, and should not wait for a frozen owner.
constexpr Duration kOwnerViewTimeout = absl::Seconds(1);

std::string_view NameOfState(Standby::State state) {
  switch (state) {
    case Standby::State::kCaughtUp:
      return "STANDBY";
    case Standby::State::kCatchingUp:
      return "CATCHING_UP";
    case Standby::State::kDiskFull:
      return "DISK_FULL";
    case Standby::State::kAbsent:
      break;
  }
  return "ABSENT";
}

responses::ClusterNode ClusterNodeOf(const NodeInfo& node, std::string_view state,
                                     std::int64_t offset) {
  responses::ClusterNode result;
  result.address = node.address;
  result.state = state;
  result.version = node.version;
  result.format_max = node.format_max;
  result.offset = offset;
  return result;
}

HttpResponse ViewWithProblem(responses::Cluster view, const Status& problem) {
  if (!problem.ok()) view.problem = Message(problem);
  return OkResponse(view);
}

}  // namespace

Status ClusterApi::CheckIsReadyOwner() const {
  const engine::ClusterView view = parts_.node->view();
  if (!view.is_owner) {
    const bool has_owner =
        !view.owner.empty() && view.owner != parts_.router->link().self().address;
    if (has_owner) return Unavailable("this node is a standby; the owner is {}", view.owner);
    return Unavailable("this node is a standby; the cluster has no owner at the moment");
  }
  if (!parts_.router->is_serving()) return Unavailable("this node is taking over");
  if (!view.has_lease) return front::cluster::NoLease();
  return {};
}

Status ClusterApi::CheckCanServeOrForward() const {
  const engine::ClusterView view = parts_.node->view();
  if (view.is_owner) return CheckIsReadyOwner();
  SLUICE_RETURN_IF_ERROR(parts_.router->link().Find().status());
  return view.has_caught_up ? Status() : Unavailable("this node is catching up with the journal");
}

Status ClusterApi::CheckCanServeOrHold() const {
  const engine::ClusterView view = parts_.node->view();
  const bool may_wait = !parts_.router->is_serving() && view.has_caught_up &&
                        parts_.router->link().CheckUsable().ok();
  return may_wait ? Status() : CheckCanServeOrForward();
}

telemetry::ClusterStats ClusterApi::stats() const {
  const engine::ClusterView view = parts_.node->view();
  telemetry::ClusterStats stats{
      .is_owner = view.is_owner,
      .has_lease = view.has_lease,
      .epoch = view.epoch,
      .format = view.format,
      .offset = view.offset,
      .foreign_records = view.foreign_records,
      .forwarded_calls = parts_.router->forwarded_count(),
      .needs_recovery = view.needs_recovery,
      .needs_copy = view.replica_state == journal::ReplicaState::kNeedsCopy,
      .is_restorable = view.is_owner && parts_.backups().restorable};
  const auto now = std::chrono::steady_clock::now();
  for (const Standby& standby : parts_.router->roster().List(now)) {
    const Standby::State state = standby.StateAt(now);
    if (state == Standby::State::kAbsent) continue;
    if (state == Standby::State::kCaughtUp) ++stats.standbys_caught_up;
    stats.lag_records.emplace_back(standby.node.address, standby.behind_records);
    stats.differences.emplace_back(standby.node.address, standby.differences.size());
  }
  return stats;
}

responses::Cluster ClusterApi::OwnView() const {
  const engine::ClusterView view = parts_.node->view();
  const NodeInfo& self = parts_.router->link().self();
  std::vector<responses::ClusterNode> nodes({ClusterNodeOf(
      self,
      view.waits_for_space ? NameOfState(Standby::State::kDiskFull) : NameOf(view.replica_state),
      view.offset)});
  const auto now = std::chrono::steady_clock::now();
  for (const Standby& standby : parts_.router->roster().List(now)) {
    const Standby::State state = standby.StateAt(now);
    nodes.push_back(ClusterNodeOf(standby.node, NameOfState(state), standby.offset));
    if (state == Standby::State::kAbsent) continue;
    nodes.back().behind = standby.behind_records;
    if (!standby.differences.empty()) nodes.back().differences = standby.differences;
  }
  // Out-of-sync nodes do not report to the owner.
  for (const journal::StatusRecord& status_record : parts_.node->repair_state().Nodes()) {
    if (journal::FollowsJournal(status_record.replica_state)) continue;
    auto node = std::ranges::find(nodes, status_record.address, &responses::ClusterNode::address);
    if (node == nodes.end()) node = nodes.insert(node, {.address = status_record.address});
    if (node->behind) continue;  // it has joined since
    node->state = NameOf(status_record.replica_state);
    node->offset = status_record.data.link.offset;
    node->activity = status_record.activity;
  }
  responses::Cluster result;
  if (view.is_owner) result.backups = parts_.backups();
  result.name = parts_.name;
  result.owner = view.owner;
  result.epoch = view.epoch;
  result.format = view.format;
  result.view_of = self.address;
  result.nodes = std::move(nodes);
  return result;
}

responses::Cluster ClusterApi::Describe() const {
  responses::Cluster view = OwnView();
  Status problem = parts_.router->is_serving() ? Status() : parts_.router->link().Find().status();
  problem.Update(CheckIsReadyOwner());
  problem.Update(front::cluster::CheckFollowing(parts_.node->view()));
  if (!problem.ok()) view.problem = Message(problem);
  return view;
}

void ClusterApi::Show(const net::HttpRequest& request, const Respond& respond) const {
  if (parts_.router->is_serving()) return respond(OkResponse(Describe()));
  const front::cluster::RouteOr route = parts_.router->link().Find();
  if (!route.ok()) return respond(ViewWithProblem(OwnView(), route.status()));
  front::cluster::SendThroughTunnel(
      front::cluster::OnlyRoute(*route), request, kOwnerViewTimeout,
      [own = OwnView(), respond](StatusOr<HttpResponse> response) {
        respond(response.ok() ? *std::move(response) : ViewWithProblem(own, response.status()));
      });
}

StatusOr<std::string> ClusterApi::SuccessorIn(std::string_view body) const {
  requests::HandOver fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  if (fields.to.is_set() && !fields.to.json.is_string()) {
    return InvalidArgument("to: must be the address of a standby");
  }
  std::string to = TextOrEmpty(fields.to);
  SLUICE_RETURN_IF_ERROR(CheckIsReadyOwner());
  SLUICE_RETURN_IF_ERROR(front::cluster::CheckFollowing(parts_.node->view()));
  if (to == parts_.router->link().self().address) {
    return FailedPrecondition("{} is already the owner", to);
  }
  SLUICE_RETURN_IF_ERROR(
      parts_.router->roster().CheckSuccessor(to, std::chrono::steady_clock::now()));
  return to;
}

void ClusterApi::HandOver(std::string_view body, env::Executor& worker,
                          const Respond& respond) const {
  StatusOr<std::string> successor = SuccessorIn(body);
  if (!successor.ok()) return respond(ErrorResponse(successor.status()));
  worker.Post([this, successor = *std::move(successor), respond] {
    if (const Status status = parts_.check_restart(); !status.ok()) {
      return respond(ErrorResponse(
          FailedPrecondition("the owner could not restart as a standby: {}", Message(status))));
    }
    respond(OkResponse(responses::HandOver{parts_.node->view().epoch}));
    parts_.hand_over(successor);
  });
}

StatusOr<std::uint32_t> ClusterApi::FormatIn(std::string_view body) const {
  requests::RaiseFormat fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  const Json wanted = fields.format.is_set() ? fields.format.json : Json(kFormatNewest);
  if (!wanted.is_number_unsigned()) return InvalidArgument("format: must be a positive integer");
  SLUICE_RETURN_IF_ERROR(CheckIsReadyOwner());
  const NodeInfo& self = parts_.router->link().self();
  if (wanted.get<std::uint64_t>() > self.format_max) {
    return FailedPrecondition("the owner {} (version {}) reads formats up to {}, not {}",
                              self.address, self.version, self.format_max, SerializeJson(wanted));
  }
  const auto format = wanted.get<std::uint32_t>();
  SLUICE_RETURN_IF_ERROR(
      parts_.router->roster().CheckFormat(format, std::chrono::steady_clock::now()));
  return format;
}

void ClusterApi::RaiseFormat(std::string_view body, env::Executor& worker,
                             const Respond& respond) const {
  const StatusOr<std::uint32_t> format = FormatIn(body);
  if (!format.ok()) return respond(ErrorResponse(format.status()));
  worker.Post([this, format = *format, respond] {
    const Status status = parts_.node->RaiseFormat(format);
    respond(status.ok() ? OkResponse(responses::RaisedFormat{format}) : ErrorResponse(status));
  });
}

void ClusterApi::Recover(const net::HttpRequest& request, env::Executor& worker,
                         const Respond& respond) const {
  responses::ClusterRecovery choices = DescribeRecovery(parts_.node->repair_state());
  if (request.method != "POST") return respond(OkResponse(choices));
  requests::RecoverCluster fields;
  if (const Status status = ParseRequest(request.body, &fields); !status.ok())
    return respond(ErrorResponse(status));
  const std::string from = TextOrEmpty(fields.from);
  if (from.empty())
    return respond(
        ErrorResponse(InvalidArgument("from: must be the address of a node, or \"journal\"")));
  worker.Post([this, from, choices = std::move(choices), respond]() mutable {
    const StatusOr<std::uint64_t> count = parts_.node->Recover(from);
    if (!count.ok()) return respond(ErrorResponse(count.status()));
    choices.recoveries = *count;
    respond(OkResponse(choices));
  });
}

}  // namespace sluice::admin
