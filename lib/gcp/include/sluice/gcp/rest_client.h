// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sends authenticated requests to the REST API of a Google service, and reuses connections between
// them. If the service rejects the token with status 401, the client renews the token and retries
// the request once. Nothing else is retried.
//
// Threading: any thread may call Send, which blocks until the response arrives. The client runs all
// its connections on one background thread.
// Failure: Send returns every response of the service as a success, whatever its HTTP status, so
// check Response::status. After UNAVAILABLE or DEADLINE_EXCEEDED there is no response, but the
// request may still have reached the service.

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <semaphore>
#include <string>

#include "sluice/gcp/credentials.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::gcp {

class IdentifiedClient;

struct RestClientOptions {
  /// The scheme, host and optional port of the service, such as https://storage.googleapis.com.
  std::string origin;
  Credentials credentials = {};
  /// The maximum number of concurrent requests, each of which uses one connection. Further requests
  /// wait.
  std::size_t requests_max = 64;
  /// The timeout of each request. The wait for a free connection does not count towards it.
  Duration deadline = absl::Seconds(30);
  std::size_t response_bytes_max = std::size_t{1} << 20;
};

/// Returns the origin and the credentials for Google's Cloud Storage. If `emulator` is not empty,
/// returns the options for the emulator at that address instead.
[[nodiscard]] RestClientOptions StorageClientOptions(const std::string& emulator);

class RestClient {
 public:
  struct Request {
    std::string method;
    /// The path and the query string.
    std::string target;
    /// The Content-Type header. Leave it empty if the request has no body.
    std::string content_type;
    std::string body;
    /// An optional way to cancel the request. Send polls this function while it waits for a token
    /// or a response, and returns CANCELLED once it returns true. The request may still reach the
    /// service.
    std::function<bool()> is_cancelled = {};
    /// Prolongs RestClientOptions::deadline for this request, for example for a large upload.
    Duration extra_time = absl::ZeroDuration();
    /// Set this for a transfer that may take any time on a slow link. The request then has no
    /// deadline, and fails only if it transfers less than 100 bytes per second for this long.
    std::optional<Duration> stall_max = std::nullopt;
  };
  struct Response {
    int status = 0;
    /// The value of the Date header, or empty if the response has none.
    std::string date;
    std::string body;
  };

  /// Errors:
  /// - INVALID_ARGUMENT if the origin or a credentials file is invalid.
  /// - FAILED_PRECONDITION if application default credentials are needed and none are found.
  /// - NOT_FOUND if there are no trusted certificates.
  static StatusOr<std::unique_ptr<RestClient>> Make(const RestClientOptions& options);
  RestClient(const RestClient&) = delete;
  RestClient& operator=(const RestClient&) = delete;
  /// Requires: no call is in flight.
  ~RestClient();

  [[nodiscard]] StatusOr<Response> Send(const Request& request);
  /// Makes the next request open a new connection, which may reach another machine of the service.
  void CloseIdleConnections();

 private:
  RestClient(const RestClientOptions& options, std::unique_ptr<IdentifiedClient> client);

  const std::string origin_;
  const std::unique_ptr<IdentifiedClient> client_;
  /// The number of further requests that may start without waiting.
  std::counting_semaphore<> free_;
};

}  // namespace sluice::gcp
