// SPDX-License-Identifier: Apache-2.0
#pragma once

// How a node connects to the other nodes of its cluster and to other shards. Any thread.

#include <utility>

#include "config/server_options.h"
#include "net/client/grpc_channel_options.h"
#include "net/tls_client_context.h"
#include "sluice/status.h"

namespace sluice::server {

/// TLS if this node has a certificate, otherwise empty. Errors: INVALID_ARGUMENT.
inline StatusOr<net::MakeSecureStream> TlsBetweenNodes(const config::ServerOptions& options) {
  if (options.tls_cert.empty()) return net::MakeSecureStream();
  auto tls = net::TlsClientContext::Make(options.cluster.ca);
  if (!tls.ok()) return InvalidArgument("cluster.ca: {}", Message(tls.status()));
  return net::TlsClientContext::ConnectWith(*std::move(tls), "h2");
}

}  // namespace sluice::server
