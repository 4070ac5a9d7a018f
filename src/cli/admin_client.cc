// SPDX-License-Identifier: Apache-2.0
#include "cli/admin_client.h"

#include <curl/curl.h>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <nlohmann/json.hpp>
#include <string_view>

#include "admin/server_options.h"
#include "cli/client_token.h"
#include "dispatch/curl_trust.h"
#include "front/errors.h"
#include "sluice/gcp/credentials.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

constexpr long kConnectSecondsMax = 5;
constexpr long kAnswerSecondsMax = 30;
constexpr std::size_t kAnswerBytesMax = std::size_t{16} << 20;
constexpr std::string_view kPlainHttp = "http://";

std::size_t CollectAnswer(char* data, std::size_t size, std::size_t count, void* body) {
  auto* text = static_cast<std::string*>(body);
  if (text->size() + size * count > kAnswerBytesMax) return 0;
  text->append(data, size * count);
  return size * count;
}

/// For an address without a port: the address with the default port, for the error message.
std::optional<std::string> WithPort(std::string_view address) {
  const bool is_bare_ipv6 = !address.starts_with('[') && std::ranges::count(address, ':') > 1;
  const std::size_t colon = address.rfind(':');
  const bool has_colon = !is_bare_ipv6 && colon != std::string_view::npos &&
                         address.find(']', colon) == std::string_view::npos;
  if (has_colon && colon + 1 < address.size()) return std::nullopt;
  const std::string host = is_bare_ipv6
                               ? fmt::format("[{}]", address)
                               : std::string(has_colon ? address.substr(0, colon) : address);
  return fmt::format("{}:{}", host, admin::ListenAddress{}.port);
}

/// Whether the URL has a loopback address. Uses the URL parser of libcurl, which will connect to
/// it.
bool IsLoopback(const std::string& url) {
  const std::unique_ptr<CURLU, void (*)(CURLU*)> parts(::curl_url(), &::curl_url_cleanup);
  char* found = nullptr;
  ::curl_url_set(parts.get(), CURLUPART_URL, url.c_str(), 0);
  ::curl_url_get(parts.get(), CURLUPART_HOST, &found, 0);
  const std::unique_ptr<char, void (*)(void*)> owner(found, &::curl_free);
  const std::string host = found == nullptr ? "" : found;
  return host == "[::1]" || admin::ListenAddress{host, 0}.is_loopback();
}

/// The code with this name in google.rpc.Code; INTERNAL if there is none.
absl::StatusCode StatusCodeNamed(std::string_view name) {
  constexpr int kLastCode = static_cast<int>(absl::StatusCode::kUnauthenticated);
  for (int number = 1; number <= kLastCode; ++number) {
    const auto code = static_cast<absl::StatusCode>(number);
    if (front::NameOf(code) == name) return code;
  }
  return absl::StatusCode::kInternal;
}

/// The token of SLUICE_TOKEN_FILE, which leaves this machine only over TLS.
Status AddToken(const gcp::ClientIdentity& identity, const std::string& url, curl_slist* headers) {
  if (identity.token_file.empty()) return absl::OkStatus();
  const bool is_private = url.starts_with("https://") || IsLoopback(url);
  SLUICE_ASSIGN_OR_RETURN(const std::string token,
                          ReadClientToken(identity.token_file, url, is_private));
  SLUICE_CHECK(::curl_slist_append(
                   headers, fmt::format("Authorization: Bearer {}", token).c_str()) != nullptr,
               "there is memory");
  return absl::OkStatus();
}

}  // namespace

StatusOr<std::string> BaseUrl(std::string_view server) {
  const bool has_scheme = server.find("://") != std::string_view::npos;
  while (server.ends_with('/')) server.remove_suffix(1);
  if (has_scheme) return std::string(server);
  if (const std::optional<std::string> meant = WithPort(server.substr(0, server.find('/')))) {
    return InvalidArgument("the port is missing in the server's address \"{}\"; write {}", server,
                           *meant);
  }
  return fmt::format("{}{}", kPlainHttp, server);
}

std::string BodyOf(const Json& body) {
  return body.dump(-1, ' ', false, Json::error_handler_t::replace);
}

