// SPDX-License-Identifier: Apache-2.0
#include "front/cluster/proof.h"

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <array>
#include <cstddef>
#include <memory>

#include "absl/strings/escaping.h"

namespace sluice::front::cluster {
namespace {

constexpr std::size_t kMacBytes = 32;

/// Keeps its context and last key, since setting them up takes several times as long as a MAC.
class Hmac {
 public:
  Hmac() {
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

  std::string Of(const std::string& secret, const std::string& text) {
    const bool is_new_key = secret.empty() || secret != secret_;
    if (is_new_key) secret_ = secret;
    std::string mac(kMacBytes, '\0');
    std::size_t size = 0;
    SLUICE_CHECK(EVP_MAC_init(context_.get(), is_new_key ? BytesOf(secret) : nullptr,
                              is_new_key ? secret.size() : 0, nullptr) == 1 &&
                     EVP_MAC_update(context_.get(), BytesOf(text), text.size()) == 1 &&
                     EVP_MAC_final(context_.get(), reinterpret_cast<unsigned char*>(mac.data()),
                                   &size, mac.size()) == 1,
                 "an HMAC can be computed");
    return mac;
  }

 private:
  static const unsigned char* BytesOf(const std::string& text) {
    return reinterpret_cast<const unsigned char*>(text.data());
  }

  std::unique_ptr<EVP_MAC_CTX, void (*)(EVP_MAC_CTX*)> context_{nullptr, EVP_MAC_CTX_free};
  std::string secret_;
};

std::string MacOf(const std::string& secret, const std::string& text) {
  thread_local Hmac hmac;
  return hmac.Of(secret, text);
}

}  // namespace

std::string MakeProof(const ProofKey& key, std::string_view path, const net::PeerInfo& client) {
  wire::Voucher voucher;
  voucher.set_epoch(key.epoch);
  voucher.set_path(std::string(path));
  voucher.set_client_address(client.address);
  voucher.set_client_certificate_name(client.certificate_name);
  const std::string text = voucher.SerializeAsString();
  return absl::Base64Escape(MacOf(key.secret, text) + text);
}

StatusOr<net::PeerInfo> CheckProof(const ProofKey& key, std::string_view path,
                                   std::string_view proof) {
  if (key.secret.empty()) return Unavailable("this node has not read its journal yet");
  std::string bytes;
  if (!absl::Base64Unescape({proof.data(), proof.size()}, &bytes) || bytes.size() < kMacBytes) {
    return Unproven();
  }
  const std::string text = bytes.substr(kMacBytes);
  wire::Voucher voucher;
  if (!voucher.ParseFromString(text) || voucher.path() != path) return Unproven();
  // Before the MAC: another epoch may have another secret, and a standby's client should retry.
  if (voucher.epoch() != key.epoch) return Unavailable("the owner of the cluster has changed");
  if (CRYPTO_memcmp(MacOf(key.secret, text).data(), bytes.data(), kMacBytes) != 0) {
    return Unproven();
  }
  return net::PeerInfo{.address = voucher.client_address(),
                       .certificate_name = voucher.client_certificate_name()};
}

Status Unproven() {
  return absl::PermissionDeniedError(fmt::format(
      "the header {} does not prove that a node of this cluster sends the call", kProofHeader));
}

}  // namespace sluice::front::cluster
