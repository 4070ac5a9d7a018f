// SPDX-License-Identifier: Apache-2.0
#pragma once

// A libcurl easy handle with the state of one request. Turns an exchange into a libcurl request and
// libcurl's response into a result; CurlReactor runs the transfer. Handles are reused, since a new
// one costs about a tenth of a request.
//
// libcurl adds no headers, proxies, cookies or credentials of its own, and uses no other protocols:
// a request has what the exchange specifies, and the framing.
//
// Threading: one thread. Failure: all failures of a request are its result.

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
    kRunning,  // call Continue when the reactor reports the handle
    kWaiting,  // for a connection: call Resume when a lookup has ended, and at `resume_at()`
    kEnded,    // Take has the result
  };

  /// All arguments must outlive the transfer.
  HttpTransfer(const HttpTransferOptions& options, CurlReactor* reactor, RouteCache* routes,
               NameResolver* resolver, ConnectionPool* pool);
  /// Ends an open request without a result.
  ~HttpTransfer();
  HttpTransfer(const HttpTransfer&) = delete;
  HttpTransfer& operator=(const HttpTransfer&) = delete;

  /// The transfer behind an easy handle the reactor reports.
  static HttpTransfer* Of(CURL* easy);

  /// Starts the request of an exchange.
  State Begin(std::unique_ptr<HttpExchange> exchange);
  /// Ends an exchange without sending it, because `in_flight_max` requests are open already.
  State Refuse(std::unique_ptr<HttpExchange> exchange, std::size_t in_flight_max);
  State Continue(CURLcode code);
  State Resume();
  /// If its exchange is cancelled, closes the connection and returns true. Take then has the
  /// result.
  bool EndIfCancelled();
  [[nodiscard]] env::MonotonicTime resume_at() const;

  struct Ended {
    std::unique_ptr<HttpExchange> exchange;
    HttpResult result;
  };
  /// Returns the exchange with its result; the transfer can be used again.
  Ended Take();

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
  /// Whether a request that was not sent might have been sent at another address.
  [[nodiscard]] bool IsFaultOfAddress() const;
  /// Turns the request into the one that the response redirects to. False if it is not followed.
  bool ApplyRedirect();
  void ReportUnfollowedRedirect(std::string_view location) const;
  void SetResult(CURLcode code, bool was_reused);
  /// For a request that libcurl has ended before it was sent.
  void SetNotSent(CURLcode code);
  /// libcurl's reason for `code`, or a clearer one.
  [[nodiscard]] std::string_view CurlError(CURLcode code, bool was_reused) const;
  [[nodiscard]] core::SharedResponse KeepResponse(bool is_body_complete) const;
  [[nodiscard]] bool MayKeepResponse() const;
  [[nodiscard]] bool IsDeniedByAdminApi(std::int32_t status) const;
  void SetTimedOut();
  [[nodiscard]] bool is_first_hop() const;
  void SetHopFailure(std::string_view why);
  /// As SetHopFailure, but names the proxy if there is one.
  void SetRouteFailure(std::string_view why);
  /// The host to connect to is unknown or accepts no connection. A proxy is our own responsibility.
  void MarkUnreachable();
  void MarkLocal(LocalCause cause);
  void MarkLocal(LocalCause cause, Duration age);
  /// The request is being sent, so it has got past all local causes that apply to it.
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
  env::MonotonicTime connect_deadline_;  // not later than `deadline_`
  bool is_sent_ = false;

  // The response.
  std::size_t head_bytes_ = 0;
  std::size_t body_bytes_ = 0;
  bool is_head_complete_ = false;  // of the final response, not of an interim one (1xx)
  bool is_head_too_long_ = false;
  bool is_failure_ = false;  // by its status
  std::string body_start_;   // of a failure
  HttpResult result_;
  char error_[CURL_ERROR_SIZE] = {};
};

}  // namespace sluice::dispatch
