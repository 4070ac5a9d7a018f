// SPDX-License-Identifier: Apache-2.0
#include "base/hmac.h"

#include <openssl/core_names.h>

#include <array>

#include "sluice/status.h"

namespace sluice {

Hmac::Hmac() {
  EVP_MAC* const algorithm = EVP_MAC_fetch(nullptr, OSSL_MAC_NAME_HMAC, nullptr);
  SLUICE_CHECK(algorithm != nullptr, "OpenSSL has HMAC");
  context_.reset(EVP_MAC_CTX_new(algorithm));
  EVP_MAC_free(algorithm);
  std::string digest = OSSL_DIGEST_NAME_SHA2_256;
  const std::array parameters{
      OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest.data(), 0),
      OSSL_PARAM_construct_end()};
  SLUICE_CHECK(
      context_ != nullptr && EVP_MAC_CTX_set_params(context_.get(), parameters.data()) == 1,
      "OpenSSL has SHA-256");
}

std::string Hmac::Of(const std::string& key, std::initializer_list<std::string_view> parts) {
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
  };
  const bool is_new_key = key.empty() || key != key_;
  if (is_new_key) key_ = key;
  bool is_ok = EVP_MAC_init(context_.get(), is_new_key ? bytes(key) : nullptr,
                            is_new_key ? key.size() : 0, nullptr) == 1;
  for (const std::string_view part : parts) {
    is_ok = is_ok && EVP_MAC_update(context_.get(), bytes(part), part.size()) == 1;
  }
  std::string mac(kBytes, '\0');
  std::size_t size = 0;
  SLUICE_CHECK(is_ok && EVP_MAC_final(context_.get(), reinterpret_cast<unsigned char*>(mac.data()),
                                      &size, mac.size()) == 1,
               "an HMAC can be computed");
  return mac;
}

}  // namespace sluice
