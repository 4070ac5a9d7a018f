// SPDX-License-Identifier: Apache-2.0
#pragma once

// Routes each HTTP request to the REST APIs, the token issuer, the admin API or the console.
//
// It first checks the request's host name and origin (listener/web_access.h) and, if access control
// is on, the client's identity and permissions. A shard then forwards requests about the resources
// of other shards. A standby forwards requests to the owner, unless they are about the standby
// itself.
//
// The REST APIs are built on first use, because their routes come from Protocol Buffers
// descriptors, which take some milliseconds to build.
//
// Threading: the same rules apply as for the handlers that it calls.
// Ownership: this object owns the REST APIs. The other handlers must outlive it.

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "admin/cluster/cluster_api.h"
#include "admin/http_api.h"
#include "admin/idle/idle_waits.h"
#include "admin/issuer_api.h"
#include "admin/json_response.h"
#include "admin/routes.h"
#include "base/text.h"
#include "console/pages.h"
#include "front/access/entry_guard.h"
#include "front/cluster/router.h"
#include "front/rest/rest_api.h"
#include "listener/web_access.h"
#include "server/shard_member.h"

namespace sluice::server {

class HttpRoutes final : public net::HttpHandler {
 public:
  using MakeRest = std::function<std::unique_ptr<front::RestApi>()>;

  /// `make_rest` is called at most once, on the thread of a request. Four arguments may be null:
  /// `guard` without access control, `pages` if the console is disabled, `router` outside a
  /// cluster, and `shard` if the server is not a shard.
  HttpRoutes(listener::WebAccessOptions access, MakeRest make_rest, admin::IssuerApi* issuer,
             admin::HttpApi* admin, front::EntryGuard* guard, const console::Pages* pages,
             front::cluster::Router* router, ShardMember* shard)
      : access_(std::move(access)),
        guard_(guard),
        make_rest_(std::move(make_rest)),
        issuer_(issuer),
        admin_(admin),
        pages_(pages),
        router_(router),
        shard_(shard) {}

  void Handle(net::HttpRequest request, net::HttpResponder responder) override {
    net::HttpResponder shared = access_.WithCorsHeaders(request, std::move(responder));
    if (!IsPublic(request)) {
      if (std::optional<net::HttpResponse> response = access_.Intercept(request)) {
        return shared.Send(*std::move(response));
      }
    }
    // Nodes call each other by gRPC only.
    if (router_ != nullptr && request.FindHeader(front::cluster::kProofHeader) != nullptr) {
      return shared.Send(admin::ErrorResponse(front::cluster::Unproven()));
    }
    if (shard_ != nullptr && front::sharding::IsFromShard(request)) {
      return shared.Send(admin::ErrorResponse(absl::PermissionDeniedError(
          fmt::format("only shards may send the header {}", front::cluster::kShardProofHeader))));
    }
    Admit(std::move(request), std::move(shared));
  }

  /// Handles a request that a standby or another shard has forwarded. That node has already checked
  /// the host name and the origin.
  void HandleForwarded(net::HttpRequest request, net::HttpResponder responder) {
    if (admin::HttpApi::IsAboutNode(request.path)) {
      return responder.Send(admin::ErrorResponse(
          FailedPrecondition("{} cannot be forwarded from another node", request.path)));
    }
    // A pull must see that the forwarding node has left, because its messages could reach nobody.
    if (!IsForApi(request.path) || request.path.ends_with(":pull"))
      return Admit(std::move(request), std::move(responder));
    Admit(std::move(request),
          net::HttpResponder(std::make_shared<DistantClient>(std::move(responder))));
  }

  std::optional<net::HttpResponse> CheckOrigin(const net::HttpRequest& header) override {
    return access_.Intercept(header);
  }

 private:
  /// Never reports that the client of a forwarded call has left. This node can see only that the
  /// forwarding node has left, while the client may count on the call being carried out.
  class DistantClient final : public net::HttpResponder::Target {
   public:
    explicit DistantClient(net::HttpResponder node) : node_(std::move(node)) {}
    void Respond(net::HttpResponse response) override { node_.Send(std::move(response)); }

   private:
    net::HttpResponder node_;
  };

  [[nodiscard]] bool IsForPages(const net::HttpRequest& request) const {
    return pages_ != nullptr && console::Pages::Owns(request.path);
  }

  /// Whether the request reads only health or public data, and so skips the check of host name and
  /// origin. Load balancers send health checks with their own host names, and the targets of tasks
  /// request the public keys under the token issuer's host name.
  [[nodiscard]] bool IsPublic(const net::HttpRequest& request) const {
    const bool is_read = request.method == "GET" || request.method == "HEAD";
    return is_read &&
           (request.path == "/" || request.path == "/healthz" || request.path == "/readyz" ||
            admin::IssuerApi::Owns(request.path) || IsForPages(request));
  }

  bool IsForApi(std::string_view path) {
    return !admin::IssuerApi::Owns(path) && !admin::HttpApi::Owns(path) && Rest().Owns(path);
  }

