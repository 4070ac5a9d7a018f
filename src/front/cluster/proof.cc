// SPDX-License-Identifier: Apache-2.0
#include "front/cluster/proof.h"

#include <openssl/crypto.h>

#include <array>
#include <cstddef>
#include <memory>

#include "absl/strings/escaping.h"
#include "base/hmac.h"

namespace sluice::front::cluster {
namespace {

constexpr std::size_t kMacBytes = Hmac::kBytes;

std::string MacOf(const std::string& secret, const std::string& text) {
  thread_local Hmac hmac;
  return hmac.Of(secret, {text});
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
