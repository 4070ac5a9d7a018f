// SPDX-License-Identifier: Apache-2.0
#include "admin/http_api.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "admin/audit.h"
#include "admin/delivery_guard.h"
#include "admin/hidden_credentials.h"
#include "admin/json_response.h"
#include "admin/routes.h"
#include "front/sharding/shard_router.h"
#include "telemetry/logging.h"

namespace sluice::admin {
namespace {

using net::HttpRequest;
using net::HttpResponse;

struct RouteMatch {
  const Route* route = nullptr;         // for the verb and the path
  std::vector<std::string_view> verbs;  // of all routes for the path
  bool is_any_phase = false;
};

RouteMatch MatchRoute(const HttpRequest& request) {
  RouteMatch match;
  for (const Route& route : Routes()) {
    const access::RouteRule& rule = route.rule;
    if (std::holds_alternative<std::monostate>(route.handler)) continue;
    if (!rule.MatchesPath(request.path)) continue;
    if (match.route == nullptr && rule.MatchesVerb(request.method)) match.route = &route;
    if (std::ranges::count(match.verbs, rule.verb) == 0) match.verbs.push_back(rule.verb);
    match.is_any_phase |= route.has(Route::kAnyPhase);
  }
  return match;
}

/// The error for a request that must not reach a handler.
std::optional<HttpResponse> CheckRequest(const handlers::Context& api, const HttpRequest& request,
                                         const RouteMatch& match) {
  if (auto denial = DenyDelivery(request, api.parts.outbound_policy)) return denial;
  if (!match.is_any_phase && HttpApi::Owns(request.path)) {
    if (const Status status = handlers::CheckPhase(api); !status.ok()) return ErrorResponse(status);
  }
  if (match.verbs.empty()) return NoSuchPath(request);
  if (match.route == nullptr) {
    return MethodNotAllowed(request, fmt::format("{}", fmt::join(match.verbs, ", ")));
  }
  if (request.method != "POST" || match.route->has(Route::kChecksBody)) return std::nullopt;
  const bool is_large = match.route->has(Route::kLargeBody);
  return CheckBody(request, is_large ? kAdminLargeBodyBytesMax : kAdminBodyBytesMax);
}

}  // namespace

bool HttpApi::IsAboutNode(std::string_view path) {
  return std::ranges::any_of(Routes(), [path](const Route& route) {
    return route.has(Route::kNodeLocal) && route.rule.MatchesPath(path);
  });
}

void HttpApi::SetPhase(Phase phase) {
  context_.phase = phase;
  if (phase != Phase::kStopping) return;
  context_.waits.Stop();
  context_.time_runs.Stop();
  context_.scrape_timer.Stop();  // its jobs use parts that are destroyed before this one
}

void HttpApi::Handle(HttpRequest request, net::HttpResponder client) {
  const RouteMatch match = MatchRoute(request);
  telemetry::AuditLog* const audit = context_.parts.audit_log;
  const bool is_audited =
      audit != nullptr && match.route != nullptr && match.route->has(Route::kAudited);
  net::HttpResponder reader =
      match.route == nullptr || context_.parts.is_strict
          ? std::move(client)
          : HidingCredentials(request, match.route->rule, std::move(client));
  net::HttpResponder responder =
      is_audited ? Audited(request, match.route->rule, *audit, std::move(reader))
                 : std::move(reader);
  std::optional<HttpResponse> response = CheckRequest(context_, request, match);
  if (!response.has_value()) {
    const ShardApi* const shards = context_.parts.shards;
    if (shards != nullptr && !front::sharding::IsFromShard(request)) {
      if (const auto* merging = std::get_if<ShardApi::Merging>(&match.route->across_shards)) {
        return Defer(std::bind_front(*merging, shards, std::cref(request)), /*is_exempt=*/false,
                     std::move(responder));
      }
      if (const auto* waiting = std::get_if<ShardApi::Waiting>(&match.route->across_shards)) {
        return std::invoke(*waiting, shards, request, std::move(responder));
      }
    }
    if (const auto* stepped = std::get_if<handlers::Stepped>(&match.route->handler)) {
      const auto start = [&](const Respond& respond) {
        Steps::Start(*context_.parts.engine, *context_.parts.worker,
                     std::bind_front(*stepped, std::ref(context_), std::move(request)), respond);
      };
      return Defer(start, /*is_exempt=*/false, std::move(responder));
    }
    if (const auto* deferred = std::get_if<handlers::Deferred>(&match.route->handler)) {
      // A node that is stalled or without its lease reports metrics without the engine, however
      // many requests wait.
      const bool is_exempt =
          *deferred == &handlers::GetMetrics && (!handlers::CheckNodeReady(context_).ok() ||
                                                 context_.parts.engine->Load().stalls.current);
      return Defer(std::bind_front(*deferred, std::ref(context_), std::cref(request)), is_exempt,
                   std::move(responder));
    }
    if (const auto* waiting = std::get_if<handlers::Waiting>(&match.route->handler)) {
      return (*waiting)(context_, request, std::move(responder));
    }
    response = std::get<handlers::Immediate>(match.route->handler)(context_, request);
  }
  if (context_.parts.log != nullptr) {
    context_.parts.log->Debug("admin_call", {{"method", request.method},
                                             {"path", request.path},
                                             {"peer", request.peer},
                                             {"status", response->status}});
  }
  responder.Send(*std::move(response));
}

void HttpApi::Defer(const std::function<void(const Respond&)>& handle, bool is_exempt,
                    net::HttpResponder responder) {
  const auto shared = std::make_shared<net::HttpResponder>(std::move(responder));
  const auto has_client_left = std::make_shared<std::atomic<bool>>(false);
  shared->WhenClientLeaves([has_client_left] { *has_client_left = true; });
  const Respond respond(
      [this, shared](HttpResponse response) {
        open_.fetch_sub(1);
        shared->Send(std::move(response));
      },
      has_client_left);
  if (open_.fetch_add(1) < kAdminRequestsOpenMax || is_exempt) return handle(respond);
  respond(ErrorResponse(
      ResourceExhausted("{} admin requests are in flight, the maximum", kAdminRequestsOpenMax)));
}

}  // namespace sluice::admin
