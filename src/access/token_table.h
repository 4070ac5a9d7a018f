// SPDX-License-Identifier: Apache-2.0
#pragma once

// Bearer tokens from a file that stores only their SHA-256. A token is 256 random bits, so that its
// hash needs neither salt nor a slow function.
//
// A line has the member, the hash in hexadecimal digits, and the names of groups:
//
//   serviceAccount:shop 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08 billing
//
// Empty lines and those that begin with `#` are ignored. Two lines may have the same member, which
// allows tokens to be rotated.
//
// Threading: immutable. Failure: INVALID_ARGUMENT with the number of the line, never with its text.

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "access/identity.h"
#include "sluice/status.h"

namespace sluice::access {

inline constexpr std::size_t kTokenFileBytesMax = std::size_t{1} << 20;
inline constexpr std::size_t kTokenRandomBytes = 32;

struct NewToken {
  std::string token;  // for the client, to be kept secret
  std::string line;   // for the file, without a line feed
};
/// Makes a token of random bytes, which must be unpredictable. `name`: see MemberOf.
/// Errors: INVALID_ARGUMENT for a name or a group with a space or a control character.
StatusOr<NewToken> MakeToken(std::string_view name, const std::vector<std::string>& groups,
                             const std::array<char, kTokenRandomBytes>& random);

/// The SHA-256 in hexadecimal digits.
[[nodiscard]] std::string TokenHash(std::string_view token);

class TokenTable {
 public:
  static StatusOr<TokenTable> Parse(std::string_view text);

  /// Null for an unknown token. `hash`: see TokenHash.
  [[nodiscard]] const Identity* Find(std::string_view hash) const;
  [[nodiscard]] std::size_t size() const { return by_hash_.size(); }

 private:
  absl::flat_hash_map<std::string, Identity> by_hash_;  // in hexadecimal digits
};

}  // namespace sluice::access