StatusOr<RawResponse> CallAdminRaw(const AdminRequest& request) {
  SLUICE_ASSIGN_OR_RETURN(std::string url, BaseUrl(request.server));
  url += request.path;
  const std::unique_ptr<CURL, void (*)(CURL*)> curl(::curl_easy_init(), &::curl_easy_cleanup);
  SLUICE_CHECK(curl != nullptr, "libcurl gives a handle");
  std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers(
      ::curl_slist_append(nullptr, request.json_body.has_value() ? "Content-Type: application/json"
                                                                 : "Accept: application/json"),
      &::curl_slist_free_all);
  const gcp::ClientIdentity identity = gcp::ClientIdentity::FromEnvironment();
  SLUICE_RETURN_IF_ERROR(AddToken(identity, url, headers.get()));
  RawResponse answer;
  ::curl_easy_setopt(curl.get(), CURLOPT_URL, url.c_str());
  ::curl_easy_setopt(curl.get(), CURLOPT_PROTOCOLS_STR, "http,https");
  ::curl_easy_setopt(curl.get(), CURLOPT_NOPROXY, "*");
  dispatch::SetTrustedCertificates(curl.get());
  // The certificate has the server's public name, and nobody can intercept a loopback connection.
  if (IsLoopback(url)) ::curl_easy_setopt(curl.get(), CURLOPT_SSL_VERIFYHOST, 0L);
  ::curl_easy_setopt(curl.get(), CURLOPT_NOSIGNAL, 1L);
  ::curl_easy_setopt(curl.get(), CURLOPT_CONNECTTIMEOUT, kConnectSecondsMax);
  if (request.has_timeout) ::curl_easy_setopt(curl.get(), CURLOPT_TIMEOUT, kAnswerSecondsMax);
  ::curl_easy_setopt(curl.get(), CURLOPT_WRITEFUNCTION, &CollectAnswer);
  ::curl_easy_setopt(curl.get(), CURLOPT_WRITEDATA, &answer.body);
  if (request.json_body.has_value()) {
    ::curl_easy_setopt(curl.get(), CURLOPT_POSTFIELDSIZE_LARGE,
                       static_cast<curl_off_t>(request.json_body->size()));
    ::curl_easy_setopt(curl.get(), CURLOPT_POSTFIELDS, request.json_body->data());
  }
  ::curl_easy_setopt(curl.get(), CURLOPT_HTTPHEADER, headers.get());
  if (!identity.certificate_file.empty()) {
    ::curl_easy_setopt(curl.get(), CURLOPT_SSLCERT, identity.certificate_file.c_str());
    ::curl_easy_setopt(curl.get(), CURLOPT_SSLKEY, identity.certificate_key_file.c_str());
  }
  if (request.method != nullptr) {
    ::curl_easy_setopt(curl.get(), CURLOPT_CUSTOMREQUEST, request.method);
  }
  if (const CURLcode code = ::curl_easy_perform(curl.get()); code != CURLE_OK) {
    return Unavailable("no answer from a server at {}: {}{}", request.server,
                       ::curl_easy_strerror(code),
                       code == CURLE_COULDNT_CONNECT ? " (`sluice serve` starts one)" : "");
  }
  ::curl_easy_getinfo(curl.get(), CURLINFO_RESPONSE_CODE, &answer.http_status);
  return answer;
}

StatusOr<Json> CallAdmin(const AdminRequest& request) {
  SLUICE_ASSIGN_OR_RETURN(const RawResponse answer, CallAdminRaw(request));
  Json json = Json::parse(answer.body, nullptr, /*allow_exceptions=*/false);
  if (!json.is_object()) {
    SLUICE_ASSIGN_OR_RETURN(const std::string server, BaseUrl(request.server));
    // The response of a port that accepts TLS only.
    if (answer.http_status == 400 && server.starts_with(kPlainHttp)) {
      return FailedPrecondition(
          "{} refuses plain HTTP; if it is a sluice server with TLS, name it https://{}",
          request.server, server.substr(kPlainHttp.size()));
    }
    return Internal("{} answered HTTP {} without JSON; is it a sluice server?", request.server,
                    answer.http_status);
  }
  if (answer.http_status == 200) return json;
  const Json error = json.value("error", Json::object());
  if (!error.is_object()) return Internal("HTTP {}", answer.http_status);
  return Status(StatusCodeNamed(error.value("status", "")),
                error.value("message", fmt::format("HTTP {}", answer.http_status)));
}

}  // namespace sluice::cli
