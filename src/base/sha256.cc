// SPDX-License-Identifier: Apache-2.0
#include "base/sha256.h"

#include <openssl/evp.h>

#include "absl/strings/escaping.h"
#include "sluice/status.h"

namespace sluice {

std::string Sha256(std::string_view bytes) {
  // Fetched once, because the lookup takes longer than the digest of a short text.
  static const EVP_MD* const kDigest = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  std::string digest(kSha256Bytes, '\0');
  SLUICE_CHECK(
      EVP_Digest(bytes.data(), bytes.size(), reinterpret_cast<unsigned char*>(digest.data()),
                 nullptr, kDigest, nullptr) == 1,
      "OpenSSL has SHA-256");
  return digest;
}

std::string Sha256Hex(std::string_view bytes) { return absl::BytesToHexString(Sha256(bytes)); }

}  // namespace sluice
