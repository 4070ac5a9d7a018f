// SPDX-License-Identifier: Apache-2.0
#pragma once

// Shares the signing keys and the name of the token issuer among the successive owners of a
// cluster, so that tokens stay valid after a takeover.
//
// Threading: any thread. The functions block. SyncSigningKeys, ShareSigningKeys and SharedIssuerUrl
// may only be called on a node that has taken over as owner.
// Failure: SyncSigningKeys, ShareSigningKeys and SharedIssuerUrl can fail in the same ways as
// ClusterNode::WriteShared.

#include <memory>
#include <string>

#include "config/server_options.h"
#include "dispatch/tokens/token_issuer.h"
#include "engine/cluster/cluster_node.h"
#include "env/file_system.h"
#include "sluice/status.h"

namespace sluice::server {

/// Writes the cluster's keys to the file at `path`. If the cluster has no keys yet, the cluster
/// adopts the keys from that file instead. The file exists if the cluster began with the data of a
/// server that ran without a cluster.
Status SyncSigningKeys(engine::ClusterNode& node, env::FileSystem& files, const std::string& path);

/// Stores `keys` for later owners. It implements dispatch::KeyRing::Options::share.
Status ShareSigningKeys(engine::ClusterNode& node, std::string keys);

/// Returns the URL that names the cluster as the issuer in its tokens. That is the setting
/// `tokens.issuer` if it is set. Otherwise it is the URL of the first owner that ran without this
/// setting.
/// Errors: besides the errors of ClusterNode::WriteShared, INVALID_ARGUMENT if access control
/// trusts that owner's URL as an issuer.
StatusOr<std::string> SharedIssuerUrl(engine::ClusterNode& node,
                                      const config::ServerOptions& options);

inline constexpr char kSharedKeysName[] = "signing-keys";

/// Copies the signing keys from `store` to the file at `path`, for a node that leaves its cluster.
Status DetachSigningKeys(const store::Store& store, env::FileSystem& files,
                         const std::string& path);

/// Returns an issuer with which a standby can show the cluster's public keys, as far as it knows
/// them.
/// Errors: UNAVAILABLE if this node does not know the keys or the issuer's name.
StatusOr<std::unique_ptr<dispatch::TokenIssuer>> ViewSharedIssuer(
    engine::ClusterNode& node, const config::ServerOptions& options, env::FileSystem* files,
    env::Clock* clock);

}  // namespace sluice::server
