// SPDX-License-Identifier: Apache-2.0
#pragma once

// An HTTP/1.1 client for small responses, such as access tokens and JSON APIs. Each request uses a
// new connection, or an idle one to the same server. A connection is not reused after a status of
// 500 or more, since a load balancer would pass it to the same machine. Redirects are not followed.
//
// Threading: the loop's thread; the client may also be destroyed after the loop has stopped.
// Ownership: loop, budget and connector outlive the client.
// Failure: one deadline covers the whole exchange, unless the request has `stall_max`. Errors name
// the host and the cause, never the path, headers or body. Nothing is retried, even if a server
// closes an idle connection just as it is reused: only the caller knows whether a retry is safe.

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "net/byte_stream.h"
#include "net/client/http_client_response.h"
#include "net/client/http_response_reader.h"
#include "net/client/http_url.h"
#include "net/event_loop.h"
#include "net/http.h"
#include "net/memory_budget.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::net {

/// Opens the connections of a client, including DNS, proxies and TLS.
class HttpConnector {
 public:
  using Done = absl::AnyInvocable<void(StatusOr<std::unique_ptr<ByteStream>>)>;

  virtual ~HttpConnector() = default;
  /// Connects to the host and port of `url`, with verified TLS for https. `done` is called once, on
  /// the loop's thread, perhaps before this returns or after the client has abandoned the request.
  /// The result is not needed after `deadline`.
  virtual void Connect(const HttpUrl& url, env::MonotonicTime deadline, Done done) = 0;
};

struct HttpClientRequest {
  std::string method = "GET";  ///< Not HEAD or CONNECT.
  std::string url;
  /// In addition to Host, Connection and Content-Length.
  std::vector<HttpHeader> headers;
  std::string body;
  Duration extra_time = absl::ZeroDuration();  ///< Is added to HttpClientOptions::deadline.
  /// If set, the request has no deadline. Instead, it fails if it transfers less than 100 bytes per
  /// second for this long. server/http_fetch.h has the same rule.
  std::optional<Duration> stall_max = std::nullopt;
};

struct HttpClientOptions {
  HttpResponseReader::Limits response = {};
  /// From Send to the last byte of the response, including the connection.
  Duration deadline = absl::Seconds(30);
  Duration connect_deadline = absl::Seconds(15);  ///< The part of it for connecting.
  std::size_t exchanges_max = 64;                 ///< Requests in flight.
  /// The size of the pool of idle connections. The least recently used are closed first.
  std::size_t idle_connections_max = 0;
  Duration idle_max = absl::Seconds(60);  ///< How long a connection stays in the pool.
};

class HttpClient {
 public:
  using Done = absl::AnyInvocable<void(StatusOr<HttpClientResponse>)>;

  HttpClient(EventLoop* loop, MemoryBudget* budget, HttpConnector* connector,
             const HttpClientOptions& options = {});
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;
  /// Open exchanges end with CANCELLED.
  ~HttpClient();

  /// `done` is called once, perhaps before this returns. It may send the next request, but not
  /// destroy the client. Errors: INVALID_ARGUMENT for an invalid URL or header; DEADLINE_EXCEEDED;
  /// RESOURCE_EXHAUSTED for too many open exchanges; otherwise UNAVAILABLE.
  void Send(const HttpClientRequest& request, Done done);
  /// Makes the next request open a new connection.
  void CloseIdleConnections();

 private:
  class Exchange;
  class PooledConnection;

  void Finish(Exchange* exchange, StatusOr<HttpClientResponse> result);
  void ReturnToPool(PooledConnection* link);
  /// Null if there is no idle connection to the server of `url`.
  PooledConnection* TakeIdle(const HttpUrl& url);

  EventLoop* const loop_;
  MemoryBudget* const budget_;
  HttpConnector* const connector_;
  const HttpClientOptions options_;
  // The connector's callback has a weak pointer, since it may run after the exchange has finished.
  absl::flat_hash_map<Exchange*, std::shared_ptr<Exchange>> exchanges_;
  absl::flat_hash_map<PooledConnection*, std::unique_ptr<PooledConnection>> links_;
  std::vector<PooledConnection*> idle_;  // least recently used first
  bool is_closing_ = false;
};

}  // namespace sluice::net
