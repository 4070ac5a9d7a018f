// SPDX-License-Identifier: Apache-2.0
#include "access/web_token.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>

#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "base/json_codec.h"

namespace sluice::access {
namespace {

using Json = nlohmann::json;

constexpr std::size_t kGroupsMax = 200;
constexpr std::size_t kNameBytesMax = 512;

struct Parts {
  std::string_view signed_text;
  Json header;
  Json claims;
  std::string signature;
};

/// One part of a token as a JSON object; a discarded value if it is not one.
Json ObjectIn(std::string_view part) {
  std::string text;
  if (!absl::WebSafeBase64Unescape(absl::string_view(part.data(), part.size()), &text)) {
    return Json(Json::value_t::discarded);
  }
  Json json = ParseBoundedJson<Json>(text);
  return json.is_object() ? json : Json(Json::value_t::discarded);
}

StatusOr<Parts> Split(std::string_view token) {
  const std::size_t first = token.find('.');
  const std::size_t last = token.rfind('.');
  Parts parts;
  parts.signed_text = token.substr(0, last);
  parts.header = ObjectIn(token.substr(0, first));
  parts.claims = ObjectIn(token.substr(first + 1, last - first - 1));
  const std::string_view signature = token.substr(last + 1);
  const bool has_signature = absl::WebSafeBase64Unescape(
      absl::string_view(signature.data(), signature.size()), &parts.signature);
  if (!has_signature || parts.header.is_discarded() || parts.claims.is_discarded()) {
    return absl::UnauthenticatedError("the token is malformed");
  }
  return parts;
}

std::vector<std::string> TextsIn(const Json& json, const char* member) {
  std::vector<std::string> texts;
  const auto found = json.find(member);
  if (found == json.end()) return texts;
  if (found->is_string()) texts.push_back(found->get<std::string>());
  if (!found->is_array()) return texts;
  for (const Json& each : *found) {
    if (texts.size() == kGroupsMax) break;
    if (each.is_string()) texts.push_back(each.get<std::string>());
  }
  return texts;
}

std::optional<Time> TimeIn(const Json& claims, const char* member) {
  const auto found = claims.find(member);
  if (found == claims.end() || !found->is_number()) return std::nullopt;
  const auto seconds = found->get<double>();
  constexpr double kSecondsMax = 1e11;  // the year 5138
  if (!(seconds >= 0 && seconds <= kSecondsMax)) return std::nullopt;
  return absl::FromUnixSeconds(static_cast<std::int64_t>(seconds));
}

StatusOr<Time> CheckTimes(const Json& claims, Time now) {
  const std::optional<Time> expires = TimeIn(claims, "exp");
  if (!expires) return absl::UnauthenticatedError("the token has no valid expiration time");
  if (now >= *expires + kClockSkew) return absl::UnauthenticatedError("the token has expired");
  for (const char* const member : {"nbf", "iat"}) {
    if (!claims.contains(member)) continue;
    const std::optional<Time> from = TimeIn(claims, member);
    if (!from || now < *from - kClockSkew)
      return absl::UnauthenticatedError("the token is not valid yet");
  }
  return *expires + kClockSkew;
}

/// Google's libraries write the addresses of services with and without the slash.
std::string_view WithoutSlash(std::string_view text) {
  return text.ends_with('/') ? text.substr(0, text.size() - 1) : text;
}

Status CheckAudience(const Json& claims, const std::vector<std::string>& accepted) {
  std::vector<std::string> named = TextsIn(claims, "aud");
  if (!claims.contains("aud")) {
    named = absl::StrSplit(StringMember(claims, "scope"), ' ', absl::SkipEmpty());
  }
  const bool is_accepted = std::ranges::any_of(named, [&accepted](const std::string& name) {
    return std::ranges::any_of(accepted, [&name](const std::string& each) {
      return WithoutSlash(each) == WithoutSlash(name);
    });
  });
  return is_accepted ? absl::OkStatus()
                     : absl::UnauthenticatedError("the token is for another audience");
}

bool IsEmailVerified(const Json& claims, const std::string& issuer, const TokenRules& rules) {
  const auto claim = claims.find("email_verified");
  if (claim != claims.end()) return *claim == Json(true) || *claim == Json("true");  // or as text
  return std::ranges::find(rules.trusted_email_issuers, issuer) !=
         rules.trusted_email_issuers.end();
}

StatusOr<Identity> IdentityIn(const Json& claims, const std::string& issuer,
                              const TokenRules& rules) {
  Identity identity;
  if (issuer.find('@') != std::string::npos) {  // signed by the account itself
    identity.member = MemberOf(issuer);
    return identity;
  }
  std::string name = StringMember(claims, "email");
  identity.has_unverified_email = !name.empty() && !IsEmailVerified(claims, issuer, rules);
  if (name.empty() || identity.has_unverified_email) name = StringMember(claims, "sub");
  if (name.empty() && identity.has_unverified_email) {
    return absl::UnauthenticatedError(
        "the token has no sub, and its email is not verified (see access.trusted_email_issuers)");
  }
  if (name.empty() || name.size() > kNameBytesMax)
    return absl::UnauthenticatedError("the token has no subject");
  identity.member = MemberOf(name);
  identity.groups = TextsIn(claims, "groups");
  return identity;
}

}  // namespace

bool IsWebToken(std::string_view token) { return std::ranges::count(token, '.') == 2; }

StatusOr<Verified> VerifyWebToken(std::string_view token, const TokenRules& rules, Time now,
                                  std::optional<UnknownKey>* unknown_key) {
  SLUICE_ASSIGN_OR_RETURN(const Parts parts, Split(token));
  const std::string issuer = StringMember(parts.claims, "iss");
  const auto keys = rules.issuers.find(issuer);
  if (keys == rules.issuers.end())
    return absl::UnauthenticatedError("the token is from an unknown issuer");
  if (parts.header.contains("crit"))
    return absl::UnauthenticatedError("the token requires an unknown extension");
  const std::string id = StringMember(parts.header, "kid");
  const std::string algorithm = StringMember(parts.header, "alg");
  const KeySet::Key* const key = keys->second.Find(id, algorithm);
  if (key == nullptr) *unknown_key = UnknownKey{issuer, id, algorithm};
  if (keys->second.is_revoked()) {
    return absl::UnauthenticatedError(fmt::format("{} has revoked its keys", issuer));
  }
  if (keys->second.size() == 0) {
    // Clients retry this, unlike after UNAUTHENTICATED.
    return Status(absl::StatusCode::kUnavailable,
                  fmt::format("the keys of {} could not be read", issuer));
  }
  if (key == nullptr) {
    return absl::UnauthenticatedError(
        fmt::format("{} has no key with this id and algorithm", issuer));
  }
  if (!IsSignatureValid(*key, parts.signed_text, parts.signature)) {
    return absl::UnauthenticatedError(
        fmt::format("the signature does not match the key of {}", issuer));
  }
  Verified verified;
  SLUICE_ASSIGN_OR_RETURN(verified.expires, CheckTimes(parts.claims, now));
  SLUICE_RETURN_IF_ERROR(CheckAudience(parts.claims, rules.audiences));
  SLUICE_ASSIGN_OR_RETURN(verified.identity, IdentityIn(parts.claims, issuer, rules));
  verified.issuer = issuer;
  verified.key = *key;
  return verified;
}

}  // namespace sluice::access
