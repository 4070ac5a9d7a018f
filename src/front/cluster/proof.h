// SPDX-License-Identifier: Apache-2.0
#pragma once

// How a node shows the owner that it belongs to the cluster, and for which client it calls: a
// voucher with its HMAC-SHA256 under the secret of the journal, in base64.
//
// A proof holds for one method and one epoch. Within these it can be used again, so it needs the
// same protection on the network as a bearer token.
//
// The client's address is only a label for logs and explanations, and must not grant anything. The
// certificate name is an identity only on a node that accepts client certificates itself.
//
// Pure functions; any thread.

#include <cstdint>
#include <string>
#include <string_view>

#include "front/cluster/protocol.h"
#include "sluice/status.h"

namespace sluice::front::cluster {

struct ProofKey {
  std::string secret;
  std::uint64_t epoch = 0;
};

[[nodiscard]] std::string MakeProof(const ProofKey& key, std::string_view path,
                                    const net::PeerInfo& client);

/// The address and certificate name of the client. Errors: PERMISSION_DENIED; UNAVAILABLE for the
/// proof of another epoch, and while the secret is not known.
StatusOr<net::PeerInfo> CheckProof(const ProofKey& key, std::string_view path,
                                   std::string_view proof);

/// The error for a call that pretends to come from a node.
[[nodiscard]] Status Unproven();

}  // namespace sluice::front::cluster
