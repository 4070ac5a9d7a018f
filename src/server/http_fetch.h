// SPDX-License-Identifier: Apache-2.0
#pragma once

// One blocking HTTP request: for the key sets of issuers, for S3, and for the commands that call a
// server. It uses libcurl, which reads the standard proxy variables, and follows no redirects.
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
  std::string ca_file;                 // empty: the certificates of the system
  /// If not empty, libcurl signs the request for AWS: "aws:amz:REGION:SERVICE". It sorts and
  /// encodes neither the path nor the query.
  std::string aws_scope;
  std::string aws_key_id;
  std::string aws_secret;
  std::optional<Duration> stall_max;  // the time for which it may transfer next to nothing
  bool keeps_connection = false;      // for the next request of this thread
  const char* wanted_header = nullptr;
};

struct FetchResponse {
  long http_status = 0;
  std::string body;
  std::string header;  // the value of `wanted_header`
};

/// Returns the response, whatever its status. Errors: UNAVAILABLE if no connection could be made,
/// RESOURCE_EXHAUSTED if the response is too large, otherwise UNKNOWN.
StatusOr<FetchResponse> Fetch(const FetchRequest& request);

}  // namespace sluice::server
