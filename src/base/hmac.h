// SPDX-License-Identifier: Apache-2.0
#pragma once

// HMAC-SHA256. An object keeps its OpenSSL context and its last key, because setting them up takes
// several times as long as the MAC of a short text.
//
// Threading: one thread at a time. Failure: ends the process if OpenSSL fails.

#include <openssl/evp.h>

#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>

namespace sluice {

class Hmac {
 public:
  static constexpr std::size_t kBytes = 32;

  Hmac();

  /// The MAC of the concatenation of `parts`.
  std::string Of(const std::string& key, std::initializer_list<std::string_view> parts);

 private:
  std::unique_ptr<EVP_MAC_CTX, void (*)(EVP_MAC_CTX*)> context_{nullptr, EVP_MAC_CTX_free};
  std::string key_;
};

}  // namespace sluice
