// SPDX-License-Identifier: Apache-2.0
#pragma once

// The secrets with which the nodes of all shards authenticate each other, by the proofs of
// cluster/proof.h. The first one signs and all are accepted, so that one can be replaced by a
// rolling restart.
//
// Threading: immutable.

#include <cstddef>
#include <string_view>
#include <vector>

#include "front/cluster/proof.h"
#include "sluice/status.h"

namespace sluice::front::sharding {

inline constexpr std::size_t kSecretBytesMin = 16;
inline constexpr std::size_t kSecretsMax = 4;
inline constexpr std::size_t kSecretFileBytesMax = 8192;

class ShardSecrets {
 public:
  /// One secret per line. Errors: INVALID_ARGUMENT, which quote no secret.
  static StatusOr<ShardSecrets> Parse(std::string_view file);

  /// Requires: a result of Parse.
  [[nodiscard]] const cluster::ProofKey& signing_key() const { return keys_.front(); }
  /// As cluster::CheckProof. Errors: PERMISSION_DENIED.
  StatusOr<net::PeerInfo> Check(std::string_view subject, std::string_view proof) const;

 private:
  std::vector<cluster::ProofKey> keys_;
};

}  // namespace sluice::front::sharding
