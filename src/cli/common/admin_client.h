// SPDX-License-Identifier: Apache-2.0
#pragma once

// HTTP client for the subcommands that call a running server, by its admin API and its REST APIs.
//
// A GET reuses the connection of a call that ended within the last second. Any other call opens a
// new connection, because it must not be resent. A command that polls must call
// server::CloseKeptConnection between its rounds, so that a load balancer can choose another node.
//
// Threading: blocks the calling thread. Failure: UNAVAILABLE if no server responds; otherwise the
// server's error.

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "responses/json.h"
#include "responses/requests.h"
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
  std::stop_token stop = {};                    // ends the request within a second
  std::string ca_file = {};                     // if empty, the system's certificates are trusted
};

/// The body of a request. Arguments may have bytes that are not UTF-8; they become replacement
/// characters, and the server reports the invalid value.
[[nodiscard]] std::string BodyOf(const nlohmann::json& body);
/// The body for a struct of responses/requests.h, without its unset fields.
template <responses::Response Request>
[[nodiscard]] std::string BodyOf(const Request& request) {
  return BodyOf(responses::ToJson(request));
}

/// The error for a response that no Sluice server would send.
[[nodiscard]] Status NotSluice(std::string_view server, std::string_view reason);

/// Whether a proxy has refused the request as too large, so that the server has seen none of it.
[[nodiscard]] bool IsTooLargeForProxy(const Status& status);

/// Returns any JSON object. The caller has to check that it is the expected response.
StatusOr<nlohmann::json> CallForJson(const AdminRequest& request);

template <responses::Response T>
StatusOr<T> CallAdmin(const AdminRequest& request) {
  SLUICE_ASSIGN_OR_RETURN(nlohmann::json json, CallForJson(request));
  StatusOr<T> response = responses::FromJson<T>(std::move(json));
  if (!response.ok()) return NotSluice(request.server, Message(response.status()));
  return response;
}

/// Names the other projects that the caller may see, after `parent` has turned out to have no
/// `resources`, such as "queues".
void PrintEmptyListHint(const std::string& server, std::string_view parent,
                        std::string_view resources);

/// The response with any status and content.
using RawResponse = server::FetchResponse;
StatusOr<RawResponse> CallAdminRaw(const AdminRequest& request);

}  // namespace sluice::cli
