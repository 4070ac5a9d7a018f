// SPDX-License-Identifier: Apache-2.0
#include "api/jobs/job_targets.h"

#include <algorithm>
#include <utility>

#include "api/errors.h"
#include "api/http_rules.h"
#include "base/http_headers.h"
#include "base/message_names.h"
#include "base/redact.h"
#include "base/text.h"
#include "sluice/status.h"

namespace sluice::api {
namespace {

using StringMap = google::protobuf::Map<std::string, std::string>;

core::HttpMethod MethodOfJob(scheduler::HttpMethod method) {
  const bool is_known = method >= scheduler::POST && method <= scheduler::OPTIONS;
  return is_known ? static_cast<core::HttpMethod>(method) : core::HttpMethod::kPost;
}

/// Removes the headers that only the service may set, and adds the default type of a body.
StringMap& CallersHeaders(StringMap& headers, bool has_body) {
  bool has_type = false;
  for (auto each = headers.begin(); each != headers.end();) {
    has_type |= IsSameHeader(each->first, "Content-Type");
    const bool is_reserved = IsSameHeader(each->first, kJobHeader) ||
                             IsSameHeader(each->first, kJobNameHeader) ||
                             IsSameHeader(each->first, kJobTimeHeader);
    each = is_reserved ? headers.erase(each) : std::next(each);
  }
  if (has_body && !has_type) headers["Content-Type"] = "application/octet-stream";
  return headers;
}

StatusOr<core::Token> DecodeJobToken(const scheduler::HttpTarget& in) {
  if (!in.has_oidc_token() && !in.has_oauth_token()) return core::Token();
  const std::string& email = in.has_oidc_token() ? in.oidc_token().service_account_email()
                                                 : in.oauth_token().service_account_email();
  if (!IsEmailAddress(email)) {
    return InvalidJobField(fmt::format("http_target.{}_token.service_account_email",
                                       in.has_oidc_token() ? "oidc" : "oauth"),
                           "must be an email address");
  }
  if (in.has_oidc_token()) return core::OidcToken{email, in.oidc_token().audience()};
  return core::OAuthToken{email, in.oauth_token().scope()};
}

StatusOr<core::HttpRequest> DecodeHttpJob(scheduler::HttpTarget& in,
                                          const Compatibility& compatibility) {
  core::HttpRequest request{.method = MethodOfJob(in.http_method()),
                            .url = in.uri(),
                            .body = std::move(*in.mutable_body())};
  SLUICE_RETURN_IF_ERROR(CheckUrl(request.url, "http_target.uri"));
  SLUICE_RETURN_IF_ERROR(CheckBody(request.method, request.body.size(), "http_target.body"));
  SLUICE_ASSIGN_OR_RETURN(
      request.headers, StoredHeaders(CallersHeaders(*in.mutable_headers(), !request.body.empty()),
                                     "http_target.headers", compatibility));
  std::ranges::find(request.headers, "User-Agent", &core::Header::name)->value =
      "Google-Cloud-Scheduler";
  SLUICE_ASSIGN_OR_RETURN(request.token, DecodeJobToken(in));
  return request;
}

StatusOr<core::HttpRequest> DecodeAppEngineJob(scheduler::AppEngineHttpTarget& in,
                                               const LocationName& location,
                                               const Compatibility& compatibility) {
  core::HttpRequest request{.method = MethodOfJob(in.http_method()),
                            .url = in.relative_uri().empty() ? "/" : in.relative_uri(),
                            .body = std::move(*in.mutable_body())};
  if (request.method == core::HttpMethod::kPatch || request.method == core::HttpMethod::kOptions) {
    return InvalidJobField("app_engine_http_target.http_method", "must not be PATCH or OPTIONS");
  }
  SLUICE_RETURN_IF_ERROR(CheckRelativeUri(request.url, "app_engine_http_target.relative_uri"));
  SLUICE_RETURN_IF_ERROR(
      CheckAppEngineBody(request.method, request.body.size(), "app_engine_http_target.body"));
  SLUICE_ASSIGN_OR_RETURN(
      request.headers,
      StoredAppEngineHeaders(CallersHeaders(*in.mutable_headers(), !request.body.empty()),
                             request.body.size(), "app_engine_http_target.headers", compatibility));
  core::AppEngineRouting routing{in.app_engine_routing().service(),
                                 in.app_engine_routing().version(),
                                 in.app_engine_routing().instance()};
  routing.host = core::AppEngineHost(location, routing);
  request.app_engine = std::move(routing);
  return request;
}

StatusOr<core::JobMessage> DecodeJobMessage(scheduler::PubsubTarget& in,
                                            const LocationName& location) {
  const StatusOr<TopicName> topic = TopicName::Parse(in.topic_name());
  if (!topic.ok())
    return InvalidJobField("pubsub_target.topic_name",
                           fmt::format("is invalid: {}", Message(topic.status())));
  if (topic->project != location.project)
    return InvalidJobField("pubsub_target.topic_name", "must be in the project of the job");
  if (in.data().empty() && in.attributes().empty())
    return InvalidJobField("pubsub_target", "needs data or attributes");
  core::JobMessage message{in.topic_name(), std::move(*in.mutable_data())};
  for (const auto& each : in.attributes()) message.attributes.push_back({each.first, each.second});
  std::ranges::sort(message.attributes, {}, &core::Header::name);
  if (const Status status = CheckMessages(MessagesOfJob(message)); !status.ok())
    return InvalidJobField("pubsub_target", fmt::format("is invalid: {}", Message(status)));
  return message;
}

Status CheckNothingHiddenInJob(const scheduler::Job& job) {
  const auto& http = job.http_target();
  const auto& app_engine = job.app_engine_http_target();
  for (const std::string* url :
       {&http.uri(), &http.oidc_token().audience(), &app_engine.relative_uri()})
    SLUICE_RETURN_IF_ERROR(CheckNotHidden(*url, "the job's URL or audience"));
  for (const auto* headers : {&http.headers(), &app_engine.headers()}) {
    for (const auto& header : *headers)
      SLUICE_RETURN_IF_ERROR(CheckNotHidden(header.second, "a header of the job"));
  }
  return {};
}

void EncodePairs(const std::vector<core::Header>& pairs, StringMap* out) {
  for (const core::Header& each : pairs) (*out)[each.name] = each.value;
}

template <typename Target>
void EncodeJobRequest(const core::HttpRequest& request, Target* out) {
  out->set_http_method(static_cast<scheduler::HttpMethod>(request.method));
  out->set_body(request.body);
  EncodePairs(request.headers, out->mutable_headers());
}

}  // namespace

Status InvalidJobField(std::string_view field, std::string_view rule) {
  return AtField(field, InvalidArgument("{} {}", field, rule));
}

Status DecodeJobTarget(scheduler::Job& job, const LocationName& location,
                       const Compatibility& compatibility, core::JobSettings* settings) {
  SLUICE_RETURN_IF_ERROR(CheckNothingHiddenInJob(job));
  if (job.has_http_target()) {
    SLUICE_ASSIGN_OR_RETURN(settings->target,
                            DecodeHttpJob(*job.mutable_http_target(), compatibility));
  } else if (job.has_app_engine_http_target()) {
    SLUICE_ASSIGN_OR_RETURN(
        settings->target,
        DecodeAppEngineJob(*job.mutable_app_engine_http_target(), location, compatibility));
  } else if (job.has_pubsub_target()) {
    SLUICE_ASSIGN_OR_RETURN(settings->target,
                            DecodeJobMessage(*job.mutable_pubsub_target(), location));
  } else {
    return InvalidJobField("job",
                           "needs an http_target, an app_engine_http_target or a pubsub_target");
  }
  return {};
}

void EncodeJobTarget(const core::JobDefinition& job, scheduler::Job* out) {
  if (const core::JobMessage* const message = job.message()) {
    out->mutable_pubsub_target()->set_topic_name(message->topic);
    out->mutable_pubsub_target()->set_data(message->data);
    return EncodePairs(message->attributes, out->mutable_pubsub_target()->mutable_attributes());
  }
  const core::HttpRequest& request = *job.request();
  if (request.app_engine) {
    scheduler::AppEngineHttpTarget* const target = out->mutable_app_engine_http_target();
    EncodeJobRequest(request, target);
    target->set_relative_uri(request.url);
    scheduler::AppEngineRouting* const routing = target->mutable_app_engine_routing();
    routing->set_service(request.app_engine->service);
    routing->set_version(request.app_engine->version);
    routing->set_instance(request.app_engine->instance);
    routing->set_host(request.app_engine->host);
    return;
  }
  scheduler::HttpTarget* const target = out->mutable_http_target();
  EncodeJobRequest(request, target);
  target->set_uri(request.url);
  if (const auto* oidc = std::get_if<core::OidcToken>(&request.token)) {
    target->mutable_oidc_token()->set_service_account_email(oidc->service_account_email);
    target->mutable_oidc_token()->set_audience(oidc->audience);
  } else if (const auto* oauth = std::get_if<core::OAuthToken>(&request.token)) {
    target->mutable_oauth_token()->set_service_account_email(oauth->service_account_email);
    target->mutable_oauth_token()->set_scope(oauth->scope);
  }
}

google::protobuf::RepeatedPtrField<pubsub::PubsubMessage> MessagesOfJob(
    const core::JobMessage& message) {
  google::protobuf::RepeatedPtrField<pubsub::PubsubMessage> messages;
  pubsub::PubsubMessage* const only = messages.Add();
  only->set_data(message.data);
  EncodePairs(message.attributes, only->mutable_attributes());
  return messages;
}

}  // namespace sluice::api
