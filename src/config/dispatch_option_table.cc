// SPDX-License-Identifier: Apache-2.0
#include "config/dispatch_option_table.h"

#include <cstdint>
#include <utility>

#include "absl/strings/ascii.h"
#include "dispatch/app_engine.h"
#include "dispatch/host_pattern.h"
#include "dispatch/proxy_table.h"
#include "dispatch/url.h"

namespace sluice::config {
namespace {

constexpr std::int64_t kKeptResponseBytesMax = 16384;

StatusOr<std::vector<std::string>> ParseAppEngineTargets(std::string_view text) {
  SLUICE_ASSIGN_OR_RETURN(std::vector<std::string> entries, ParseList(text, AnyText));
  SLUICE_RETURN_IF_ERROR(dispatch::MakeAppEngineTable(entries).status());
  return entries;
}

bool IsUrlWithoutQuery(std::string_view text) {
  return dispatch::UrlForRequest(text).ok() && text.find_first_of("?#") == std::string_view::npos;
}

StatusOr<std::string> ParseFunctionsUrl(std::string_view text) {
  if (!text.empty() && !IsUrlWithoutQuery(text)) {
    return InvalidArgument(
        "\"{}\" is not a base URL for functions: write http:// or https:// and a host, without "
        "query "
        "and fragment",
        text);
  }
  while (text.ends_with('/')) text.remove_suffix(1);
  return std::string(text);
}

StatusOr<std::string> ParseIssuer(std::string_view text) {
  if (!text.empty() && (!IsUrlWithoutQuery(text) || text.ends_with('/'))) {
    return InvalidArgument(
        "\"{}\" is not an issuer: write http:// or https:// and a host, "
        "without a query, a fragment or a trailing slash",
        text);
  }
  return std::string(text);
}

StatusOr<std::vector<std::string>> ParseServiceAccounts(std::string_view text) {
  return ParseList(text, [](std::string_view email) -> StatusOr<std::string> {
    if (email.find('@') != std::string_view::npos) return std::string(email);
    return InvalidArgument("\"{}\" is not the email address of a service account", email);
  });
}

/// A list whose entries pass `check`. Spaces after the commas are common here.
template <typename Check>
StatusOr<std::vector<std::string>> ParseHosts(std::string_view text, const Check& check) {
  return ParseList(text, [&check](std::string_view part) -> StatusOr<std::string> {
    std::string entry(part);
    absl::StripAsciiWhitespace(&entry);
    SLUICE_RETURN_IF_ERROR(check(entry));
    return entry;
  });
}

StatusOr<std::vector<std::string>> ParseOutboundRules(std::string_view text) {
  return ParseHosts(
      text, [](const std::string& entry) { return dispatch::HostPattern::Parse(entry).status(); });
}

StatusOr<std::vector<std::string>> ParseProxyExceptions(std::string_view text) {
  return ParseHosts(
      text, [](const std::string& entry) { return dispatch::ProxyTable().AddException(entry); });
}

StatusOr<std::string> ParseProxyUrl(std::string_view text) {
  if (!text.empty()) SLUICE_RETURN_IF_ERROR(dispatch::HttpProxy::Parse(text).status());
  return std::string(text);
}

void AddDeliveryOptions(std::vector<Option>* table) {
  using O = ServerOptions;
  using D = DeliveryOptions;
  const auto add = [&](Option option) { table->push_back(std::move(option)); };
  add(ListOption("dispatch.allow", "HOST[:PORT]",
                 "Targets that tasks and pushes may reach even if dispatch.deny or the default "
                 "rules block them. Each is a host name, *.DOMAIN, an IP address or a range.",
                 ParseOutboundRules, &O::delivery, &D::allow));
  add(ListOption("dispatch.deny", "HOST[:PORT]",
                 "Targets that tasks and pushes must not reach. Use * to block everything that is "
                 "not in dispatch.allow. The most specific rule wins.",
                 ParseOutboundRules, &O::delivery, &D::deny));
  add(SwitchOption("dispatch.public_only",
                   "Send tasks, pushes and the requests of jobs only to public addresses, and to "
                   "the exact names and private ranges in dispatch.allow.",
                   &O::delivery, &D::public_only));
  add(ParsedTextOption("dispatch.proxy", "URL",
                       "HTTP proxy for tasks and pushes: http://[USER:PASSWORD@]HOST:PORT.",
                       ParseProxyUrl, &O::delivery, &D::proxy));
  add(ListOption("dispatch.no_proxy", "HOST[:PORT]",
                 "Targets to reach without the proxy. A host name also covers its subdomains.",
                 ParseProxyExceptions, &O::delivery, &D::no_proxy));
  add(SwitchOption("dispatch.proxy_from_environment",
                   "Use the variables http_proxy, https_proxy, all_proxy and no_proxy for tasks "
                   "and pushes.",
                   &O::delivery, &D::proxy_from_environment));
  add(TextOption("dispatch.ca", "FILE",
                 "CA certificates (PEM) for HTTPS targets, instead of SSL_CERT_FILE or those of "
                 "the system.",
                 &O::delivery, &D::ca));
  add(TextOption("dispatch.client_cert", "FILE",
                 "Client certificate chain (PEM) for targets that require mutual TLS. Also set "
                 "dispatch.client_key.",
                 &O::delivery, &D::client_cert));
  add(TextOption("dispatch.client_key", "FILE", "Private key (PEM); needs dispatch.client_cert.",
                 &O::delivery, &D::client_key));
  add(TextOption(
      "dispatch.signing_secrets", "FILE",
      "File of API keys, and of secrets for signing tasks, which name their secret in the header "
      "Sluice-Sign. Sluice reloads the file when it changes.",
      &O::delivery, &D::signing_secrets));
  add(IntegerOption("dispatch.response_bytes_max", 0, kKeptResponseBytesMax,
                    "How many bytes of the response body to keep when an attempt or push fails. "
                    "Use 0 to keep no responses.",
                    &O::delivery, &D::response_bytes_max));
}

}  // namespace

void AddDispatchOptions(std::vector<Option>* table) {
  using O = ServerOptions;
  using L = core::TaskLimits;
  const auto add = [&](Option option) { table->push_back(std::move(option)); };
  AddDeliveryOptions(table);
  add(SwitchOption("dispatch.skip_tls_verification",
                   "Do not verify certificates of task targets. For test targets only.",
                   &O::dispatch_skip_tls_verification));
  add(SwitchOption("dispatch.follow_redirects",
                   "Follow redirects of task targets; otherwise a redirect is a failed attempt.",
                   &O::dispatch_follow_redirects));
  add(SwitchOption(
      "dispatch.throttle",
      "Throttle a queue or key whose target often responds with 429 or 503 or fails most "
      "attempts, and honour Retry-After.",
      &O::limits, &L::throttles));
  add(SwitchOption("dispatch.empty_override_clears",
                   "Let an empty path or query in a queue's uri_override remove the path or query "
                   "from each task's URL. Without this, an empty value is ignored.",
                   &O::dispatch_empty_override_clears));
  add(ListOption(
      "app_engine.targets", "SERVICE[/VERSION[/INSTANCE]]=URL",
      "Where to send the App Engine tasks of each service, version or instance. Use *=URL for all "
      "other tasks. A task that names no service goes to the service called default.",
      ParseAppEngineTargets, &O::app_engine_targets));
  add(DurationOption("app_engine.dispatch_deadline", absl::Seconds(15),
                     absl::Hours(24) + absl::Seconds(15),
                     "Dispatch deadline for App Engine tasks that do not set their own.",
                     &O::app_engine_dispatch_deadline));
  add(ParsedTextOption(
      "firebase.functions_url", "URL",
      "Base URL for tasks that Firebase's libraries create without a URL: they are sent to "
      "URL/PROJECT/LOCATION/FUNCTION. If empty, such tasks are rejected.",
      ParseFunctionsUrl, &O::firebase_functions_url));
  add(ParsedTextOption(
      "tokens.issuer", "URL",
      "Issuer named in the tokens that Sluice sends with tasks. Use a URL at which your handlers "
      "can reach this server. Defaults to the first listen address.",
      ParseIssuer, &O::tokens_issuer));
  add(ListOption("tokens.service_accounts", "EMAIL",
                 "Service accounts that tokens can name. Other accounts get NOT_FOUND. Leave empty "
                 "to allow any account.",
                 ParseServiceAccounts, &O::tokens_service_accounts));
  add(DurationOption("tokens.key_lifetime", absl::Hours(24), absl::Hours(24 * 3650),
                     "How long Sluice signs tokens with one key before it switches to a new key.",
                     &O::tokens_key_lifetime));
}

}  // namespace sluice::config
