// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides how a node secures its connections to the other nodes of its cluster and to other shards.
//
// Threading: any thread.

#include <utility>

#include "config/server_options.h"
#include "front/cluster/node_security.h"
#include "net/tls_client_context.h"
#include "sluice/status.h"

namespace sluice::server {

/// Returns settings for TLS if this node has a certificate, and for plaintext otherwise.
/// Errors: INVALID_ARGUMENT if cluster.ca cannot be used.
inline StatusOr<front::cluster::NodeSecurity> TlsBetweenNodes(
    const config::ServerOptions& options) {
  if (options.tls_cert.empty()) return front::cluster::NodeSecurity();
  auto tls = net::TlsClientContext::Make(options.cluster.ca);
  if (!tls.ok()) return InvalidArgument("cluster.ca: {}", Message(tls.status()));
  return front::cluster::NodeSecurity{net::TlsClientContext::ConnectWith(*std::move(tls), "h2"),
                                      options.cluster.allow_plaintext};
}

}  // namespace sluice::server
