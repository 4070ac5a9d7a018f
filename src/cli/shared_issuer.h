// SPDX-License-Identifier: Apache-2.0
#pragma once

// What all owners of a cluster have in common, so that handlers verify their tokens alike: the
// signing keys and the name of the issuer.
//
// Threading: any thread, on a node that has taken over; blocks.
// Failure: as ClusterNode::WriteShared.

#include <string>

#include "admin/server_options.h"
#include "engine/cluster_node.h"
#include "env/file_system.h"
#include "sluice/status.h"

namespace sluice::cli {

/// Writes the keys of the cluster to the file at `path`. A cluster that has none takes those of the
/// file, which adopted data bring along.
Status SyncSigningKeys(engine::ClusterNode& node, env::FileSystem& files, const std::string& path);

/// For dispatch::KeyRing::Options::share.
Status ShareSigningKeys(engine::ClusterNode& node, std::string keys);

/// `tokens.issuer` if it is set, otherwise the URL of the first owner without it.
/// Errors: also INVALID_ARGUMENT if access control trusts that issuer.
StatusOr<std::string> SharedIssuerUrl(engine::ClusterNode& node,
                                      const admin::ServerOptions& options);

}  // namespace sluice::cli
