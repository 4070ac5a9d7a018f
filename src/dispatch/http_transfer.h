// SPDX-License-Identifier: Apache-2.0
#pragma once

// A libcurl easy handle with the state of one request. Turns an exchange into a libcurl request and
// libcurl's response into a result; CurlReactor runs the transfer. Handles are reused, since a new
// one costs about a tenth of a request.
//
// libcurl adds no headers, proxies, cookies or credentials of its own, and uses no other protocols:
// a request has what the exchange specifies, and the framing.
//
// The outbound policy sees each address just before its socket is opened, so a name cannot change
// its address between check and use. A proxy resolves names itself. There, a lookup precedes the
// request: a transfer that checks every address of the name and connects to none.
//
// Threading: one thread. Failure: all failures of a request are its result.

#include <curl/curl.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/compatibility.h"
#include "dispatch/curl_reactor.h"
#include "dispatch/header_lines.h"
#include "dispatch/http_exchange.h"
#include "dispatch/route_cache.h"
#include "sluice/time.h"

namespace sluice::dispatch {

struct HttpTransferOptions {
  bool is_tls_verified = true;
  std::string ca_file;                  // PEM; empty: the system's authorities
  std::string client_certificate_file;  // PEM; empty: none
  std::string client_key_file;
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

class HttpTransfer {
 public:
  HttpTransfer(const HttpTransferOptions& options, CurlReactor* reactor, RouteCache* routes);
  ~HttpTransfer();
  HttpTransfer(const HttpTransfer&) = delete;
  HttpTransfer& operator=(const HttpTransfer&) = delete;

  /// The transfer behind an easy handle the reactor reports.
  static HttpTransfer* Of(CURL* easy);

  /// Starts the request of an exchange. False: it cannot be sent, and Take() has the reason.
  bool Begin(std::unique_ptr<HttpExchange> exchange);

  /// Call it when the reactor has reported `code`. True: the transfer continues after a lookup
  /// or a redirect. False: Take() has the result.
  bool Continue(CURLcode code);

  struct Ended {
    std::unique_ptr<HttpExchange> exchange;
    HttpResult result;
  };
  /// Returns the exchange with its result; the transfer can be used again.
  Ended Take();

  /// Ends the request without a result and destroys the exchange.
  void Abandon();

 private:
  static curl_socket_t OnOpen(void* self, curlsocktype purpose, curl_sockaddr* address);
  static int OnRequest(void* self, char* target_ip, char* own_ip, int target_port, int own_port);
  static std::size_t OnHead(char* data, std::size_t size, std::size_t count, void* self);
  static std::size_t OnBody(char* data, std::size_t size, std::size_t count, void* self);

  void SetConstantOptions(const HttpTransferOptions& options);
  void SetProxy(const HttpProxy* proxy);
  void SetMethodAndBody();
  void SetHeaders();
  // These three return false if the route has failed; `result_` then has the reason.
  bool StartHop();
  bool FinishLookup();
  bool Send();
  void StartLookup();
  bool MayConnect(const sockaddr* address);
  bool FollowsRedirect();
  void ReportUnfollowedRedirect(std::string_view location) const;
  void SetResult(CURLcode code);
  [[nodiscard]] core::SharedResponse KeepResponse(bool is_body_complete) const;
  [[nodiscard]] bool MayKeepResponse() const;
  [[nodiscard]] bool IsConnectTimeout() const;
  [[nodiscard]] bool IsDeniedByAdminApi(std::int32_t status) const;
  void SetHopFailure(std::string_view why);

  const HttpTransferOptions options_;
  CurlReactor* const reactor_;
  RouteCache* const routes_;
  CURL* const easy_;
  std::size_t cell_ = 0;
  const HttpProxy* proxy_ = nullptr;  // that `easy_` is set to

  // The request.
  std::unique_ptr<HttpExchange> exchange_;
  HeaderLines headers_;
  HttpRequestParts parts_;
  std::vector<curl_slist> header_list_;
  Duration time_left_;
  Duration time_used_;  // by earlier hops and lookups
  int redirects_left_ = 0;

  // The current hop.
  std::shared_ptr<Route> route_;
  std::optional<std::string> address_denial_;  // for the first address that the policy denied
  bool has_allowed_address_ = false;
  bool has_private_address_ = false;  // whose responses are not exposed
  bool is_looking_up_ = false;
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
