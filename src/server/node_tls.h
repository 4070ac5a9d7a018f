// SPDX-License-Identifier: Apache-2.0
#pragma once

// How a node connects to the other nodes of its cluster and to other shards. Any thread.

#include <utility>

#include "config/server_options.h"
#include "front/cluster/node_security.h"
#include "net/tls_client_context.h"
#include "sluice/status.h"

namespace sluice::server {

/// TLS if this node has a certificate. Errors: INVALID_ARGUMENT.
inline StatusOr<front::cluster::NodeSecurity> TlsBetweenNodes(
    const config::ServerOptions& options) {
  if (options.tls_cert.empty()) return front::cluster::NodeSecurity();
  auto tls = net::TlsClientContext::Make(options.cluster.ca);
  if (!tls.ok()) return InvalidArgument("cluster.ca: {}", Message(tls.status()));
  return front::cluster::NodeSecurity{net::TlsClientContext::ConnectWith(*std::move(tls), "h2"),
                                      options.cluster.allow_plaintext};
}

}  // namespace sluice::server
