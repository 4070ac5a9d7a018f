// SPDX-License-Identifier: Apache-2.0
#pragma once

// One blocking HTTP request: for the key sets of issuers, and for the commands that call a server.
// It uses libcurl, which reads the standard proxy variables, and follows no redirects.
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
  const char* method = nullptr;      // null: GET, or POST with a body
  std::vector<std::string> headers;  // "Name: value"
  std::optional<std::string> body;
  std::size_t response_bytes_max = 0;
  std::optional<Duration> timeout;  // of the whole request; connecting may take five seconds
  bool may_use_proxy = true;
  bool verifies_host_name = true;
  std::string certificate_file;  // of the client; empty: none
  std::string certificate_key_file;
  std::function<bool()> is_cancelled;  // optional; polled about once a second
};

struct FetchResponse {
  long http_status = 0;
  std::string body;
};

/// Returns the response, whatever its status. Errors: UNAVAILABLE if no connection could be made,
/// RESOURCE_EXHAUSTED if the response is too large, otherwise UNKNOWN.
StatusOr<FetchResponse> Fetch(const FetchRequest& request);

}  // namespace sluice::server
