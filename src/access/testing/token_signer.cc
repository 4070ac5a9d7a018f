// SPDX-License-Identifier: Apache-2.0
#include "access/testing/token_signer.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/ecdsa.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>

#include <array>
#include <utility>

#include "base/rs256.h"

namespace sluice::access::testing {
namespace {

constexpr int kP256Bytes = 32;

std::string PaddedNumber(const BIGNUM* number, int bytes) {
  std::string text(static_cast<std::size_t>(bytes), '\0');
  SLUICE_CHECK(BN_bn2binpad(number, reinterpret_cast<unsigned char*>(text.data()), bytes) == bytes,
               "the number fits");
  return text;
}

std::string Parameter(EVP_PKEY* key, const char* name, int bytes) {
  BIGNUM* number = nullptr;
  SLUICE_CHECK(EVP_PKEY_get_bn_param(key, name, &number) == 1, "the key has the parameter");
  const std::string text = PaddedNumber(number, bytes == 0 ? BN_num_bytes(number) : bytes);
  BN_free(number);
  return Base64Url(text);
}

}  // namespace

TokenSigner::TokenSigner(std::string algorithm, std::string key_id)
    : algorithm_(std::move(algorithm)),
      key_id_(std::move(key_id)),
      key_(algorithm_ == "ES256" ? EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")
                                 : EVP_RSA_gen(2048),
           EVP_PKEY_free) {
  SLUICE_CHECK(key_ != nullptr, "OpenSSL makes keys");
}

nlohmann::json TokenSigner::Jwk() const {
  if (algorithm_ == "RS256") {
    return {{"kty", "RSA"},
            {"kid", key_id_},
            {"n", Parameter(key_.get(), OSSL_PKEY_PARAM_RSA_N, 0)},
            {"e", Parameter(key_.get(), OSSL_PKEY_PARAM_RSA_E, 0)}};
  }
  return {{"kty", "EC"},
          {"crv", "P-256"},
          {"kid", key_id_},
          {"x", Parameter(key_.get(), OSSL_PKEY_PARAM_EC_PUB_X, kP256Bytes)},
          {"y", Parameter(key_.get(), OSSL_PKEY_PARAM_EC_PUB_Y, kP256Bytes)}};
}

std::string TokenSigner::Signature(const std::string& text) const {
  if (algorithm_ == "RS256") return SignRs256(key_.get(), text).value();
  const std::shared_ptr<EVP_MD_CTX> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  std::array<unsigned char, 128> der{};
  std::size_t size = der.size();
  SLUICE_CHECK(
      EVP_DigestSignInit_ex(context.get(), nullptr, "SHA256", nullptr, nullptr, key_.get(),
                            nullptr) == 1 &&
          EVP_DigestSign(context.get(), der.data(), &size,
                         reinterpret_cast<const unsigned char*>(text.data()), text.size()) == 1,
      "OpenSSL signs");
  const unsigned char* at = der.data();
  const std::shared_ptr<ECDSA_SIG> numbers(d2i_ECDSA_SIG(nullptr, &at, static_cast<long>(size)),
                                           ECDSA_SIG_free);
  return Base64Url(PaddedNumber(ECDSA_SIG_get0_r(numbers.get()), kP256Bytes) +
                   PaddedNumber(ECDSA_SIG_get0_s(numbers.get()), kP256Bytes));
}

std::string TokenSigner::Sign(const nlohmann::json& claims, const nlohmann::json& header) const {
  nlohmann::json all = {{"alg", algorithm_}, {"kid", key_id_}, {"typ", "JWT"}};
  all.update(header);
  const std::string text = Base64Url(all.dump()) + "." + Base64Url(claims.dump());
  return text + "." + Signature(text);
}

}  // namespace sluice::access::testing
