// SPDX-License-Identifier: Apache-2.0
#include "config/target_changes.h"

#include <algorithm>
#include <map>
#include <variant>
#include <vector>

#include "base/http_headers.h"
#include "base/sluice_headers.h"
#include "config/header_options.h"
#include "fmt/format.h"

namespace sluice::config {
namespace {

struct TargetSetting {
  std::string value = "unset";
  bool is_secret = false;

  [[nodiscard]] std::string shown() const { return is_secret ? "(hidden)" : value; }
  friend bool operator==(const TargetSetting&, const TargetSetting&) = default;
};

std::map<std::string, TargetSetting> TargetSettingsOf(const core::QueueTargets& targets) {
  constexpr bool kSecret = true;
  std::map<std::string, TargetSetting> settings;
  // These bindings stop compiling when a setting is added.
  const auto& [uri, method, headers, token] = targets.http();
  const auto& [scheme, host, port, path, query, mode] = uri;
  if (scheme)
    settings["http_target.scheme"] = {scheme == core::UriScheme::kHttp ? "HTTP" : "HTTPS"};
  if (host) settings["http_target.host"] = {*host};
  if (port) settings["http_target.port"] = {std::to_string(*port)};
  if (path) settings["http_target.path"] = {*path, kSecret};
  if (query) settings["http_target.query"] = {*query, kSecret};
  if (mode != core::UriEnforceMode::kUnspecified) {
    settings["http_target.enforce_mode"] = {
        mode == core::UriEnforceMode::kAlways ? "ALWAYS" : "IF_NOT_EXISTS"};
  }
  if (method) settings["http_target.method"] = {core::MethodName(*method)};
  const HeaderOptionValues options = ReadHeaderOptions(headers);
  for (const auto& [option, value] : options) {
    // It may be a secret that was pasted in place of its name.
    settings[std::string(option->key)] = {value, option->header == kSignHeader};
  }
  for (const core::Header& header : headers) {
    const bool has_options = std::ranges::any_of(
        options, [&](const auto& each) { return IsSameHeader(each.first->header, header.name); });
    if (!has_options) settings["http_target.headers." + header.name] = {header.value, kSecret};
  }
  if (const auto* oauth = std::get_if<core::OAuthToken>(&token)) {
    settings["http_target.oauth_token.account"] = {oauth->service_account_email};
    settings["http_target.oauth_token.scope"] = {oauth->scope};
  } else if (const auto* oidc = std::get_if<core::OidcToken>(&token)) {
    settings["http_target.oidc_token.account"] = {oidc->service_account_email};
    settings["http_target.oidc_token.audience"] = {oidc->audience, kSecret};
  }
  if (const core::AppEngineRouting& routing = targets.app_engine(); !routing.names_nothing()) {
    settings["app_engine_routing_override"] = {
        fmt::format("{{service: {} version: {} instance: {}}}", routing.service, routing.version,
                    routing.instance)};
  }
  return settings;
}

}  // namespace

std::vector<std::string> DescribeTargetChanges(const core::QueueTargets& before,
                                               const core::QueueTargets& after) {
  auto old_settings = TargetSettingsOf(before);
  auto new_settings = TargetSettingsOf(after);
  for (const auto& entry : old_settings) new_settings.try_emplace(entry.first);
  std::vector<std::string> changes;
  for (const auto& [name, setting] : new_settings) {
    const TargetSetting& old = old_settings[name];
    if (old != setting)
      changes.push_back(fmt::format("{} {} -> {}", name, old.shown(), setting.shown()));
  }
  // Targets also differ if, for example, only the order of their headers does.
  if (changes.empty()) changes.emplace_back("http_target changed");
  return changes;
}

}  // namespace sluice::config
