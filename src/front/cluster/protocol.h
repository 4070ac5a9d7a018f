// SPDX-License-Identifier: Apache-2.0
#pragma once

// The names in calls between nodes (proto/cluster/node.proto). Constant data; any thread.

#include <string_view>

#include "cluster/node.pb.h"
#include "net/http.h"

namespace sluice::front::cluster {

namespace wire = sluice::cluster::v1;

inline constexpr std::string_view kReportPath = "/sluice.cluster.v1.Node/Report";
inline constexpr std::string_view kForwardPath = "/sluice.cluster.v1.Node/Forward";
inline constexpr std::string_view kCopyPath = "/sluice.cluster.v1.Node/Copy";
inline constexpr std::string_view kDescribePath = "/sluice.cluster.v1.Shard/Describe";
inline constexpr std::string_view kShardForwardPath = "/sluice.cluster.v1.Shard/Forward";

/// In each call from another node of the cluster, and from another shard (proof.h).
inline constexpr std::string_view kProofHeader = "sluice-forwarded";
inline constexpr std::string_view kShardProofHeader = "sluice-shard";
/// In the responses to health checks of gRPC, whose messages have no field for it.
inline constexpr std::string_view kOwnerHeader = "sluice-owner";

}  // namespace sluice::front::cluster
