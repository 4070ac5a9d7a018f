// SPDX-License-Identifier: Apache-2.0
#pragma once

// Who a client is, and the members that bindings name.
//
// Members have the forms of Google's: `user:EMAIL`, `serviceAccount:EMAIL`, `group:NAME`,
// `domain:DOMAIN` for all addresses below a domain, `allAuthenticatedUsers`, and `allUsers`, which
// includes clients without credentials. In names, `*` stands for any characters.
//
// Pure functions; any thread.

#include <string>
#include <string_view>
#include <vector>

#include "sluice/status.h"

namespace sluice::access {

inline constexpr std::string_view kAllUsers = "allUsers";
inline constexpr std::string_view kAllAuthenticatedUsers = "allAuthenticatedUsers";

struct Identity {
  std::string member;               // `user:...` or `serviceAccount:...`; empty: no credentials
  std::vector<std::string> groups;  // without `group:`
  /// The member comes from the token's `sub`, because its `email` is not verified. For messages.
  bool has_unverified_email = false;

  [[nodiscard]] bool is_anonymous() const { return member.empty(); }
  friend bool operator==(const Identity&, const Identity&) = default;
};

/// The member for the name in a token or a certificate. A name that begins with `user:` or
/// `serviceAccount:` is one already. Otherwise an email address is a user, unless it is one of
/// Google's service accounts, and any other name is a service account.
[[nodiscard]] std::string MemberOf(std::string_view name);

/// Errors: INVALID_ARGUMENT for a text that has none of the forms above.
Status CheckMember(std::string_view member);

/// Whether the member of a binding stands for `identity`.
[[nodiscard]] bool Includes(std::string_view member, const Identity& identity);

}  // namespace sluice::access
