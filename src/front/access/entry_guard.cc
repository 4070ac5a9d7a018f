// SPDX-License-Identifier: Apache-2.0
#include "front/access/entry_guard.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/nesting.h"
#include "base/text.h"
#include "front/access/order_question.h"
#include "front/errors_grpc.h"
#include "front/rest/json_text.h"
#include "net/grpc_call.h"

namespace sluice::front {
namespace {

using access::CallRule;
using access::RouteRule;

/// The address without the port, which differs between the connections of a client.
std::string HostOf(std::string_view peer) { return std::string(peer.substr(0, peer.rfind(':'))); }

/// Finds a string among the members of a JSON object, and keeps nothing else. As in a handler, the
/// last of several members with one name counts.
class MemberReader final : public nlohmann::json::json_sax_t {
 public:
  explicit MemberReader(std::string_view name) : name_(name) {}

  std::string TakeText() { return std::move(text_); }

  bool key(std::string& name) override {
    is_wanted_ = depth_ == 1 && name == name_;
    if (is_wanted_) text_.clear();
    return true;
  }
  bool string(std::string& value) override {
    if (is_wanted_ && depth_ == 1) text_ = std::move(value);
    return true;
  }
  bool start_object(std::size_t /*size*/) override { return ++depth_ <= kJsonNestingMax; }
  bool start_array(std::size_t /*size*/) override { return ++depth_ <= kJsonNestingMax; }
  bool end_object() override { return depth_-- > 0; }
  bool end_array() override { return depth_-- > 0; }
  bool null() override { return true; }
  bool boolean(bool /*value*/) override { return true; }
  bool number_integer(std::int64_t /*value*/) override { return true; }
  bool number_unsigned(std::uint64_t /*value*/) override { return true; }
  bool number_float(double /*value*/, const std::string& /*text*/) override { return true; }
  bool binary(nlohmann::json::binary_t& /*value*/) override { return true; }
  bool parse_error(std::size_t /*position*/, const std::string& /*token*/,
                   const nlohmann::json::exception& /*error*/) override {
    return false;
  }

 private:
  const std::string_view name_;
  std::size_t depth_ = 0;
  bool is_wanted_ = false;  // whether the last name was that of the member
  std::string text_;
};

std::string TextIn(std::string_view body, std::string_view field) {
  if (body.size() > access::kRouteBodyBytesMax) return {};
  // The caller has shown no permission yet, and parsed JSON is many times larger than its text.
  MemberReader reader(field);
  return nlohmann::json::sax_parse(body, &reader) ? reader.TakeText() : std::string();
}

}  // namespace

std::string ResourceOfRoute(const net::HttpRequest& request, const RouteRule& rule) {
  switch (rule.resource) {
    case RouteRule::Resource::kServer:
    case RouteRule::Resource::kCaller:
      return {};
    case RouteRule::Resource::kPath: {
      const std::size_t prefix_bytes = rule.path.size() - 1;
      return DecodePercent(std::string_view(request.path).substr(prefix_bytes)).value_or("");
    }
    case RouteRule::Resource::kBody:
      return TextIn(request.body, rule.field);
    case RouteRule::Resource::kProject: {
      const std::string project = TextIn(request.body, rule.field);
      return project.empty() || project.starts_with("projects/") ? project : "projects/" + project;
    }
  }
  return {};
}

EntryGuard::EntryGuard(const Dependencies& dependencies) : parts_(dependencies) {
  for (const access::ServiceRules& service : access::kServiceRules) {
    for (const CallRule& rule : service.calls) {
      rules_.emplace(fmt::format("/{}/{}", service.service, rule.method), &rule);
    }
  }
}

bool EntryGuard::MayCall(const CallRule& rule, const access::Caller& caller) const {
  if (parts_.has_policies) return true;
  if (rule.need == CallRule::Need::kPermission) {
    return caller.grants.AllowSomewhere(*rule.permission) ||
           (MayBeOrderQuestion(rule) && caller.grants.AllowSomewhere(kMayAskOrder));
  }
  return !caller.grants.empty();
}

Status EntryGuard::Unknown(const Status& cause, const access::Credentials& credentials,
                           std::string_view peer, std::string call) const {
  if (absl::IsUnavailable(cause)) return cause;  // the keys of an issuer are not there yet
  return parts_.refusals->Unauthenticated(
      !credentials.empty(), {HostOf(peer), std::move(call), std::string(Message(cause))});
}

bool EntryGuard::Admit(std::string_view path, net::GrpcCall* call) {
  const auto found = rules_.find(absl::string_view(path.data(), path.size()));
  const CallRule* const rule = found == rules_.end() ? nullptr : found->second;
  if (rule != nullptr && rule->need == CallRule::Need::kNothing) return true;
  const access::Credentials credentials{call->request_headers().Find("authorization"),
                                        call->peer().certificate_name};
  StatusOr<access::CallerPtr> caller =
      parts_.authenticator->Authenticate(credentials, parts_.clock->Now());
  if (caller.ok() && rule != nullptr && MayCall(*rule, **caller)) {
    call->SetCaller(*std::move(caller));
    return true;
  }
  std::string name(path.substr(1));
  const Status status =
      caller.ok()
          ? parts_.refusals->Denied(
                (*caller)->identity,
                rule != nullptr && rule->permission ? rule->permission->name() : "", "", name)
          : Unknown(caller.status(), credentials, call->peer().address, name);
  if (absl::IsUnauthenticated(status)) {
    call->AddTrailer(kAuthenticateHeader, std::string(kAuthenticateBearer));
  }
  call->Finish(ToGrpcStatus(status));
  return false;
}

Status EntryGuard::CheckRoute(const net::HttpRequest& request, const access::Caller& caller,
                              const RouteRule* rule) {
  if (rule != nullptr && rule->resource == RouteRule::Resource::kCaller) return absl::OkStatus();
  const std::string resource = rule == nullptr ? std::string() : ResourceOfRoute(request, *rule);
  if (rule != nullptr && caller.grants.Allow(*rule->permission, resource)) return absl::OkStatus();
  return parts_.refusals->Denied(caller.identity, rule == nullptr ? "" : rule->permission->name(),
                                 resource, request.path);
}

std::optional<net::HttpResponse> EntryGuard::Refuse(net::HttpRequest* request, bool is_api,
                                                    const RouteRule* rule) {
  if (!is_api && rule != nullptr && rule->is_open_to_all()) return std::nullopt;
  const std::string* const header = request->FindHeader("authorization");
  const access::Credentials credentials{header == nullptr ? std::string_view() : *header,
                                        request->certificate_name};
  StatusOr<access::CallerPtr> caller =
      parts_.authenticator->Authenticate(credentials, parts_.clock->Now());
  Status status;
  if (!caller.ok() && credentials.empty() && request->path == "/admin/v1/whoami") {
    // This is how the console finds out that it needs a login, so it is not a refusal to report.
    status = Refusals::UnauthenticatedStatus(false, request->path);
  } else if (!caller.ok()) {
    status = Unknown(caller.status(), credentials, request->peer, request->path);
  } else if (!is_api) {
    status = CheckRoute(*request, **caller, rule);
  }
  if (!status.ok()) return JsonError(status, {});
  request->caller = *std::move(caller);
  return std::nullopt;
}

}  // namespace sluice::front
