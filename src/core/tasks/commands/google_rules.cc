// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/commands/google_rules.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>
#include <variant>

#include "base/http_headers.h"
#include "base/printable.h"
#include "base/server_address.h"
#include "base/text.h"
#include "base/url.h"

namespace sluice::core {
namespace {

/// Of `Name: value`.
constexpr std::size_t kGoogleHeaderLineBytes = 8192;
constexpr std::array<std::string_view, 5> kGoogleProxyHeaders = {"Via", "From", "Accept-Encoding",
                                                                 "X-Forwarded-For", "X-Google"};

std::string_view HostOfUrl(std::string_view url) {
  const std::string_view address = SplitUrl(url).HostAndPort();
  return address.substr(0, address.starts_with('[') ? address.find(']') + 1 : address.find(':'));
}

bool IsGoogleApiHost(std::string_view host) {
  constexpr std::string_view kDomain = ".googleapis.com";
  return host.size() > kDomain.size() &&
         IsSameHeader(host.substr(host.size() - kDomain.size()), kDomain);
}

Status CheckAccountAsGoogle(std::string_view field, std::string_view account,
                            const Compatibility& compatibility) {
  if (account.empty() || IsEmailAddress(account)) return {};
  return compatibility.Refuse(
      "token-account", InvalidArgument("{}.service_account_email: \"{}\" is not an email address",
                                       field, Printable(account.substr(0, 100))));
}

Status CheckOAuthAsGoogle(const OAuthToken& token, std::string_view url,
                          const Compatibility& compatibility) {
  constexpr std::string_view kField = "task.http_request.oauth_token";
  SLUICE_RETURN_IF_ERROR(CheckAccountAsGoogle(kField, token.service_account_email, compatibility));
  if (SchemeOf(url) == UrlScheme::kHttps && IsGoogleApiHost(HostOfUrl(url))) return {};
  return compatibility.Refuse(
      "oauth-token-host",
      InvalidArgument("{} needs an https:// URL with a host in googleapis.com; use oidc_token for "
                      "other hosts",
                      kField));
}

Status CheckOidcAsGoogle(const OidcToken& token, std::string_view url,
                         const Compatibility& compatibility) {
  constexpr std::string_view kField = "task.http_request.oidc_token";
  SLUICE_RETURN_IF_ERROR(CheckAccountAsGoogle(kField, token.service_account_email, compatibility));
  // Tests run their handlers on this machine, without TLS.
  if (SchemeOf(url) == UrlScheme::kHttps || IsLoopbackHost(HostOfUrl(url))) return {};
  return compatibility.Refuse("token-without-tls",
                              InvalidArgument("{} needs a URL that starts with https://", kField));
}

}  // namespace

bool IsDroppedByGoogle(std::string_view name, std::string_view value) {
  return name.size() + 2 + value.size() >= kGoogleHeaderLineBytes ||
         std::ranges::any_of(kGoogleProxyHeaders,
                             [name](std::string_view each) { return IsSameHeader(name, each); });
}

Status CheckTokenAsGoogle(const HttpRequest& request, const Compatibility& compatibility) {
  if (const auto* oauth = std::get_if<OAuthToken>(&request.token)) {
    return CheckOAuthAsGoogle(*oauth, request.url, compatibility);
  }
  const auto* oidc = std::get_if<OidcToken>(&request.token);
  return oidc == nullptr ? Status() : CheckOidcAsGoogle(*oidc, request.url, compatibility);
}

Status CheckTargetsAsGoogle(std::string_view owner, const TargetPatch& patch,
                            const Compatibility& compatibility) {
  SLUICE_RETURN_IF_ERROR(CheckAccountAsGoogle(fmt::format("{}: http_target.oauth_token", owner),
                                              patch.oauth_email.value_or(""), compatibility));
  SLUICE_RETURN_IF_ERROR(CheckAccountAsGoogle(fmt::format("{}: http_target.oidc_token", owner),
                                              patch.oidc_email.value_or(""), compatibility));
  if (!patch.headers) return {};
  for (const Header& header : *patch.headers) {
    if (!IsServiceHeader(header.name) && !IsDroppedByGoogle(header.name, "")) continue;
    SLUICE_RETURN_IF_ERROR(compatibility.Refuse(
        "reserved-header-override",
        InvalidArgument("{}: http_target.header_overrides: \"{}\" is reserved for the service",
                        owner, Printable(header.name.substr(0, 100)))));
  }
  return {};
}

}  // namespace sluice::core
