// SPDX-License-Identifier: Apache-2.0
#include "cli/common/admin_client.h"

#include <curl/curl.h>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <nlohmann/json.hpp>
#include <string_view>

#include "absl/strings/cord.h"
#include "api/errors.h"
#include "base/error_texts.h"
#include "base/json_codec.h"
#include "base/server_address.h"
#include "cli/common/client_token.h"
#include "cli/common/project_hint.h"
#include "cli/common/server_url.h"
#include "cli/common/terminal.h"
#include "config/server_options.h"
#include "responses/server.h"
#include "sluice/gcp/credentials.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

constexpr Duration kAdminTimeout = absl::Seconds(30);
/// Servers and proxies keep an idle connection for longer, so it rarely closes just as it is
/// reused.
constexpr Duration kAdminReuseWithin = absl::Seconds(1);
constexpr std::size_t kAdminResponseBytesMax = std::size_t{16} << 20;
constexpr char kTooLargeForProxyPayload[] = "sluice/too-large-for-proxy";

/// Whether the URL has a loopback address. Uses the URL parser of libcurl, which will connect to
/// it.
bool IsLoopback(const std::string& url) {
  const std::unique_ptr<CURLU, void (*)(CURLU*)> parts(::curl_url(), &::curl_url_cleanup);
  char* found = nullptr;
  ::curl_url_set(parts.get(), CURLUPART_URL, url.c_str(), 0);
  ::curl_url_get(parts.get(), CURLUPART_HOST, &found, 0);
  const std::unique_ptr<char, void (*)(void*)> owner(found, &::curl_free);
  const std::string host = found == nullptr ? "" : found;
  return host == "[::1]" || config::ListenAddress{host, 0}.is_loopback();
}

/// The code with this name in google.rpc.Code; INTERNAL if there is none.
absl::StatusCode StatusCodeNamed(std::string_view name) {
  constexpr int kLastCode = static_cast<int>(absl::StatusCode::kUnauthenticated);
  for (int number = 1; number <= kLastCode; ++number) {
    const auto code = static_cast<absl::StatusCode>(number);
    if (api::NameOf(code) == name) return code;
  }
  return absl::StatusCode::kInternal;
}

/// Replaces the server's message, which is written for clients of Google's APIs.
Status CredentialsRefused(const std::string& server) {
  const gcp::ClientIdentity identity = gcp::ClientIdentity::FromEnvironment();
  constexpr std::string_view kAdvice =
      "set SLUICE_TOKEN_FILE to a file with a valid token (`sluice token create` makes one)";
  if (identity.token_file.empty() && identity.certificate_file.empty()) {
    return absl::UnauthenticatedError(
        fmt::format("{} requires credentials; {}, or SLUICE_CLIENT_CERTIFICATE and "
                    "SLUICE_CLIENT_KEY to a client certificate",
                    server, kAdvice));
  }
  const bool has_token = !identity.token_file.empty();
  return absl::UnauthenticatedError(
      fmt::format("{} refused the {} in {}; {}. The server's log has the reason (access_refused)",
                  server, has_token ? "token" : "certificate",
                  has_token ? identity.token_file : identity.certificate_file, kAdvice));
}

/// Whether the server has refused a route or a field of the admin API that it does not know.
bool IsUnknownToServer(const std::string& path, const std::string& message) {
  return path.starts_with("/admin/") && IsUnknownRouteOrMember(message, path);
}

/// Whether `json` is an error in the format of Google's APIs, which a proxy does not send.
bool IsErrorOfServer(const Json& json) {
  return json.contains(Json::json_pointer("/error/status"));
}

Status TooLargeForProxy(const AdminRequest& request) {
  Status status =
      Internal("a proxy at {} refused a request of {} bytes with HTTP 413; raise its size limit",
               request.server, request.json_body ? request.json_body->size() : 0);
  status.SetPayload(kTooLargeForProxyPayload, absl::Cord());
  return status;
}

/// `subject` contains the name of what was not found.
std::string FetchProjectHint(const std::string& server, std::string_view subject) {
  const std::string project = FirstProjectIn(subject);
  if (project.empty()) return "";
  const auto caller = CallAdmin<responses::Caller>({.server = server, .path = "/admin/v1/whoami"});
  return caller.ok() ? OtherProjectsHint(project, caller->projects) : "";
}

}  // namespace

std::string BodyOf(const Json& body) { return SerializeJsonLossy(body); }

