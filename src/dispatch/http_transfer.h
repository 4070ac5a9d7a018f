// SPDX-License-Identifier: Apache-2.0
#pragma once

// The state of one request. Its input is an exchange, an object that describes one request and
// receives the result (http_exchange.h). The transfer turns the exchange into bytes for a link
// (http_link.h), and the response into a result. Transfers are reused with their buffers.
//
// A "hop" is one request on the wire: the original request, or one that follows a redirect.
//
// A request contains only what the exchange specifies, the credentials in its URL, the header lines
// for its origin, and the framing headers such as Host and Content-Length.
//
// Threading: a transfer is used by one thread.
// Failure: every failure of a request is reported in its HttpResult.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "dispatch/connection_pool.h"
#include "dispatch/header_lines.h"
#include "dispatch/http_connector.h"
#include "dispatch/http_exchange.h"
#include "dispatch/http_options.h"
#include "dispatch/local_failures.h"
#include "dispatch/name_resolver.h"
#include "dispatch/route_cache.h"
#include "dispatch/secret_headers.h"
#include "net/client/http_response_reader.h"
#include "net/event_loop.h"
#include "net/output.h"
#include "sluice/env/monotonic_clock.h"

namespace sluice::dispatch {

class HttpTransfer final : private HttpLink::User, private net::Timer {
 public:
  enum class State : std::uint8_t {
    kRunning,  // `on_change` will get the next state
    kWaiting,  // no connection yet; call Resume when a DNS lookup has ended, and at `resume_at()`
    kEnded,    // call TakeResult to get the result
  };

  /// What the transfers of one thread share. All of it must outlive them.
  struct Shared {
    const HttpTransferOptions& options;
    net::EventLoop& loop;
    RouteCache& routes;
    TlsHandshakes& tls;
    NameResolver& resolver;
    ConnectionPool& pool;
    std::function<void(HttpTransfer*, State)> on_change;
  };

  explicit HttpTransfer(const Shared& shared);
  /// Ends an open request without a result.
  ~HttpTransfer() override;
  HttpTransfer(const HttpTransfer&) = delete;
  HttpTransfer& operator=(const HttpTransfer&) = delete;

  /// Starts the request of an exchange.
  State Begin(std::unique_ptr<HttpExchange> exchange);
  /// Ends an exchange without sending it, because `in_flight_max` requests are open already.
  State Refuse(std::unique_ptr<HttpExchange> exchange, std::size_t in_flight_max);
  State Resume();
  /// Ends the request and closes its connection if the exchange has been cancelled. Returns whether
  /// it did; if so, TakeResult returns the result.
  bool EndIfCancelled();
  [[nodiscard]] env::MonotonicTime resume_at() const;

  struct Ended {
    std::unique_ptr<HttpExchange> exchange;
    HttpResult result;
  };
  /// Returns the exchange with its result; the transfer can be used again.
  Ended TakeResult();

 private:
  void OnSending() override;
  void OnDone() override;
  void OnTimer() override;

  void WriteRequest();
  /// Handles the end of a hop on its connection.
  State Continue(bool is_timeout);
  /// Handles a connection that has failed before the request was sent.
  State ContinueUnsent(bool is_timeout, env::MonotonicTime now);
  State StartHop(env::MonotonicTime now);
  /// A hop gets the header lines of the first hop's origin, unless it or an earlier hop has left
  /// that origin.
  void SetSecretHeaders();
  void RestartConnectTimeout(env::MonotonicTime now);
  State Connect(env::MonotonicTime now);
  /// Gives up the connection if the request's result would expose a private address.
  bool EndIfResultIsPrivate(env::MonotonicTime now);
  void Send(env::MonotonicTime now);
  /// Returns whether the address may be the reason why the request was not sent, so that another
  /// address of the host is worth trying.
  [[nodiscard]] bool IsFaultOfAddress() const;
  /// Returns whether the TCP connection has been established, whatever became of it.
  [[nodiscard]] bool has_connected() const;
  /// Turns the request into the one that the response redirects to. Returns false if there is no
  /// redirect to follow.
  bool ApplyRedirect();
  void ReportUnfollowedRedirect(std::string_view location) const;
  void SetResult(bool is_timeout);
  void TakeWholeResponse(bool is_timeout);
  void SetNotSent(bool is_timeout);
  /// Explains why a request that was sent has no response.
  [[nodiscard]] std::string_view WhyNoResponse() const;
  [[nodiscard]] core::SharedResponse KeepResponse() const;
  /// Returns whether API clients may see the responses of the present connection.
  [[nodiscard]] bool IsDestinationExposed() const;
  void SetTimedOut();
  [[nodiscard]] bool is_first_hop() const;
  void SetHopFailure(std::string_view why);
  /// Sets the result's message to the origin of the current hop, the proxy if there is one, and
  /// `why`.
  void SetRouteFailure(std::string_view why);
  /// Records that the host has no DNS address or accepts no connection. If that host is our proxy,
  /// the failure is also marked as local, which means that it is this server's fault and not the
  /// receiver's (local_failures.h).
  void MarkUnreachable();
  void MarkLocal(LocalCause cause);
  void MarkLocal(LocalCause cause, Duration age);
  /// Tells LocalFailures that this request is being sent. That proves that certain causes of
  /// failure, such as a lack of file descriptors, are gone.
  void ClearLocalCauses();

  const Shared& shared_;
  const HttpTransferOptions& options_;
  HttpConnector connector_;

  // The request.
  std::unique_ptr<HttpExchange> exchange_;
  HeaderLines headers_;
  HttpRequestParts parts_;
  env::MonotonicTime begun_at_;
  env::MonotonicTime deadline_;
  int redirects_left_ = 0;
  std::string first_url_;                              // only set after a redirect
  std::shared_ptr<const SecretHeaders> secret_table_;  // as it was when the request began
  std::vector<const SecretHeader*> secret_headers_;    // those of the first hop
  bool has_left_origin_ = false;

  // The current hop.
  env::MonotonicTime connect_deadline_;  // never later than `deadline_`
  bool is_sent_ = false;
  std::string head_;
  net::Output output_;
  net::HttpResponseReader response_;

  HttpResult result_;
};

}  // namespace sluice::dispatch
