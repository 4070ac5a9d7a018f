// SPDX-License-Identifier: Apache-2.0
#pragma once

// What all owners of a cluster have in common, so that tokens stay valid after a takeover: the
// signing keys and the name of the issuer.
//
// Threading: any thread, on a node that has taken over; blocks.
// Failure: as ClusterNode::WriteShared.

#include <memory>
#include <string>

#include "config/server_options.h"
#include "dispatch/tokens/token_issuer.h"
#include "engine/cluster/cluster_node.h"
#include "env/file_system.h"
#include "sluice/status.h"

namespace sluice::server {

/// Writes the cluster's keys to the file at `path`. A cluster without keys takes those of the file,
/// which exists if its data were adopted.
Status SyncSigningKeys(engine::ClusterNode& node, env::FileSystem& files, const std::string& path);

/// For dispatch::KeyRing::Options::share.
Status ShareSigningKeys(engine::ClusterNode& node, std::string keys);

/// `tokens.issuer` if it is set, otherwise the URL of the first owner that did not set it.
/// Errors: also INVALID_ARGUMENT if access control trusts that issuer.
StatusOr<std::string> SharedIssuerUrl(engine::ClusterNode& node,
                                      const config::ServerOptions& options);

inline constexpr char kSharedKeysName[] = "signing-keys";

/// Copies the keys from the store of a node that leaves its cluster to the file.
Status DetachSigningKeys(const store::Store& store, env::FileSystem& files,
                         const std::string& path);

/// An issuer that shows the public keys of the cluster, as far as a standby knows them.
/// Errors: UNAVAILABLE.
StatusOr<std::unique_ptr<dispatch::TokenIssuer>> ViewSharedIssuer(
    engine::ClusterNode& node, const config::ServerOptions& options, env::FileSystem* files,
    env::Clock* clock);

}  // namespace sluice::server
