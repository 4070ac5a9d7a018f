// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/flows/task_key.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/ascii.h"
#include "base/url_host.h"
#include "core/error_field.h"
#include "core/tasks/flows/queue_options.h"

namespace sluice::core {

std::string DestinationKey(const HttpRequest& request, const QueueTargets& targets) {
  if (request.app_engine) {
    const AppEngineRouting& routing =
        targets.app_engine().names_nothing() ? *request.app_engine : targets.app_engine();
    return routing.service.empty() ? "default" : routing.service;
  }
  return DestinationOfUrl(request.url, targets);
}

std::string DestinationOfUrl(std::string_view text, const QueueTargets& targets) {
  const UrlParts url = SplitUrlLeniently(text);
  std::string_view host = url.Host();
  std::string port(url.Port());
  bool is_https = url.prefix.size() == std::string_view("https://").size();
  if (!targets.empty()) {
    const UriOverride& uri = targets.http().uri;
    const bool always = uri.mode != UriEnforceMode::kIfNotExists;
    if (uri.scheme && always) is_https = *uri.scheme != UriScheme::kHttp;
    if (uri.host && always) host = *uri.host;
    if (uri.port && (always || port.empty()))
      port = *uri.port == 0 ? "" : std::to_string(*uri.port);
  }
  if (port.empty()) port = is_https ? "443" : "80";
  std::string key;
  key.reserve(host.size() + 1 + port.size());
  key.append(host).append(1, ':').append(port);
  absl::AsciiStrToLower(&key);
  return key;
}

Status CheckKey(std::string_view field, std::string_view key) {
  if (key.empty() || key.size() > kFlowKeyBytesMax) {
    return InvalidArgument("{} has {} bytes; it must have 1 to {}", field, key.size(),
                           kFlowKeyBytesMax);
  }
  if (std::ranges::all_of(key, [](char c) { return c >= ' ' && c <= '~'; })) return {};
  return InvalidArgument("{} may contain only printable ASCII characters", field);
}

std::string_view CustomKey(const HttpRequest& request) {
  const Header* const header = FindHeader(request.headers, kKeyHeader);
  if (header == nullptr || header->value.size() > kFlowKeyBytesMax) return {};
  return header->value;
}

std::string NamedKeyOf(const HttpRequest& request, const QueueTargets& targets) {
  const std::string_view custom = CustomKey(request);
  return custom.empty() ? DestinationKey(request, targets) : std::string(custom);
}

StatusOr<TaskKey> KeyOfRequest(const HttpRequest& request, const QueueTargets& targets) {
  TaskKey result;
  if (const Header* limits = FindHeader(request.headers, kKeyLimitsHeader)) {
    SLUICE_ASSIGN_OR_RETURN(result.limits, ParseKeyLimits(limits->value));
  }
  const Header* const header = FindHeader(request.headers, kKeyHeader);
  if (header == nullptr) {
    result.key = DestinationKey(request, targets);
    return result;
  }
  result.key = header->value;
  SLUICE_RETURN_IF_ERROR(WithField(CheckKey(kKeyHeader, result.key), "task.http_request.headers"));
  return result;
}

}  // namespace sluice::core
