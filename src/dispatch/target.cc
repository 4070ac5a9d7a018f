// SPDX-License-Identifier: Apache-2.0
#include "dispatch/target.h"

#include <fmt/format.h>

#include <variant>

#include "base/text.h"
#include "base/url.h"
#include "dispatch/http_exchange.h"
#include "dispatch/uri_override.h"
#include "dispatch/url.h"

namespace sluice::dispatch {
namespace {

/// Browsers send a percent sign that begins no escape as it is, but Google fails the attempt.
Status CheckEscapes(std::string_view url, const Compatibility& compatibility) {
  if (url.find('%') == std::string_view::npos || DecodePercent(SplitUrl(url).rest)) return {};
  return compatibility.Refuse(
      "url-escape", InvalidArgument("the URL has a malformed percent escape; write % as %25"));
}

StatusOr<Target> AppEngineTarget(const core::StartAttempt& attempt, const TargetOptions& options) {
  const core::TaskBody& task = *attempt.task.body;
  // The queue's routing replaces the task's as a whole.
  const core::AppEngineRouting& queue = attempt.targets.app_engine();
  Target target;
  SLUICE_ASSIGN_OR_RETURN(
      const std::string_view base,
      options.app_engine.BaseUrl(queue.names_nothing() ? *task.request.app_engine : queue));
  SLUICE_ASSIGN_OR_RETURN(target.url, UrlForRequest(std::string(base) + task.request.url));
  SLUICE_RETURN_IF_ERROR(CheckEscapes(target.url, options.compatibility));
  target.method = task.request.method;
  target.deadline = task.dispatch_deadline == absl::ZeroDuration() ? options.app_engine_deadline
                                                                   : task.dispatch_deadline;
  target.may_redirect = false;
  return target;
}

StatusOr<std::string> OverriddenUrl(const core::StartAttempt& attempt,
                                    const TargetOptions& options) {
  const std::string& url = attempt.task.body->request.url;
  core::UriOverride uri = attempt.targets.http().uri;
  if (AddsQueryToPath(url, uri) &&
      options.compatibility.Follow(
          "override-query",
          fmt::format("queue {}: with IF_NOT_EXISTS, Google adds no query to a URL that has a path",
                      attempt.queue.queue_id))) {
    uri.query.reset();
  }
  return OverrideUrl(url, uri, options.empty_override_clears);
}

/// By default, the HTTP client omits a body that the queue's method does not allow.
Status CheckOverriddenMethod(const core::StartAttempt& attempt, core::HttpMethod method,
                             const Compatibility& compatibility) {
  if (HasBody(method) || attempt.task.body->request.body.empty()) return {};
  return compatibility.Refuse(
      "override-body",
      InvalidArgument("queue {} overrides the method with {}, which cannot have the task's body",
                      attempt.queue.queue_id, core::MethodName(method)));
}

}  // namespace

StatusOr<Target> TargetOf(const core::StartAttempt& attempt, const TargetOptions& options) {
  const core::TaskBody& task = *attempt.task.body;
  if (task.request.app_engine) return AppEngineTarget(attempt, options);
  const core::HttpTarget& queue = attempt.targets.http();
  Target target;
  if (queue.uri == core::UriOverride{}) {
    SLUICE_ASSIGN_OR_RETURN(target.url, UrlForRequest(task.request.url));
  } else {
    SLUICE_ASSIGN_OR_RETURN(const std::string url, OverriddenUrl(attempt, options));
    SLUICE_ASSIGN_OR_RETURN(target.url, UrlForRequest(url));
  }
  SLUICE_RETURN_IF_ERROR(CheckEscapes(target.url, options.compatibility));
  if (queue.method.has_value()) {
    SLUICE_RETURN_IF_ERROR(CheckOverriddenMethod(attempt, *queue.method, options.compatibility));
  }
  target.method = queue.method.value_or(task.request.method);
  target.deadline = task.dispatch_deadline;
  return target;
}

const core::Token& TokenOf(const core::StartAttempt& attempt) {
  static const core::Token kNone;
  const core::HttpRequest& request = attempt.task.body->request;
  if (request.app_engine) return kNone;
  const core::Token& queue = attempt.targets.http().token;
  return std::holds_alternative<std::monostate>(queue) ? request.token : queue;
}

}  // namespace sluice::dispatch
