// SPDX-License-Identifier: Apache-2.0
#include "front/sharding/shard_secrets.h"

#include <string>

#include "absl/strings/str_split.h"
#include "base/text.h"

namespace sluice::front::sharding {

StatusOr<ShardSecrets> ShardSecrets::Parse(std::string_view file) {
  const std::vector<std::string> lines = absl::StrSplit(std::string(file), '\n');
  ShardSecrets secrets;
  for (const std::string& line : lines) {
    const std::string_view secret = Trimmed(line);
    if (secret.empty() || secret.starts_with('#')) continue;
    if (secret.size() < kSecretBytesMin) {
      return InvalidArgument(
          "a secret has {} characters, but needs at least {}; create one with `openssl rand -hex "
          "32`",
          secret.size(), kSecretBytesMin);
    }
    secrets.keys_.push_back({.secret = std::string(secret)});
  }
  if (secrets.keys_.empty() || secrets.keys_.size() > kSecretsMax) {
    return InvalidArgument("it has {} secrets; write 1 to {}, one per line", secrets.keys_.size(),
                           kSecretsMax);
  }
  return secrets;
}

StatusOr<net::PeerInfo> ShardSecrets::Check(std::string_view subject,
                                            std::string_view proof) const {
  for (const cluster::ProofKey& key : keys_) {
    StatusOr<net::PeerInfo> client = cluster::CheckProof(key, subject, proof);
    if (client.ok()) return client;
  }
  return absl::PermissionDeniedError(
      "the shard secrets differ; give all nodes the same shards.secret_file");
}

}  // namespace sluice::front::sharding
