// SPDX-License-Identifier: Apache-2.0
#pragma once

// Limits of HTTP requests.
//
// Each phase of a request has a deadline for the whole phase, so that a client cannot hold a
// connection by sending or reading one byte at a time. There is no deadline for the handler, which
// must always respond.
//
// Threading: plain values.

#include <cstddef>

#include "sluice/time.h"

namespace sluice::net {

struct HttpOptions {
  std::size_t header_bytes_max = std::size_t{16} * 1024;
  std::size_t body_bytes_max = std::size_t{16} * 1024 * 1024;  // 10 MiB in base64 and some more
  /// From the start of the connection to the end of the first header, and from the first line of a
  /// later request to the end of its header.
  Duration header_deadline = absl::Seconds(10);
  /// From the end of the header to the end of the body.
  Duration body_deadline = absl::Seconds(60);
  /// From the response of the handler until all bytes are passed to the kernel.
  Duration response_deadline = absl::Seconds(60);
  /// From the end of a response to the first line of the next request.
  Duration idle_deadline = absl::Seconds(75);
  /// When a drain begins, a connection without a request stays open for one more, which may be in
  /// transit. A load balancer cannot send such a request to another server.
  bool lingers_in_drain = false;
};

}  // namespace sluice::net
