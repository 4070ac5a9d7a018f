// SPDX-License-Identifier: Apache-2.0
#include "admin/hidden_credentials.h"

#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "access/authenticator.h"
#include "admin/json_response.h"
#include "base/json_codec.h"
#include "base/redact.h"
#include "front/access/entry_guard.h"

namespace sluice::admin {
namespace {

class CredentialFilter final : public net::HttpResponder::Target {
 public:
  CredentialFilter(access::CallerPtr caller, std::string resource, net::HttpResponder next)
      : caller_(std::move(caller)), resource_(std::move(resource)), next_(std::move(next)) {}

  void Respond(net::HttpResponse response) override {
    if (response.status == 200 &&
        (response.body.contains("url\"") || response.body.contains("\"endpoint\""))) {
      Node body = ParseUnboundedJson<Node>(response.body);
      Visit(body, resource_);
      if (has_hidden_) response.body = JsonResponse(200, body).body;
    }
    next_.Send(std::move(response));
  }
  void WhenClientLeaves(std::function<void()> callback) override {
    next_.WhenClientLeaves(std::move(callback));
  }

 private:
  using Node = nlohmann::json;

  [[nodiscard]] bool May(access::Permission permission, const std::string& resource) const {
    return caller_->grants.Allow(permission, resource);
  }

  /// Leaves the field alone if it is `readable`.
  void Hide(Node& node, const char* field, const std::string& readable = "") {
    const std::string url = StringMember(node, field);
    if (url == readable) return;
    if (std::string shown = HideCredentialsInUrl(url); shown != url) {
      node[field] = std::move(shown);
      has_hidden_ = true;
    }
  }

  /// `node` describes `resource`, unless it names another.
  void Visit(Node& node, const std::string& outer_resource) {  // NOLINT(misc-no-recursion)
    if (!node.is_structured()) return;
    const std::string name = StringMember(node, "name");
    const std::string& resource = name.starts_with("projects/") ? name : outer_resource;
    if (node.is_object()) HideIn(node, resource);
    for (auto child = node.begin(); child != node.end(); ++child) {
      // The keys of these maps are the users' own.
      if (node.is_object() && (child.key() == "headers" || child.key() == "attributes")) continue;
      Visit(*child, resource);
    }
  }

  void HideIn(Node& node, const std::string& resource) {
    using P = access::Permission;
    if (node.contains("schedule") && !May(P("cloudscheduler.jobs.update"), resource))
      Hide(node, "url");
    if (node.contains("endpoint") && !May(P("pubsub.subscriptions.update"), resource))
      Hide(node, "endpoint");
    if (!May(P("sluice.keys.update"), resource)) {
      if (node.contains("settings")) Hide(node["settings"], "url");
      if (node.contains("has_key_url")) Hide(node, "url");
    } else if (May(P("cloudtasks.queues.update"), resource)) {
      return;
    }
    const std::string own_url = StringMember(node, "url");
    Hide(node, "sent_url", own_url);
    if (const auto attempts = node.find("attempts");
        attempts != node.end() && attempts->is_array()) {
      for (Node& attempt : *attempts) Hide(attempt, "url", own_url);
    }
  }

  const access::CallerPtr caller_;
  const std::string resource_;
  net::HttpResponder next_;
  bool has_hidden_ = false;
};

}  // namespace

net::HttpResponder HidingCredentials(const net::HttpRequest& request, const access::RouteRule& rule,
                                     net::HttpResponder responder) {
  access::CallerPtr caller = front::CallerFrom(request.caller);
  if (caller == nullptr) return responder;
  return net::HttpResponder(std::make_shared<CredentialFilter>(
      std::move(caller), front::ResourceOfRoute(request, rule), std::move(responder)));
}

}  // namespace sluice::admin
