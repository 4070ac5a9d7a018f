// SPDX-License-Identifier: Apache-2.0
#pragma once

// HTTP client for the subcommands that call a running server, by its admin API and its REST APIs.
//
// Threading: blocks the calling thread. Failure: UNAVAILABLE if no server responds; otherwise the
// server's error.

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "server/http_fetch.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::cli {

struct AdminRequest {
  /// HOST:PORT, or https://HOST:PORT for TLS. The name in the certificate is not checked for
  /// loopback addresses.
  std::string server;
  std::string path;
  std::optional<std::string> json_body;
  const char* method = nullptr;                 // a constant; null: GET, or POST with a body
  bool has_timeout = true;                      // false: wait for the response without a limit
  Duration server_wait = absl::ZeroDuration();  // requested of the server; prolongs the timeout
};

/// The URL of `server` without a path. An address that is not a URL must have a port, because the
/// default of HTTP is not ours. Errors: INVALID_ARGUMENT.
[[nodiscard]] StatusOr<std::string> BaseUrl(std::string_view server);

/// The body of a request. Arguments may have bytes that are not UTF-8; they become replacement
/// characters, and the server reports the invalid value.
[[nodiscard]] std::string BodyOf(const nlohmann::json& body);

StatusOr<nlohmann::json> CallAdmin(const AdminRequest& request);

/// The response with any status and content.
using RawResponse = server::FetchResponse;
StatusOr<RawResponse> CallAdminRaw(const AdminRequest& request);

}  // namespace sluice::cli
