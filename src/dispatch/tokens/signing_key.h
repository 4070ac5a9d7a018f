// SPDX-License-Identifier: Apache-2.0
#pragma once

// An RSA key that signs tokens (RS256, RFC 7518), with OpenSSL.
//
// Threading: a key is immutable, so any thread may use it.
// Failure: if OpenSSL fails, the error is INTERNAL with OpenSSL's reason.

#include <memory>
#include <string>
#include <string_view>

#include "sluice/status.h"
#include "sluice/time.h"

struct evp_pkey_st;

namespace sluice::dispatch {

/// A public key in the two forms in which it is published: as the members of a JSON Web Key (JWK),
/// and as a certificate.
struct PublicKey {
  std::string id;  // the key's thumbprint (RFC 7638)
  std::string modulus;
  std::string exponent;     // in base64url, as is the modulus
  std::string certificate;  // a self-signed X.509 certificate in PEM
};

class SigningKey {
 public:
  static StatusOr<SigningKey> Generate(Time created);
  /// Reads a private key in PKCS #8 from `pem`.
  /// Errors: DATA_LOSS if the key cannot be read or is not an RSA key.
  static StatusOr<SigningKey> FromPem(std::string_view pem, Time created);
  [[nodiscard]] StatusOr<std::string> ToPem() const;

  [[nodiscard]] const PublicKey& public_key() const { return public_key_; }
  [[nodiscard]] Time created() const { return created_; }

  /// Returns the signature of `text` in base64url.
  [[nodiscard]] StatusOr<std::string> Sign(std::string_view text) const;

 private:
  SigningKey(std::shared_ptr<evp_pkey_st> key, PublicKey public_key, Time created);
  static StatusOr<SigningKey> Make(std::shared_ptr<evp_pkey_st> key, Time created);

  std::shared_ptr<evp_pkey_st> key_;
  PublicKey public_key_;
  Time created_;
};

}  // namespace sluice::dispatch
