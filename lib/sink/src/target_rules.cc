// SPDX-License-Identifier: Apache-2.0
#include "sluice/sink/target_rules.h"

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "base/text.h"
#include "base/url.h"
#include "blank.h"

namespace sluice::sink {
namespace {

namespace pb = google::cloud::tasks::v2;

Status CheckHeaderText(const google::protobuf::Map<std::string, std::string>& headers) {
  for (const auto& [name, value] : headers) {
    if (!IsUtf8(name)) return InvalidArgument("the name of a header is not UTF-8");
    if (!IsUtf8(value)) return InvalidArgument("the value of the header {} is not UTF-8", name);
  }
  return {};
}

}  // namespace

Status CheckTaskText(const pb::Task& task) {
  const std::string& uri = task.has_http_request() ? task.http_request().url()
                                                   : task.app_engine_http_request().relative_uri();
  if (!IsUtf8(uri)) return InvalidArgument("the URL is not UTF-8");
  return CheckHeaderText(task.has_http_request() ? task.http_request().headers()
                                                 : task.app_engine_http_request().headers());
}

bool IsConcreteMethod(pb::HttpMethod method) {
  return method != pb::HTTP_METHOD_UNSPECIFIED && pb::HttpMethod_IsValid(method);
}

Status CheckMethod(pb::HttpMethod method) {
  if (IsConcreteMethod(method)) return {};
  return InvalidArgument("the method of a task must be a concrete verb, not {}",
                         static_cast<int>(method));
}

bool TakesHttpBody(pb::HttpMethod method) {
  return TakesAppEngineBody(method) || method == pb::PATCH;
}

bool TakesAppEngineBody(pb::HttpMethod method) { return method == pb::POST || method == pb::PUT; }

bool HasHost(std::string_view url) {
  const std::size_t separator = url.find("://");
  if (separator == std::string_view::npos) return false;
  const std::string_view host = SplitUrl(url.substr(separator)).HostAndPort();
  return !host.empty() && host.front() != ':';
}

Status CheckRelativeUri(std::string_view uri) {
  const auto characters = static_cast<std::size_t>(std::ranges::count_if(
      uri, [](char c) { return (static_cast<unsigned char>(c) & 0xC0U) != 0x80U; }));  // UTF-8
  if (characters > kRelativeUriCharactersMax) {
    return InvalidArgument("the relative URI has {} characters; the limit is {}", characters,
                           kRelativeUriCharactersMax);
  }
  if (uri.empty()) return {};
  if (uri.front() != '/' || uri.starts_with("//")) {
    return InvalidArgument(
        "the relative URI \"{}\" must be empty or begin with one slash: it has no scheme and no "
        "host",
        uri);
  }
  if (std::ranges::any_of(uri, IsSpace)) {
    return InvalidArgument("the relative URI \"{}\" has whitespace or control characters", uri);
  }
  for (std::size_t at = 0; at < uri.size(); ++at) {
    const char c = uri[at];
    if (c == '#') return InvalidArgument("the relative URI \"{}\" has a fragment", uri);
    const bool is_broken = c == '%' && !DecodePercent(uri.substr(at, 3));
    if (is_broken || std::string_view("\x7f\"<>\\^`{|}[]").find(c) != std::string_view::npos) {
      return InvalidArgument("the relative URI \"{}\" is invalid at \"{}\"", uri, uri.substr(at));
    }
  }
  return {};
}

bool IsReservedAppEngineHeader(std::string_view name) {
  while (!name.empty() && IsSpace(name.front())) name.remove_prefix(1);
  while (!name.empty() && IsSpace(name.back())) name.remove_suffix(1);
  const std::string lower = absl::AsciiStrToLower(std::string(name));
  return lower == "host" || lower == "content-length" || lower.starts_with("x-google-") ||
         lower.starts_with("x-appengine-");
}

}  // namespace sluice::sink