  /// Whether the request must be forwarded to the cluster's owner. A standby serves three kinds of
  /// request itself: requests about the node, "/" for liveness checks, and the request for its view
  /// of the cluster, which is needed when there is no owner. An owner that has lost its lease
  /// serves the same requests, and also the console and the public keys.
  [[nodiscard]] bool IsForOtherNode(const net::HttpRequest& request) const {
    if (router_ == nullptr || router_->takes_calls()) return false;
    if (router_->is_serving() && IsPublic(request)) return false;
    const std::string_view path = request.path;
    return path != "/" && path != admin::kClusterPath && !admin::HttpApi::IsAboutNode(path);
  }

  /// Whether this node serves the request itself if it cannot be forwarded. Operators and receivers
  /// need these responses even while the cluster has no owner.
  [[nodiscard]] bool HasFallback(const net::HttpRequest& request) const {
    return IsPublic(request) || (request.method == "GET" && (request.path == "/admin/v1/nodes" ||
                                                             request.path == "/admin/v1/whoami"));
  }

  void Admit(net::HttpRequest request, net::HttpResponder client) {
    net::HttpResponder responder =
        router_ == nullptr || request.path == admin::kWaitPath
            ? std::move(client)
            : router_->Track(std::move(client), request.path.ends_with(":pull"));
    if (guard_ != nullptr) {
      if (std::optional<net::HttpResponse> refusal =
              guard_->Refuse(&request, IsForApi(request.path),
                             admin::FindRouteRule(request.method, request.path))) {
        return responder.Send(*std::move(refusal));
      }
    }
    if (shard_ != nullptr && shard_->router().Take(NameIn(request), request, responder)) return;
    Route(std::move(request), std::move(responder));
  }

  /// Returns the resource name that decides which shard gets the request, or an empty string if the
  /// request does not name a resource.
  std::string NameIn(const net::HttpRequest& request) {
    if (IsForApi(request.path)) {
      const std::string path = DecodePercent(request.path).value_or("");
      const std::size_t before = path.find("/projects/");
      return before == std::string::npos ? "" : path.substr(before + 1);
    }
    const access::RouteRule* const rule = admin::FindRouteRule(request.method, request.path);
    const bool is_about_one =
        rule != nullptr && rule->resource != access::RouteRule::Resource::kProject;
    return is_about_one ? front::ResourceOfRoute(request, *rule) : "";
  }

  [[nodiscard]] bool IsForKeysOfAllShards(const net::HttpRequest& request) const {
    return shard_ != nullptr && IsPublic(request) && !front::sharding::IsFromShard(request) &&
           (request.path == dispatch::kKeysPath || request.path == dispatch::kCertificatesPath);
  }

  void Route(net::HttpRequest request, net::HttpResponder responder) {
    if (!IsForOtherNode(request)) return Serve(std::move(request), std::move(responder));
    if (HasFallback(request)) {
      return router_->ForwardOr(std::move(request), std::move(responder),
                                std::bind_front(&HttpRoutes::Serve, this));
    }
    const bool ends_with_client = request.path == admin::kWaitPath;
    router_->Forward(std::move(request), std::move(responder), ends_with_client);
  }

  void Serve(net::HttpRequest request, net::HttpResponder responder) {
    if (IsForPages(request)) {
      responder.Send(pages_->Respond(request));
    } else if (request.path == "/" && request.method == "GET") {
      if (pages_ != nullptr && console::Pages::IsBrowser(request)) {
        return responder.Send(console::Pages::RedirectToPages());
      }
      // Clients of the Pub/Sub emulator use this to detect it.
      responder.Send({.status = 200, .content_type = "text/plain", .headers = {}, .body = "Ok"});
    } else if (IsForKeysOfAllShards(request)) {
      const auto client = std::make_shared<net::HttpResponder>(std::move(responder));
      shard_->keys().Serve(request.path, [client, issuer = issuer_](net::HttpResponse keys) {
        client->Send(issuer->LimitCaching(std::move(keys)));
      });
    } else if (admin::IssuerApi::Owns(request.path)) {
      issuer_->Handle(std::move(request), std::move(responder));
    } else if (IsForApi(request.path)) {
      Rest().Handle(std::move(request), std::move(responder));
    } else {
      admin_->Handle(std::move(request), std::move(responder));
    }
  }

  front::RestApi& Rest() {
    std::call_once(is_rest_made_, [this] { rest_ = make_rest_(); });
    return *rest_;
  }

  const listener::WebAccess access_;
  front::EntryGuard* const guard_;
  const MakeRest make_rest_;
  std::once_flag is_rest_made_;
  std::unique_ptr<front::RestApi> rest_;
  admin::IssuerApi* const issuer_;
  admin::HttpApi* const admin_;
  const console::Pages* const pages_;
  front::cluster::Router* const router_;
  ShardMember* const shard_;
};

}  // namespace sluice::server
