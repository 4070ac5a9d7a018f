// SPDX-License-Identifier: Apache-2.0
#pragma once

// The limits of a server, and the connections that are passed to it.

#include <cstddef>
#include <memory>

#include "net/byte_stream.h"
#include "net/connection.h"
#include "net/http.h"
#include "net/http2_session.h"
#include "net/http_options.h"
#include "net/memory_budget.h"

namespace sluice::net {

struct ServerOptions {
  int threads = 1;
  std::size_t memory_bytes_max = std::size_t{512} * 1024 * 1024;
  /// Of one gRPC message, without its prefix.
  std::size_t message_bytes_max = std::size_t{64} * 1024 * 1024;
  Http2Options http2 = {};
  HttpOptions http = {};
  KeepAlive keep_alive = {};
  MemoryBudget::OnClosed on_closed_for_memory = nullptr;
};

struct IncomingConnection {
  std::unique_ptr<ByteStream> stream;
  /// The protocol of a connection without a handshake; TLS negotiates its own.
  bool is_http2 = true;
  PeerInfo peer = {};
  /// Destroyed after the connection was closed, on the worker's thread.
  std::shared_ptr<void> slot = {};
};

}  // namespace sluice::net
