// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface between HttpClient and its users, which send task attempts and pushes. An exchange
// is an object that describes one HTTP request and receives its result.
//
// Threading: Describe and Finished run on one of the client's threads and must not block.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/kept_response.h"
#include "core/tasks/attempts/result.h"
#include "core/tasks/model.h"
#include "dispatch/header_lines.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::dispatch {

[[nodiscard]] inline bool HasBody(core::HttpMethod method) {
  return method == core::HttpMethod::kPost || method == core::HttpMethod::kPut ||
         method == core::HttpMethod::kPatch;
}

/// The request to send, which HttpExchange::Describe fills in. `headers` is empty when Describe is
/// called.
struct HttpRequestParts {
  core::HttpMethod method = core::HttpMethod::kPost;
  /// The URL, in the encoded form that UrlForRequest (url.h) returns.
  std::string url;
  /// The headers, without Host, Content-Length and the other framing headers, which the client
  /// adds.
  HeaderLines& headers;
  /// The body, which is sent only with POST, PUT and PATCH. It must live as long as the exchange.
  std::string_view body;
  /// The timeout for the whole request, including the DNS lookup. It runs in real time, even if the
  /// server uses a simulated clock.
  Duration deadline;
  /// If false, a redirect response is the result, even if the client is set to follow redirects.
  bool may_redirect = true;
  bool is_signed = false;
  /// Whether a failure might not be retried. If so, the request avoids connections that have been
  /// idle for long, because they may be broken.
  bool is_last_attempt = false;
  bool has_token = false;
  /// Whether the URL comes from the settings of a resource. A response that quotes the URL must
  /// then not reveal its credentials.
  bool is_url_a_setting = false;
  /// Whether a 2xx response is returned whole, so that API clients will see it. The request then
  /// goes only to a destination whose responses they may see.
  bool wants_result = false;
  // If Describe fails through the server's own fault, it sets one of the next two fields.
  // `lacks_token` means that the token could not be issued. `secret_missing_for` says how long a
  // signing secret has been missing.
  bool lacks_token = false;
  std::optional<Duration> secret_missing_for = std::nullopt;
};

struct HttpResult {
  enum class Kind : std::uint8_t {
    kResponse,          // a final status arrived
    kTimedOut,          // the request was sent, but no final status arrived in time
    kConnectionFailed,  // the connection failed or broke, or the request cannot be sent
  };
  Kind kind = Kind::kConnectionFailed;
  /// The status of the response. It is set only for kResponse.
  std::int32_t http_status = 0;
  /// The delay in the Retry-After header of a response with a status of 300 or more, or else zero.
  Duration retry_after = absl::ZeroDuration();
  /// A description of the failure in printable ASCII, at most kMessageBytesMax bytes long. It is
  /// empty for kResponse, unless `is_result_lost` is set.
  std::string message;
  Duration latency;
  /// The part of the response that is kept for operators. It is null if the status is below 300,
  /// unless the request wants a result.
  core::SharedResponse response = nullptr;
  /// Whether nothing was sent because the host has no DNS address or accepts no connection.
  bool is_unreachable = false;
  /// Whether nothing was sent through this server's own fault, such as a lack of file descriptors.
  /// This is called a local failure (local_failures.h).
  bool is_local = false;
  /// If this delay is not zero, the attempt does not count towards the retry limits, and is
  /// repeated after the delay. It is set only for a local failure.
  Duration repeat_after = absl::ZeroDuration();
  /// The URL of the request, or empty if Describe has not given one. After a redirect, it has only
  /// the scheme, host and port of the last request. The path and query are left out because they
  /// come from a response, and reading responses needs a permission.
  std::string url = {};
  /// If the request wants a result and the status is 2xx, exactly one of these two is set.
  std::shared_ptr<const core::WholeResponse> result = nullptr;
  bool is_result_lost = false;
};

inline constexpr std::size_t kMessageBytesMax = 512;

class HttpExchange {
 public:
  virtual ~HttpExchange() = default;

  /// Returns a URL from which the client chooses the sending thread, so that exchanges with the
  /// same host can share connections. The hint need not be the final URL, but it must not change.
  [[nodiscard]] virtual std::string_view url_hint() const { return {}; }

  /// Returns the name of the queue, job or subscription, which decides the request's header lines
  /// (secret_headers.h).
  [[nodiscard]] virtual std::string resource() const { return {}; }

  /// Returns whether the exchange has been cancelled. The client asks before it sends the request,
  /// and after HttpClient::EndCancelled. A cancelled exchange is finished with kConnectionFailed.
  [[nodiscard]] virtual bool IsCancelled() const { return false; }

  /// Fills in the request. After an error nothing is sent, and Finished gets kConnectionFailed with
  /// the error's message.
  virtual Status Describe(HttpRequestParts* parts) = 0;

  /// Receives the result, and may submit further exchanges. The client calls this method once. If
  /// the client stops first, it destroys the exchange without this call.
  virtual void Finished(HttpResult result) = 0;
};

}  // namespace sluice::dispatch
