// SPDX-License-Identifier: Apache-2.0
#include "dispatch/tokens/signing_key.h"

#include <openssl/bio.h>
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <openssl/sha.h>

#include <array>
#include <utility>
#include <vector>

#include "base/rs256.h"
#include "net/tls_context.h"

namespace sluice::dispatch {
namespace {

constexpr unsigned kKeyBits = 2048;

std::shared_ptr<EVP_PKEY> Own(EVP_PKEY* key) { return {key, EVP_PKEY_free}; }

/// A parameter of the key in base64url; empty if the key does not have it.
std::string NumberOf(EVP_PKEY* key, const char* name) {
  BIGNUM* number = nullptr;
  if (EVP_PKEY_get_bn_param(key, name, &number) != 1) return {};
  const std::unique_ptr<BIGNUM, net::FreeWith<BN_free>> owned(number);
  std::vector<unsigned char> bytes(static_cast<std::size_t>(BN_num_bytes(number)));
  BN_bn2bin(number, bytes.data());
  return Base64Url(std::string(bytes.begin(), bytes.end()));
}

std::string Thumbprint(const PublicKey& key) {
  const std::string json =
      fmt::format(R"({{"e":"{}","kty":"RSA","n":"{}"}})", key.exponent, key.modulus);
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  std::size_t size = 0;
  EVP_Q_digest(nullptr, "SHA256", nullptr, json.data(), json.size(), digest.data(), &size);
  return Base64Url(std::string(digest.begin(), digest.end()));
}

}  // namespace

SigningKey::SigningKey(std::shared_ptr<evp_pkey_st> key, PublicKey public_key, Time created)
    : key_(std::move(key)), public_key_(std::move(public_key)), created_(created) {}

StatusOr<SigningKey> SigningKey::Make(std::shared_ptr<evp_pkey_st> key, Time created) {
  PublicKey public_key;
  public_key.modulus = NumberOf(key.get(), OSSL_PKEY_PARAM_RSA_N);
  public_key.exponent = NumberOf(key.get(), OSSL_PKEY_PARAM_RSA_E);
  if (public_key.modulus.empty() || public_key.exponent.empty()) {
    return DataLoss("the signing key is not an RSA key");
  }
  public_key.id = Thumbprint(public_key);
  return SigningKey(std::move(key), std::move(public_key), created);
}

StatusOr<SigningKey> SigningKey::Generate(Time created) {
  std::shared_ptr<EVP_PKEY> key = Own(EVP_RSA_gen(kKeyBits));
  if (key == nullptr) return Internal("cannot generate a signing key: {}", TakeOpenSslError());
  return Make(std::move(key), created);
}

StatusOr<SigningKey> SigningKey::FromPem(std::string_view pem, Time created) {
  StatusOr<std::shared_ptr<EVP_PKEY>> key = ReadRsaKey(pem);
  if (!key.ok()) return DataLoss("the signing key cannot be read: {}", Message(key.status()));
  return Make(*std::move(key), created);
}

StatusOr<std::string> SigningKey::ToPem() const {
  const net::BioPtr bio(BIO_new(BIO_s_mem()));
  if (PEM_write_bio_PKCS8PrivateKey(bio.get(), key_.get(), nullptr, nullptr, 0, nullptr, nullptr) !=
      1) {
    return Internal("cannot write a signing key: {}", TakeOpenSslError());
  }
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &data);
  return std::string(data, static_cast<std::size_t>(size));
}

StatusOr<std::string> SigningKey::Sign(std::string_view text) const {
  return SignRs256(key_.get(), text);
}

}  // namespace sluice::dispatch
