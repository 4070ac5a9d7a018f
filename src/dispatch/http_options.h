// SPDX-License-Identifier: Apache-2.0
#pragma once

// The settings and limits of HttpClient and its parts.

#include <cstddef>
#include <memory>
#include <string>

#include "base/compatibility.h"
#include "dispatch/local_failures.h"
#include "dispatch/outbound_policy.h"
#include "dispatch/proxy_table.h"
#include "sluice/time.h"

namespace sluice::dispatch {

class ClientCertificate;

struct HttpTransferOptions {
  bool is_tls_verified = true;
  std::string ca_file;                              // PEM; empty: the system's authorities
  ClientCertificate* client_certificate = nullptr;  // null: none; it outlives the client
  /// Clients whose options are copies of each other share this.
  std::shared_ptr<LocalFailures> local_failures = std::make_shared<LocalFailures>();
  /// For new connections; the deadline applies, too.
  Duration connect_timeout = absl::Seconds(30);
  /// Of a response with a status of 300 or more. Zero: such responses are not kept at all.
  std::size_t kept_body_bytes_max = 1024;
  /// False: only those for which OutboundPolicy::ExposesResponses holds are kept.
  bool keeps_private_responses = false;
  /// The rest of a body is discarded; after this many bytes the connection is closed.
  std::size_t response_body_bytes_max = 1u << 20;
  std::size_t response_head_bytes_max = 256u << 10;
  int redirects_max = 0;        // 0: a redirect is a response like any other; at most 3
  Compatibility compatibility;  // how redirects are followed
};

inline constexpr int kRedirectsMax = 3;

struct ConnectionPoolOptions {
  /// The limit on idle connections. It is reduced to a quarter of the process's file descriptors.
  std::size_t idle_connections_max = 2000;
  /// The limit until a destination is known to allow more (idle_limit.h).
  /// Some servers, such as gunicorn, close a connection after two idle seconds, and a request that
  /// is on its way at that moment fails. This value leaves half a second for the round trip.
  Duration idle_time_max = absl::Milliseconds(1500);
  /// An older connection gets no further request, so that a busy queue follows changes in DNS.
  Duration age_max = absl::Seconds(60);
};

/// The limits apply to the client as a whole, however many threads it has.
struct HttpClientOptions {
  HttpTransferOptions transfer;
  ConnectionPoolOptions pool;
  OutboundPolicy policy;
  ProxyTable proxies;
  /// Exchanges that are submitted and not finished. Each may need a file descriptor.
  std::size_t in_flight_max = 10'000;
  /// The number of destinations whose route, addresses and TLS session are cached.
  std::size_t destinations_max = 4096;
  std::size_t threads = 1;
};

}  // namespace sluice::dispatch
