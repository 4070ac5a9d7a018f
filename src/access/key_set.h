// SPDX-License-Identifier: Apache-2.0
#pragma once

// The public keys of an issuer, from its JSON Web Key Set (RFC 7517), and the signatures that they
// verify: RS256 with keys of 2048 to 8192 bits, and ES256 (RFC 7518).
//
// Threading: immutable. The document and the signatures are untrusted.
// Failure: keys of other types and for other uses are left out. NOT_FOUND for a set without a
// usable key, INVALID_ARGUMENT for another document.

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/status.h"

struct evp_pkey_st;

namespace sluice::access {

inline constexpr std::size_t kKeySetBytesMax = std::size_t{1} << 20;
inline constexpr std::size_t kKeysMax = 100;

class KeySet {
 public:
  static StatusOr<KeySet> Parse(std::string_view json);
  /// The set of an issuer that has withdrawn its keys. KeySet() means that they are not known.
  static KeySet Revoked();

  struct Key {
    std::string id;         // may be empty
    std::string algorithm;  // "RS256" or "ES256"
    std::shared_ptr<evp_pkey_st> key;
  };
  /// The key for a token with this header; null if there is none. A token without an id fits the
  /// only key of its algorithm.
  [[nodiscard]] const Key* Find(std::string_view id, std::string_view algorithm) const;
  /// Whether it has the same public key under the same id.
  [[nodiscard]] bool Has(const Key& key) const;
  [[nodiscard]] const std::vector<Key>& keys() const { return keys_; }
  [[nodiscard]] std::size_t size() const { return keys_.size(); }
  [[nodiscard]] bool is_revoked() const { return is_revoked_; }

 private:
  std::vector<Key> keys_;
  bool is_revoked_ = false;
};

/// `signature` as bytes, in the form of a JSON Web Signature.
[[nodiscard]] bool IsSignatureValid(const KeySet::Key& key, std::string_view text,
                                    std::string_view signature);

}  // namespace sluice::access
