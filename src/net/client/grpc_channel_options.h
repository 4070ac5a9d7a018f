// SPDX-License-Identifier: Apache-2.0
#pragma once

// How a channel reaches its server, and its limits.

#include <cstddef>
#include <memory>
#include <string>

#include "env/backoff.h"
#include "net/byte_stream.h"
#include "net/client/call_credentials.h"
#include "net/client/host_connector.h"
#include "net/http2_options.h"
#include "sluice/time.h"

namespace sluice::net {

struct GrpcChannelOptions {
  std::string target;  ///< `host:port`
  /// Its handshake fails without "h2". None: no encryption.
  MakeSecureStream secure = {};
  std::shared_ptr<CallCredentials> credentials = {};  ///< None: calls have no `authorization`.
  HostSettings host = {};
  std::string user_agent = "sluice";

  /// More are opened when all are full, which they are at the server's limit of streams.
  std::size_t connections_max = 8;
  /// Calls that are open at the same time, also those that wait for a connection.
  std::size_t calls_max = 100'000;
  std::size_t message_bytes_max = std::size_t{64} * 1024 * 1024;  ///< Of one response.
  /// Error details list failed acknowledgements by id, possibly thousands.
  Http2Options http2 = {.header_bytes_max = 4 << 20};

  /// From the name lookup to the server's first frame, and again from there to its acknowledgement
  /// of our settings.
  Duration connect_timeout = absl::Seconds(20);
  env::BackoffPolicy backoff = {};
  /// A server that sends nothing for this time is asked for a sign of life while there are calls,
  /// and the connection is closed if there is none in time. It is asked twice at most until another
  /// message is sent.
  Duration silence_max = absl::Seconds(60);
  Duration answer_within = absl::Seconds(20);
};

}  // namespace sluice::net