StatusOr<RawResponse> CallAdminRaw(const AdminRequest& request) {
  SLUICE_ASSIGN_OR_RETURN(const std::string base_url, BaseUrl(request.server));
  const gcp::ClientIdentity identity = gcp::ClientIdentity::FromEnvironment();
  server::FetchRequest fetch;
  fetch.url = base_url + request.path;
  fetch.method = request.method;
  fetch.body = request.json_body;
  fetch.headers.emplace_back(fetch.body.has_value() ? "Content-Type: application/json"
                                                    : "Accept: application/json");
  // libcurl would send this header with a large body, and some proxies ignore or refuse it.
  fetch.headers.emplace_back("Expect:");
  const bool is_loopback = IsLoopback(fetch.url);
  if (!identity.token_file.empty()) {
    const bool is_private = SchemeOf(fetch.url) == UrlScheme::kHttps || is_loopback;
    SLUICE_ASSIGN_OR_RETURN(const std::string token,
                            ReadClientToken(identity.token_file, fetch.url, is_private));
    fetch.headers.push_back(fmt::format("Authorization: Bearer {}", token));
  }
  fetch.response_bytes_max = kAdminResponseBytesMax;
  if (request.has_timeout) fetch.timeout = kAdminTimeout + request.server_wait;
  if (request.stop.stop_possible()) {
    fetch.is_cancelled = [&request] { return request.stop.stop_requested(); };
  }
  fetch.may_use_proxy = false;
  fetch.reuse_within = kAdminReuseWithin;
  fetch.may_resend =
      request.method == nullptr ? !fetch.body : std::string_view(request.method) == "GET";
  // The certificate has the server's public name, and nobody can intercept a loopback connection.
  fetch.verifies_host_name = !is_loopback;
  fetch.ca_file = request.ca_file;
  fetch.certificate_file = identity.certificate_file;
  fetch.certificate_key_file = identity.certificate_key_file;
  StatusOr<RawResponse> response = server::Fetch(fetch);
  if (response.ok()) return response;
  if (absl::IsUnimplemented(response.status()))
    return NotSluice(request.server, Message(response.status()));
  return Unavailable(
      "no response from a server at {}: {}{}", request.server, Message(response.status()),
      absl::IsUnavailable(response.status())
          ? "; check --server or SLUICE_SERVER (if no server is running, `sluice serve` starts one)"
          : "");
}

Status NotSluice(std::string_view server, std::string_view reason) {
  return Internal("{} is not a Sluice server: {}; check --server or SLUICE_SERVER", server, reason);
}

bool IsTooLargeForProxy(const Status& status) {
  return status.GetPayload(kTooLargeForProxyPayload).has_value();
}

StatusOr<Json> CallForJson(const AdminRequest& request) {
  SLUICE_ASSIGN_OR_RETURN(const RawResponse response, CallAdminRaw(request));
  Json json = ParseBoundedJson<Json>(response.body);
  if (response.http_status == 413 && !IsErrorOfServer(json)) return TooLargeForProxy(request);
  // A proxy responds with these while the server behind it is down or busy.
  const auto status = response.http_status;
  const bool is_outage =
      status == 408 || status == 429 || (status >= 500 && status != 501 && status != 505);
  if (!json.is_object()) {
    SLUICE_ASSIGN_OR_RETURN(const std::string server, BaseUrl(request.server));
    if (response.http_status == 200)
      return NotSluice(request.server, "its response is not a JSON object");
    // The response of a port that accepts TLS only.
    if (response.http_status == 400 && server.starts_with(kPlainHttp)) {
      return FailedPrecondition(
          "{} refuses plain HTTP; if it is a sluice server with TLS, use https://{}",
          request.server, server.substr(kPlainHttp.size()));
    }
    return Status(is_outage ? absl::StatusCode::kUnavailable : absl::StatusCode::kInternal,
                  fmt::format("{} returned HTTP {} without JSON; is it a sluice server?",
                              request.server, response.http_status));
  }
  if (response.http_status == 200) return json;
  if (response.http_status == 401) return CredentialsRefused(request.server);
  if (is_outage && !IsErrorOfServer(json)) return Unavailable("HTTP {}", response.http_status);
  const Json error = json.value("error", Json::object());
  if (!error.is_object() || !error.value("status", Json("")).is_string() ||
      !error.value("message", Json("")).is_string()) {
    return Internal("HTTP {}", response.http_status);
  }
  std::string message = error.value("message", fmt::format("HTTP {}", response.http_status));
  if (IsUnknownToServer(request.path, message)) {
    message += "; the server is probably older than this command, and needs an upgrade for it";
  } else if (response.http_status == 404) {
    message += FetchProjectHint(request.server, request.path + request.json_body.value_or(""));
  }
  return Status(StatusCodeNamed(error.value("status", "")), message);
}

void PrintEmptyListHint(const std::string& server, std::string_view parent,
                        std::string_view resources) {
  const std::string hint = FetchProjectHint(server, parent);
  if (!hint.empty()) PrintError("{} has no {}{}", parent, resources, hint);
}

}  // namespace sluice::cli
