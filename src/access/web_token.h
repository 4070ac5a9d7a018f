// SPDX-License-Identifier: Apache-2.0
#pragma once

// Verifies JSON Web Tokens (RFC 7519) of configured issuers: OpenID Connect tokens, and the tokens
// that Google's client libraries sign themselves with the key of a service account.
//
// The issuer of a self-signed token is the account, so it can speak for no other one. Any other
// issuer is trusted for all names that it writes into `sub`, and into `email` if that is verified.
//
// Threading: pure functions. No claim of a token is used before its signature is verified.
// Failure: UNAUTHENTICATED with a reason for the log, which reveals only the token's issuer.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "access/identity.h"
#include "access/key_set.h"
#include "access/unknown_keys.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::access {

inline constexpr std::size_t kTokenBytesMax = 8192;
/// How far the clocks of an issuer and of this machine may differ.
inline constexpr Duration kClockSkew = absl::Minutes(1);

struct Verified {
  Identity identity;
  Time expires;  // the clock skew included
  std::string issuer;
  KeySet::Key key;  // that verified the signature
};

struct TokenRules {
  /// By issuer. Without keys until they have been read.
  absl::flat_hash_map<std::string, KeySet> issuers;
  /// A token must have one of them as its audience, or as a scope if it has no audience.
  std::vector<std::string> audiences;
  /// Issuers whose `email` counts as verified in a token without the claim `email_verified`.
  std::vector<std::string> trusted_email_issuers = {};
};

/// Whether the text has the form of a JSON Web Token.
[[nodiscard]] bool IsWebToken(std::string_view token);

/// `*unknown_key` is set if the issuer is known and its keys do not have the token's.
StatusOr<Verified> VerifyWebToken(std::string_view token, const TokenRules& rules, Time now,
                                  std::optional<UnknownKey>* unknown_key);

}  // namespace sluice::access
