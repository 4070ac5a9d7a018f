// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/moved_target.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "base/http_headers.h"
#include "base/redact.h"
#include "base/url_host.h"
#include "core/tasks/flows/task_key.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

/// Collects the credentials that an update would keep, each with the ways out.
class KeptCredentials {
 public:
  KeptCredentials(const ResourcePatch& patch, const TargetFields& fields)
      : patch_(patch), fields_(fields) {}

  void AddHeaders(const Json& old, const Json& given) {
    const std::string path = PathOf("headers");
    if (patch_.Names(path) && std::ranges::count(patch_.merged_maps, path) == 0) return;
    for (const auto& header : old.items()) {
      bool is_named = false;
      for (const auto& each : given.items()) is_named |= IsSameHeader(each.key(), header.key());
      if (is_named || !IsCredentialHeader(header.key())) continue;
      texts_.push_back(fmt::format(
          "the header {0} (set it with --header {0}=VALUE, or remove it with --clear-headers)",
          header.key()));
    }
  }

  void AddToken(const Json& old, const Json& given) {
    const bool names_account = patch_.Names(PathOf("oidcToken.serviceAccountEmail"));
    if (old.contains("oauthToken") && !names_account) {
      texts_.push_back(fmt::format(
          "the OAuth token of {} (remove it with {} '', or move the job with the API's UpdateJob)",
          old.at("oauthToken").value("serviceAccountEmail", ""), fields_.account_flag));
    }
    if (!old.contains("oidcToken") || (names_account && !given.contains("oidcToken"))) return;
    const Json& token = old.at("oidcToken");
    if (!names_account) {
      texts_.push_back(
          fmt::format("the OIDC token of {0} (keep it with {1} {0}, or remove it with {1} '')",
                      token.value("serviceAccountEmail", ""), fields_.account_flag));
    }
    // With this audience, the old host would accept the tokens that the new one gets.
    if (!token.value("audience", "").empty() && !patch_.Names(PathOf("oidcToken.audience"))) {
      texts_.push_back(fmt::format(
          "the token's audience (set it with {0} AUDIENCE, or use the new URL with {0} '')",
          fields_.audience_flag));
    }
  }

  [[nodiscard]] const std::vector<std::string>& texts() const { return texts_; }

 private:
  [[nodiscard]] std::string PathOf(std::string_view field) const {
    return fmt::format("{}.{}", fields_.target, field);
  }

  const ResourcePatch& patch_;
  const TargetFields& fields_;
  std::vector<std::string> texts_;
};

}  // namespace

std::string OriginOfTarget(std::string_view url) {
  return absl::AsciiStrToLower(std::string(SplitUrlLeniently(url).prefix)) +
         core::DestinationOfUrl(url, {});
}

Status CheckNoCredentialMoves(const PublicApi& service, const std::string& name,
                              const ResourcePatch& patch, const TargetFields& fields) {
  const Json given = patch.resource.value(std::string(fields.target), Json::object());
  const std::string url = given.value(std::string(fields.url), "");
  if (url.empty()) return {};
  const StatusOr<Json> before = service.Get(name, "");
  if (absl::IsNotFound(before.status())) return before.status();
  if (!before.ok()) {
    return WithPrefix(
        "nothing was changed, because the credentials that would go to the new URL "
        "cannot be read",
        before.status());
  }
  const Json old = before->value(std::string(fields.target), Json::object());
  const std::string origin = OriginOfTarget(url);
  if (origin == OriginOfTarget(old.value(std::string(fields.url), url))) return {};
  KeptCredentials kept(patch, fields);
  kept.AddHeaders(old.value("headers", Json::object()), given.value("headers", Json::object()));
  kept.AddToken(old, given);
  if (kept.texts().empty()) return {};
  return FailedPrecondition(
      "{} was not changed, because {} would get the credentials of the previous host: {}", name,
      origin, fmt::format("{}", fmt::join(kept.texts(), "; ")));
}

}  // namespace sluice::cli
