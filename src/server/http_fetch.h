// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sends one HTTP request and waits for the response. It is used to fetch the public keys of token
// issuers, for S3, and by the commands that call a server. It runs on libcurl, which reads the
// standard proxy variables. Redirects are not followed.
//
// Threading: any thread.

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::server {

struct FetchRequest {
  std::string url;
  const char* method = nullptr;      // if null, POST when there is a body and GET otherwise
  std::vector<std::string> headers;  // "Name: value"
  std::optional<std::string> body;
  std::size_t response_bytes_max = 0;
  /// The timeout for the whole request. Connecting has its own limit of five seconds.
  std::optional<Duration> timeout;
  bool may_use_proxy = true;
  bool verifies_host_name = true;
  std::string certificate_file;  // the client certificate; empty to send none
  std::string certificate_key_file;
  std::function<bool()> is_cancelled;  // optional; polled about once a second
  std::string ca_file;                 // if empty, the system's certificates are trusted
  /// Speeds up transfers of megabytes, at the cost of 512 KiB of memory.
  bool uses_large_buffers = false;
  /// The request fails if it transfers less than 100 bytes per second for this long.
  std::optional<Duration> stall_max;
  /// If set, the request reuses this thread's connection unless that has been idle for longer, and
  /// keeps its connection for the next request. A connection is not kept after a status of 500 or
  /// more, since a load balancer would pass the retry to the same machine.
  std::optional<Duration> reuse_within;
  /// If a reused connection closes without a response, libcurl silently sends the request again.
  /// Clear this if the server must not get the request twice. It then opens a new connection.
  bool may_resend = true;
  /// The name of a response header whose value the caller wants, or null.
  const char* wanted_header = nullptr;
};

struct FetchResponse {
  long http_status = 0;
  std::string body;
  std::string header;  // the value of `wanted_header`
};

/// Returns the response, whatever its HTTP status is.
/// Errors: UNAVAILABLE if no connection could be made, RESOURCE_EXHAUSTED if the response is too
/// large, and UNKNOWN otherwise.
StatusOr<FetchResponse> Fetch(const FetchRequest& request);

/// Makes this thread's next request open a new connection.
void CloseKeptConnection();

}  // namespace sluice::server
