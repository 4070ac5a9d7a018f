// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface between HttpClient and its users, which send task attempts and pushes: one HTTP
// request and its result.
//
// Threading: Describe and Finished run on one of the client's threads and must not block.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/kept_response.h"
#include "core/tasks/model.h"
#include "dispatch/header_lines.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::dispatch {

[[nodiscard]] inline bool HasBody(core::HttpMethod method) {
  return method == core::HttpMethod::kPost || method == core::HttpMethod::kPut ||
         method == core::HttpMethod::kPatch;
}

/// What to send. `headers` is empty when Describe is called.
struct HttpRequestParts {
  core::HttpMethod method = core::HttpMethod::kPost;
  std::string url;        // encoded (url.h)
  HeaderLines& headers;   // without Host, Content-Length and other framing
  std::string_view body;  // sent with POST, PUT and PATCH only; must live as long as the exchange
  Duration deadline;      // for the whole request, DNS lookup included; real time
  bool may_redirect = true;  // false: a redirect is the result, even if the client follows others
  bool is_signed = false;
  bool is_last_attempt = false;  // no retry would follow a failure
  bool has_token = false;
  // If Describe fails through the server's own fault, one of these says so.
  bool lacks_token = false;
  std::optional<Duration> secret_missing_for = std::nullopt;
};

struct HttpResult {
  enum class Kind : std::uint8_t {
    kResponse,          // a status and all headers arrived
    kTimedOut,          // the request was sent, but they did not arrive by the deadline
    kConnectionFailed,  // no connection, a broken one, or a request that cannot be sent
  };
  Kind kind = Kind::kConnectionFailed;
  std::int32_t http_status = 0;                 // for kResponse
  Duration retry_after = absl::ZeroDuration();  // from a failure's header; zero: none
  /// Describes the failure in printable ASCII of at most kMessageBytesMax. Empty for kResponse.
  std::string message;
  Duration latency;
  core::SharedResponse response = nullptr;  // only with a status of 300 or more
  bool is_unreachable = false;  // the host is unknown or accepts no connection; nothing was sent
  /// As in core::AttemptOutcome.
  bool is_local = false;
  Duration repeat_after = absl::ZeroDuration();
};

inline constexpr std::size_t kMessageBytesMax = 512;

class HttpExchange {
 public:
  virtual ~HttpExchange() = default;

  /// Selects the thread: exchanges whose hints have the same host can share connections. The hint
  /// need not be the final URL, but it must not change.
  [[nodiscard]] virtual std::string_view url_hint() const { return {}; }

  /// Asked before the request is sent, and after HttpClient::EndCancelled. A cancelled exchange is
  /// finished with kConnectionFailed.
  [[nodiscard]] virtual bool IsCancelled() const { return false; }

  /// Fills in the request. After an error nothing is sent, and Finished gets kConnectionFailed with
  /// the error's message.
  virtual Status Describe(HttpRequestParts* parts) = 0;

  /// Called once, unless the client stops first: then the exchange is destroyed without this call.
  /// May submit further exchanges.
  virtual void Finished(HttpResult result) = 0;
};

}  // namespace sluice::dispatch
