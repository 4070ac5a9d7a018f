// SPDX-License-Identifier: Apache-2.0
#pragma once

// Requests to a REST API of a Google service, with the identity of the caller. Connections are
// reused. A token that the service refuses is renewed once; nothing else is retried.
//
// Threading: any thread; calls block until the response arrives. One thread of its own runs all
// connections.
// Failure: every response of the service is a result, whatever its status. UNAVAILABLE and
// DEADLINE_EXCEEDED if the request may have arrived without a response.

#include <cstddef>
#include <functional>
#include <memory>
#include <semaphore>
#include <string>

#include "sluice/gcp/credentials.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::gcp {

class IdentifiedClient;

struct RestClientOptions {
  std::string origin;  // scheme, host and port: https://storage.googleapis.com
  Credentials credentials = {};
  std::size_t requests_max = 64;          // at the same time, each with a connection; others wait
  Duration deadline = absl::Seconds(30);  // for a request, not counting the wait for a connection
  std::size_t response_bytes_max = std::size_t{1} << 20;
};

/// The origin and the credentials for Cloud Storage, or for its emulator if that is not empty.
[[nodiscard]] RestClientOptions StorageClientOptions(const std::string& emulator);

class RestClient {
 public:
  struct Request {
    std::string method;
    std::string target;        // path and query
    std::string content_type;  // empty without a body
    std::string body;
    /// Optional. Send polls it while it waits, and returns CANCELLED once it is true. The request
    /// may still reach the service.
    std::function<bool()> is_cancelled = {};
  };
  struct Response {
    int status = 0;
    std::string date;  // the header Date; may be empty
    std::string body;
  };

  /// Errors: INVALID_ARGUMENT for the origin or a credentials file; FAILED_PRECONDITION without
  /// application default credentials; NOT_FOUND without trusted certificates.
  static StatusOr<std::unique_ptr<RestClient>> Make(const RestClientOptions& options);
  RestClient(const RestClient&) = delete;
  RestClient& operator=(const RestClient&) = delete;
  /// Requires: no call is in flight.
  ~RestClient();

  [[nodiscard]] StatusOr<Response> Send(const Request& request);

 private:
  RestClient(const RestClientOptions& options, std::unique_ptr<IdentifiedClient> client);

  const std::string origin_;
  const std::unique_ptr<IdentifiedClient> client_;
  std::counting_semaphore<> free_;  // requests that may still begin
};

}  // namespace sluice::gcp
