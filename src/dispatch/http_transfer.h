// SPDX-License-Identifier: Apache-2.0
#pragma once

// A libcurl easy handle together with the state of one request. Its input is an exchange, an object
// that describes one request and receives the result (http_exchange.h). The transfer turns the
// exchange into a libcurl request, and libcurl's response into a result. An event loop, the
// CurlReactor, runs the transfer. Transfers are reused, because creating a handle costs about a
// tenth as much as a request.
//
// A "hop" is one request on the wire: the original request, or one that follows a redirect.
//
// libcurl is set to add no headers, proxies, cookies or credentials of its own, and to use only
// HTTP and HTTPS. A request contains only what the exchange specifies, and the framing headers such
// as Host and Content-Length.
//
// Threading: a transfer is used by one thread.
// Failure: every failure of a request is reported in its HttpResult.

#include <curl/curl.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "dispatch/connection_pool.h"
#include "dispatch/curl_reactor.h"
#include "dispatch/header_lines.h"
#include "dispatch/http_connector.h"
#include "dispatch/http_exchange.h"
#include "dispatch/http_options.h"
#include "dispatch/local_failures.h"
#include "dispatch/name_resolver.h"
#include "dispatch/route_cache.h"
#include "sluice/env/monotonic_clock.h"

namespace sluice::dispatch {

class HttpTransfer {
 public:
  enum class State : std::uint8_t {
    kRunning,  // call Continue when the reactor reports the transfer as completed
    kWaiting,  // no connection yet; call Resume when a DNS lookup has ended, and at `resume_at()`
    kEnded,    // call TakeResult to get the result
  };

  /// All arguments must outlive the transfer.
  HttpTransfer(const HttpTransferOptions& options, CurlReactor* reactor, RouteCache* routes,
               NameResolver* resolver, ConnectionPool* pool);
  /// Ends an open request without a result.
  ~HttpTransfer();
  HttpTransfer(const HttpTransfer&) = delete;
  HttpTransfer& operator=(const HttpTransfer&) = delete;

  /// Returns the transfer that owns `easy`, a handle that the reactor has reported as completed.
  static HttpTransfer* Of(CURL* easy);

  /// Starts the request of an exchange.
  State Begin(std::unique_ptr<HttpExchange> exchange);
  /// Ends an exchange without sending it, because `in_flight_max` requests are open already.
  State Refuse(std::unique_ptr<HttpExchange> exchange, std::size_t in_flight_max);
  State Continue(CURLcode code);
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
  static int OnRequest(void* self, char* target_ip, char* own_ip, int target_port, int own_port);
  static std::size_t OnHead(char* data, std::size_t size, std::size_t count, void* self);
  static std::size_t OnBody(char* data, std::size_t size, std::size_t count, void* self);

  void SetConstantOptions();
  void SetMethodAndBody();
  void SetHeaders();
  State StartHop(env::MonotonicTime now);
  State Connect(env::MonotonicTime now);
  void Send(env::MonotonicTime now);
  /// Returns whether the address may be the reason why the request was not sent, so that another
  /// address of the host is worth trying.
  [[nodiscard]] bool IsFaultOfAddress() const;
  /// Turns the request into the one that the response redirects to. Returns false if there is no
  /// redirect to follow.
  bool ApplyRedirect();
  void ReportUnfollowedRedirect(std::string_view location) const;
  void SetResult(CURLcode code, bool was_reused);
  /// Sets the result of a request that libcurl has ended before it was sent.
  void SetNotSent(CURLcode code);
  /// Returns libcurl's error message for `code`, or a clearer message for some common errors.
  [[nodiscard]] std::string_view CurlError(CURLcode code, bool was_reused) const;
  [[nodiscard]] core::SharedResponse KeepResponse(bool is_body_complete) const;
  [[nodiscard]] bool MayKeepResponse() const;
  [[nodiscard]] bool IsDeniedByAdminApi(std::int32_t status) const;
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

  const HttpTransferOptions& options_;
  CurlReactor* const reactor_;
  RouteCache* const routes_;
  CURL* const easy_;
  HttpConnector connector_;

  // The request.
  std::unique_ptr<HttpExchange> exchange_;
  HeaderLines headers_;
  HttpRequestParts parts_;
  std::vector<curl_slist> header_list_;
  env::MonotonicTime begun_at_;
  env::MonotonicTime deadline_;
  int redirects_left_ = 0;

  // The current hop.
  env::MonotonicTime connect_deadline_;  // never later than `deadline_`
  bool is_sent_ = false;

  // The response.
  std::size_t head_bytes_ = 0;
  std::size_t body_bytes_ = 0;
  /// Whether all headers of the final response have arrived. Interim responses (1xx) do not count.
  bool is_head_complete_ = false;
  bool is_head_too_long_ = false;
  /// Whether the status is 300 or more.
  bool is_failure_ = false;
  /// The first bytes of the body, which are collected only if `is_failure_` is true.
  std::string body_start_;
  HttpResult result_;
  char error_[CURL_ERROR_SIZE] = {};
};

}  // namespace sluice::dispatch
