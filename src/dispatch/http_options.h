// SPDX-License-Identifier: Apache-2.0
#pragma once

// The settings and limits of HttpClient and its parts.

#include <cstddef>
#include <memory>
#include <string>

#include "base/compatibility.h"
#include "core/tasks/attempts/result.h"
#include "dispatch/local_failures.h"
#include "dispatch/outbound_policy.h"
#include "dispatch/proxy_table.h"
#include "sluice/time.h"

namespace sluice::net {
class CertificateFiles;
}  // namespace sluice::net

namespace sluice::dispatch {

class SigningSecrets;

struct HttpTransferOptions {
  bool is_tls_verified = true;
  /// The PEM file with the trusted certificates. If it is empty, the system's certificates are
  /// used.
  std::string ca_file;
  /// The certificate to present to targets, or null for none. It must outlive the client.
  net::CertificateFiles* client_certificate = nullptr;
  /// The source of header lines, or null for none. It must outlive the client.
  const SigningSecrets* secrets = nullptr;
  /// The tracker of the failures that are this server's own fault. A copy of these options points
  /// to the same tracker, so several clients can share it.
  std::shared_ptr<LocalFailures> local_failures = std::make_shared<LocalFailures>();
  /// The timeout for opening a new connection. The request's deadline applies, too.
  Duration connect_timeout = absl::Seconds(30);
  /// How many bytes of the body to keep if a response has a status of 300 or more. They show
  /// operators why an attempt failed. If the limit is zero, nothing of the response is kept.
  std::size_t kept_body_bytes_max = 1024;
  /// Whether to keep failure responses even from private addresses, which Sluice's API clients
  /// should not normally see. If false, a response is kept only if its destination is public or
  /// explicitly allowed (OutboundPolicy::ExposesResponses).
  bool keeps_private_responses = false;
  /// The same for results. If false, a request that wants one is not sent to other destinations.
  bool allows_private_results = false;
  /// How many bytes of a response body are read. Whatever is not kept is discarded. If a body is
  /// longer than this limit, the connection is closed.
  std::size_t response_body_bytes_max = core::kResultBytesMax;
  std::size_t response_head_bytes_max = 256u << 10;
  /// The number of redirects to follow, at most kRedirectsMax. With 0, a redirect is a response
  /// like any other.
  int redirects_max = 0;
  /// Whether redirects are followed exactly as Google follows them (redirect.h).
  Compatibility compatibility;
};

inline constexpr int kRedirectsMax = 3;

struct ConnectionPoolOptions {
  /// The limit on idle connections. The client lowers it to a quarter of the process's limit on
  /// file descriptors if that is less.
  std::size_t idle_connections_max = 2000;
  /// How long a connection may be idle and still be reused. The pool allows more once it has
  /// learned that the destination keeps idle connections open for longer (idle_limit.h). Some
  /// servers, such as gunicorn, close a connection after two idle seconds, and a request that is on
  /// its way at that moment fails. The default leaves half a second for the round trip.
  Duration idle_time_max = absl::Milliseconds(1500);
  /// The age after which a connection gets no further request, so that a busy queue follows changes
  /// in DNS.
  Duration age_max = absl::Seconds(60);
};

/// The limits apply to the client as a whole, however many threads it has.
struct HttpClientOptions {
  HttpTransferOptions transfer;
  ConnectionPoolOptions pool;
  OutboundPolicy policy;
  ProxyTable proxies;
  /// The limit on requests that are submitted and not yet finished. Each may need a file
  /// descriptor.
  std::size_t in_flight_max = 10'000;
  /// The number of destinations in the cache, which keeps the proxy, policy decision, addresses and
  /// TLS session of each.
  std::size_t destinations_max = 4096;
  std::size_t threads = 1;
};

}  // namespace sluice::dispatch
