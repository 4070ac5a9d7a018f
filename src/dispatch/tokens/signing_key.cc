// SPDX-License-Identifier: Apache-2.0
#include "dispatch/tokens/signing_key.h"

#include <openssl/bio.h>
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <openssl/x509.h>

#include <utility>
#include <vector>

#include "base/rs256.h"
#include "base/sha256.h"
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
  return Base64Url(Sha256(json));
}

std::string TextOf(BIO* memory) {
  char* data = nullptr;
  const long size = BIO_get_mem_data(memory, &data);
  return {data, static_cast<std::size_t>(size)};
}

/// Google publishes certificates, and some of its libraries cannot read a bare public key. This one
/// depends only on the key, so it is the same on every node and after a restart. It does not expire
/// (RFC 5280, 4.1.2.5): a key is valid while it is published.
StatusOr<std::string> CertificateOf(EVP_PKEY* key, const std::string& id) {
  const std::unique_ptr<X509, net::FreeWith<X509_free>> owned(X509_new());
  const std::unique_ptr<X509_NAME, net::FreeWith<X509_NAME_free>> name(X509_NAME_new());
  const net::BioPtr bio(BIO_new(BIO_s_mem()));
  X509* const certificate = owned.get();
  const std::vector<unsigned char> common_name(id.begin(), id.end());
  const bool is_written =
      certificate != nullptr && name != nullptr && bio != nullptr &&
      X509_NAME_add_entry_by_NID(name.get(), NID_commonName, MBSTRING_ASC, common_name.data(),
                                 static_cast<int>(common_name.size()), -1, 0) == 1 &&
      X509_set_subject_name(certificate, name.get()) == 1 &&
      X509_set_issuer_name(certificate, name.get()) == 1 &&
      ASN1_INTEGER_set(X509_get_serialNumber(certificate), 1) == 1 &&
      ASN1_TIME_set_string_X509(X509_getm_notBefore(certificate), "19700101000000Z") == 1 &&
      ASN1_TIME_set_string_X509(X509_getm_notAfter(certificate), "99991231235959Z") == 1 &&
      X509_set_pubkey(certificate, key) == 1 && X509_sign(certificate, key, EVP_sha256()) > 0 &&
      PEM_write_bio_X509(bio.get(), certificate) == 1;
  if (!is_written) return Internal("cannot certify a signing key: {}", TakeOpenSslError());
  return TextOf(bio.get());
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
  SLUICE_ASSIGN_OR_RETURN(public_key.certificate, CertificateOf(key.get(), public_key.id));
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
  return TextOf(bio.get());
}

StatusOr<std::string> SigningKey::Sign(std::string_view text) const {
  return SignRs256(key_.get(), text);
}

}  // namespace sluice::dispatch
