// SPDX-License-Identifier: Apache-2.0
#pragma once

// The connection settings and limits of a channel.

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
  /// Its handshake must require "h2". Empty: plain text.
  MakeSecureStream secure = {};
  /// If the server closes the connection instead of responding to TLS, the next one is plain text.
  bool may_fall_back_to_plain_text = false;
  std::shared_ptr<CallCredentials> credentials = {};  ///< Null: no `authorization` header.
  HostSettings host = {};
  std::string user_agent = "sluice";

  /// Another connection is opened when all have reached the server's stream limit.
  std::size_t connections_max = 8;
  /// Concurrent calls, including those that wait for a connection.
  std::size_t calls_max = 100'000;
  std::size_t message_bytes_max = std::size_t{64} * 1024 * 1024;  ///< Of one response.
  /// Error details list failed acknowledgements by id, possibly thousands.
  Http2Options http2 = {.header_bytes_max = 4 << 20};

  /// From the name lookup to the server's first frame, and again from there to its acknowledgement
  /// of our settings.
  Duration connect_timeout = absl::Seconds(20);
  env::BackoffPolicy backoff = {};
  /// While there are calls, an inactive server is pinged after this time, and disconnected after a
  /// further `ping_timeout`. At most two pings are sent between messages.
  Duration ping_after = absl::Seconds(60);
  Duration ping_timeout = absl::Seconds(20);
};

}  // namespace sluice::net
