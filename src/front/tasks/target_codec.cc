// SPDX-License-Identifier: Apache-2.0
#include "front/tasks/target_codec.h"

#include <string>
#include <utility>

#include "api/errors.h"
#include "api/http_rules.h"
#include "base/redact.h"
#include "core/tasks/commands/google_rules.h"
#include "core/tasks/commands/target_config.h"

namespace sluice::front {
namespace {

// The core and both API versions use the same numbers.
std::optional<core::HttpMethod> ReadMethod(int method) {
  if (method == tasks_v2::HTTP_METHOD_UNSPECIFIED || !tasks_v2::HttpMethod_IsValid(method)) {
    return std::nullopt;
  }
  return static_cast<core::HttpMethod>(method);
}

// --- A queue's HTTP target ---

template <typename Uri>
void DecodeUri(const Uri& uri, const api::FieldSelection& selection, core::TargetPatch* patch) {
  const auto includes = [&selection](std::string_view leaf) {
    return selection.Includes(fmt::format("http_target.uri_override.{}", leaf));
  };
  if (includes("scheme")) {
    patch->scheme.emplace();
    if (uri.has_scheme() && Uri::Scheme_IsValid(uri.scheme())) {
      patch->scheme->emplace(static_cast<core::UriScheme>(uri.scheme()));
    }
  }
  if (includes("host")) {
    patch->host.emplace();
    if (uri.has_host()) patch->host->emplace(uri.host());
  }
  if (includes("port")) {
    patch->port.emplace();
    if (uri.has_port()) patch->port->emplace(uri.port());
  }
  if (selection.Overlaps("http_target.uri_override.path_override")) {
    patch->path.emplace();
    if (uri.has_path_override()) patch->path->emplace(uri.path_override().path());
  }
  if (selection.Overlaps("http_target.uri_override.query_override")) {
    patch->query.emplace();
    if (uri.has_query_override()) patch->query->emplace(uri.query_override().query_params());
  }
  if (includes("uri_override_enforce_mode")) {
    const auto mode = uri.uri_override_enforce_mode();
    patch->mode = Uri::UriOverrideEnforceMode_IsValid(mode)
                      ? static_cast<core::UriEnforceMode>(mode)
                      : core::UriEnforceMode::kUnspecified;
  }
}

// An empty token is only valid if the mask names its fields, to clear them.
Status CheckTokenHasParts(bool is_set, bool has_parts, const api::FieldSelection& selection,
                          std::string_view path) {
  if (!is_set || has_parts || !selection.Includes(path)) return absl::OkStatus();
  const std::string field = fmt::format("queue.{}.service_account_email", path);
  return api::AtField(field, InvalidArgument("{} is required", field));
}

template <typename Target>
Status DecodeQueueTokens(const Target& target, const api::FieldSelection& selection,
                         core::TargetPatch* patch) {
  const auto& oauth = target.oauth_token();
  const auto& oidc = target.oidc_token();
  SLUICE_RETURN_IF_ERROR(CheckTokenHasParts(target.has_oauth_token(), oauth.ByteSizeLong() > 0,
                                            selection, "http_target.oauth_token"));
  SLUICE_RETURN_IF_ERROR(CheckTokenHasParts(target.has_oidc_token(), oidc.ByteSizeLong() > 0,
                                            selection, "http_target.oidc_token"));
  const auto take = [&selection](std::string_view path, const std::string& value,
                                 std::optional<std::string>* change) {
    if (selection.Includes(path)) *change = value;
  };
  take("http_target.oauth_token.service_account_email", oauth.service_account_email(),
       &patch->oauth_email);
  take("http_target.oauth_token.scope", oauth.scope(), &patch->oauth_scope);
  take("http_target.oidc_token.service_account_email", oidc.service_account_email(),
       &patch->oidc_email);
  take("http_target.oidc_token.audience", oidc.audience(), &patch->oidc_audience);
  return absl::OkStatus();
}

Status CheckNothingHidden(const core::TargetPatch& patch) {
  for (const core::Header& header : patch.headers.value_or(std::vector<core::Header>()))
    SLUICE_RETURN_IF_ERROR(CheckNotHidden(header.value, "queue.http_target.header_overrides"));
  for (const auto& part : {patch.path, patch.query})
    SLUICE_RETURN_IF_ERROR(
        CheckNotHidden(part.value_or("").value_or(""), "queue.http_target.uri_override"));
  return CheckNotHidden(patch.oidc_audience.value_or(""), "queue.http_target.oidc_token.audience");
}

template <typename Target>
Status DecodeHttpTarget(const Target& target, const api::FieldSelection& selection,
                        const Compatibility& compatibility, core::TargetPatch* patch) {
  if (target.has_uri_override() && target.uri_override().ByteSizeLong() == 0) {
    constexpr std::string_view kField = "queue.http_target.uri_override";
    SLUICE_RETURN_IF_ERROR(compatibility.Refuse(
        "empty-uri-override",
        api::AtField(kField, InvalidArgument("{} must set at least one field", kField))));
  }
  DecodeUri(target.uri_override(), selection, patch);
  if (selection.Includes("http_target.http_method")) {
    patch->method.emplace(ReadMethod(target.http_method()));
  }
  if (selection.Includes("http_target.header_overrides")) {
    patch->headers.emplace();
    for (const auto& each : target.header_overrides()) {
      if (each.has_header() && each.header().key().empty()) {
        constexpr std::string_view kField = "queue.http_target.header_overrides.header.key";
        return api::AtField(kField, InvalidArgument("{} is required", kField));
      }
      patch->headers->push_back({each.header().key(), each.header().value()});
    }
  }
  SLUICE_RETURN_IF_ERROR(DecodeQueueTokens(target, selection, patch));
  return CheckNothingHidden(*patch);
}

template <typename Uri>
void EncodeUri(const core::UriOverride& uri, Uri* out) {
  if (uri.scheme) out->set_scheme(static_cast<typename Uri::Scheme>(*uri.scheme));
  if (uri.host) out->set_host(*uri.host);
  if (uri.port) out->set_port(*uri.port);
  if (uri.path) out->mutable_path_override()->set_path(*uri.path);
  if (uri.query) out->mutable_query_override()->set_query_params(*uri.query);
  out->set_uri_override_enforce_mode(static_cast<typename Uri::UriOverrideEnforceMode>(uri.mode));
}

// For all messages with an OAuth or OIDC token.
template <typename Message>
void EncodeToken(const core::Token& token, Message* out) {
  if (const auto* oauth = std::get_if<core::OAuthToken>(&token)) {
    out->mutable_oauth_token()->set_service_account_email(oauth->service_account_email);
    out->mutable_oauth_token()->set_scope(oauth->scope);
  } else if (const auto* oidc = std::get_if<core::OidcToken>(&token)) {
    out->mutable_oidc_token()->set_service_account_email(oidc->service_account_email);
    out->mutable_oidc_token()->set_audience(oidc->audience);
  }
}

template <typename Target>
void EncodeHttpTarget(const core::HttpTarget& http, Target* out) {
  if (http.uri != core::UriOverride{}) EncodeUri(http.uri, out->mutable_uri_override());
  if (http.method) out->set_http_method(static_cast<decltype(out->http_method())>(*http.method));
  for (const core::Header& header : http.headers) {
    auto* shown = out->add_header_overrides();
    if (header.name.empty()) continue;
    shown->mutable_header()->set_key(header.name);
    shown->mutable_header()->set_value(header.value);
  }
  EncodeToken(http.token, out);
}

// --- App Engine routing ---

template <typename Routing>
void EncodeRouting(const core::AppEngineRouting& routing, Routing* out) {
  out->set_service(routing.service);
  out->set_version(routing.version);
  out->set_instance(routing.instance);
  out->set_host(routing.host);
}

// --- A task's target ---

Status CheckTokenEmail(std::string_view email, std::string_view field) {
  if (!email.empty()) return absl::OkStatus();
  return api::AtField(field, InvalidArgument("{} is required", field));
}

template <typename HttpRequest>
StatusOr<core::Token> DecodeTaskToken(const HttpRequest& in) {
  if (in.has_oauth_token()) {
    const auto& token = in.oauth_token();
    SLUICE_RETURN_IF_ERROR(CheckTokenEmail(token.service_account_email(),
                                           "task.http_request.oauth_token.service_account_email"));
    return core::Token(core::OAuthToken{token.service_account_email(), token.scope()});
  }
  if (in.has_oidc_token()) {
    const auto& token = in.oidc_token();
    SLUICE_RETURN_IF_ERROR(CheckTokenEmail(token.service_account_email(),
                                           "task.http_request.oidc_token.service_account_email"));
    return core::Token(core::OidcToken{token.service_account_email(), token.audience()});
  }
  return core::Token();
}

template <typename HttpRequest>
StatusOr<core::HttpRequest> DecodeHttp(HttpRequest& in, const Compatibility& compatibility) {
  core::HttpRequest out;
  SLUICE_RETURN_IF_ERROR(api::CheckUrl(in.url(), "task.http_request.url"));
  out.method = ReadMethod(in.http_method()).value_or(core::HttpMethod::kPost);
  SLUICE_RETURN_IF_ERROR(api::CheckBody(out.method, in.body().size(), "task.http_request.body"));
  SLUICE_ASSIGN_OR_RETURN(
      out.headers,
      api::StoredHeaders(*in.mutable_headers(), "task.http_request.headers", compatibility));
  SLUICE_ASSIGN_OR_RETURN(out.token, DecodeTaskToken(in));
  out.url = std::move(*in.mutable_url());
  if (Status status = core::CheckTokenAsGoogle(out, compatibility); !status.ok()) {
    return api::AtField("task.http_request", std::move(status));
  }
  out.body = std::move(*in.mutable_body());
  return out;
}

template <typename AppEngineRequest>
StatusOr<core::HttpRequest> DecodeAppEngine(AppEngineRequest& in, const LocationName& location,
                                            const Compatibility& compatibility) {
  core::HttpRequest out;
  constexpr std::string_view kUri = "task.app_engine_http_request.relative_uri";
  SLUICE_RETURN_IF_ERROR(api::CheckRelativeUri(in.relative_uri(), kUri));
  out.method = ReadMethod(in.http_method()).value_or(core::HttpMethod::kPost);
  SLUICE_RETURN_IF_ERROR(
      api::CheckAppEngineBody(out.method, in.body().size(), "task.app_engine_http_request.body"));
  SLUICE_ASSIGN_OR_RETURN(out.headers, api::StoredAppEngineHeaders(
                                           *in.mutable_headers(), in.body().size(),
                                           "task.app_engine_http_request.headers", compatibility));
  core::AppEngineRouting& routing = out.app_engine.emplace();
  routing.service = in.app_engine_routing().service();
  routing.version = in.app_engine_routing().version();
  routing.instance = in.app_engine_routing().instance();
  constexpr std::string_view kRouting = "task.app_engine_http_request.app_engine_routing";
  if (Status status = core::CheckRouting(kRouting, routing); !status.ok()) {
    return api::AtField(kRouting, std::move(status));
  }
  routing.host = core::AppEngineHost(location, routing);
  out.url = in.relative_uri().empty() ? "/" : std::move(*in.mutable_relative_uri());
  out.body = std::move(*in.mutable_body());
  return out;
}

// The fields that HTTP and App Engine requests have in common.
template <typename Message>
void EncodeRequest(const core::HttpRequest& request, TaskView view, Message* out) {
  out->set_http_method(static_cast<decltype(out->http_method())>(request.method));
  auto& headers = *out->mutable_headers();
  for (const core::Header& header : request.headers) headers[header.name] = header.value;
  if (view == TaskView::kFull) out->set_body(request.body);
}

}  // namespace

template <typename Queue>
StatusOr<std::shared_ptr<const core::TargetPatch>> DecodeQueueTargets(
    const Queue& queue, const api::FieldSelection& selection, const Compatibility& compatibility) {
  const std::string_view routing_path = AppEngineRoutingPath(queue);
  const bool has_http = selection.Overlaps("http_target");
  const bool has_routing = selection.Overlaps(routing_path);
  if (!has_http && !has_routing) return std::shared_ptr<const core::TargetPatch>();
  auto patch = std::make_shared<core::TargetPatch>();
  if (has_http) {
    SLUICE_RETURN_IF_ERROR(
        DecodeHttpTarget(queue.http_target(), selection, compatibility, patch.get()));
    if (selection.Includes("http_target")) patch->has_http = queue.has_http_target();
    // A client that sends neither a mask nor a target doesn't mean to turn off signing, or the
    // other settings that Sluice keeps in header overrides. MergeTargets removes the other headers.
    if (selection.paths().empty() && !queue.has_http_target() && !compatibility.is_strict())
      patch->headers.reset();
  }
  if (has_routing) {
    const auto& routing = AppEngineRoutingOf(queue);
    const auto take = [&](std::string_view leaf, const std::string& value,
                          std::optional<std::string>* change) {
      if (selection.Includes(fmt::format("{}.{}", routing_path, leaf))) *change = value;
    };
    take("service", routing.service(), &patch->service);
    take("version", routing.version(), &patch->version);
    take("instance", routing.instance(), &patch->instance);
  }
  return std::shared_ptr<const core::TargetPatch>(std::move(patch));
}

template <typename Queue>
void EncodeQueueTargets(const core::QueueTargets& targets, Queue* out) {
  if (targets.empty()) return;
  if (targets.http() != core::HttpTarget{} || targets.get().has_empty_http) {
    EncodeHttpTarget(targets.http(), out->mutable_http_target());
  }
  if (!targets.app_engine().names_nothing()) {
    EncodeRouting(targets.app_engine(), MutableAppEngineRouting(out));
  }
}

template <typename Task>
StatusOr<core::HttpRequest> DecodeTarget(Task& task, const LocationName& location,
                                         const Compatibility& compatibility) {
  if (task.has_http_request()) return DecodeHttp(*task.mutable_http_request(), compatibility);
  if (task.has_app_engine_http_request()) {
    return DecodeAppEngine(*task.mutable_app_engine_http_request(), location, compatibility);
  }
  return api::AtField("task.http_request",
                      InvalidArgument("task.{} is not set: a task needs an http_request or an "
                                      "app_engine_http_request",
                                      Task::descriptor()->oneof_decl(0)->name()));
}

template <typename Task>
void EncodeTarget(const core::HttpRequest& request, TaskView view, Task* out) {
  if (request.app_engine) {
    auto* shown = out->mutable_app_engine_http_request();
    shown->set_relative_uri(request.url);
    EncodeRouting(*request.app_engine, shown->mutable_app_engine_routing());
    EncodeRequest(request, view, shown);
    return;
  }
  auto* shown = out->mutable_http_request();
  shown->set_url(request.url);
  EncodeToken(request.token, shown);
  EncodeRequest(request, view, shown);
}

template <typename Task>
void EncodeEffectiveToken(const core::Task& task, Task* out) {
  const core::HttpRequest& request = task.body->request;
  if (request.app_engine) return;
  auto* shown = out->mutable_http_request();
  if (!task.queue_targets.empty()) EncodeToken(task.queue_targets.http().token, shown);
  if (shown->has_oidc_token() && shown->oidc_token().audience().empty()) {
    shown->mutable_oidc_token()->set_audience(request.url);
  } else if (shown->has_oauth_token() && shown->oauth_token().scope().empty()) {
    shown->mutable_oauth_token()->set_scope(std::string(core::kDefaultScope));
  }
}

#define SLUICE_TARGET_CODEC(ns)                                                     \
  template StatusOr<std::shared_ptr<const core::TargetPatch>> DecodeQueueTargets(   \
      const ns::Queue&, const api::FieldSelection&, const Compatibility&);          \
  template void EncodeQueueTargets(const core::QueueTargets&, ns::Queue*);          \
  template StatusOr<core::HttpRequest> DecodeTarget(ns::Task&, const LocationName&, \
                                                    const Compatibility&);          \
  template void EncodeEffectiveToken(const core::Task&, ns::Task*);                 \
  template void EncodeTarget(const core::HttpRequest&, TaskView, ns::Task*)

SLUICE_TARGET_CODEC(tasks_v2);
SLUICE_TARGET_CODEC(tasks_v2beta3);

#undef SLUICE_TARGET_CODEC

}  // namespace sluice::front
