// SPDX-License-Identifier: Apache-2.0
#pragma once

// Builds the JSON responses of the admin API, and parses its request bodies. Errors have the format
// of Google's APIs: `{"error": {"code", "message", "status"}}`.
//
// Threading: the functions are pure, so any thread may call them.
// Failure: the functions throw none of the JSON library's exceptions.

#include <atomic>
#include <concepts>
#include <cstddef>
#include <functional>
#include <initializer_list>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "access/route_rule.h"
#include "base/names.h"
#include "net/http.h"
#include "responses/json.h"
#include "responses/requests.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::admin {

inline constexpr std::size_t kAdminBodyBytesMax = std::size_t{64} * 1024;
/// The limit for routes with Route::kLargeBody.
inline constexpr std::size_t kAdminLargeBodyBytesMax = access::kRouteBodyBytesMax;
/// The deepest nesting allowed in a request body. The limit protects the stack, because JSON values
/// are copied and printed recursively.
inline constexpr int kAdminBodyDepthMax = 32;

/// Sends the response to a request. Call it exactly once, even if the client has left.
class Respond {
 public:
  template <typename Send>
    requires(!std::same_as<Send, Respond> && std::invocable<Send&, net::HttpResponse>)
  // NOLINTNEXTLINE(google-explicit-constructor): it stands in for a function
  Respond(Send send, std::shared_ptr<const std::atomic<bool>> has_client_left = nullptr)
      : send_(std::move(send)), has_client_left_(std::move(has_client_left)) {}

  void operator()(net::HttpResponse response) const { send_(std::move(response)); }
  /// Whether the client has closed its connection, so that a long read can stop. A client that has
  /// closed only its own direction still gets the response, so a partial result must say so.
  [[nodiscard]] bool has_client_left() const { return has_client_left_ && *has_client_left_; }

 private:
  std::function<void(net::HttpResponse)> send_;
  std::shared_ptr<const std::atomic<bool>> has_client_left_;
};

[[nodiscard]] net::HttpResponse JsonResponse(int http_status, const nlohmann::json& body);
template <responses::Response T>
[[nodiscard]] net::HttpResponse OkResponse(const T& body) {
  return JsonResponse(200, responses::ToJson(body));
}
/// Returns an error response, whose HTTP status and error name follow from the code of `status`.
[[nodiscard]] net::HttpResponse ErrorResponse(const Status& status);
[[nodiscard]] net::HttpResponse NoSuchPath(const net::HttpRequest& request);
[[nodiscard]] net::HttpResponse MethodNotAllowed(const net::HttpRequest& request,
                                                 const std::string& allowed);

/// Returns an error response if the body is too large (413) or is not declared as JSON (415), and
/// nullopt otherwise. The content type matters because a web page can send other types to a
/// loopback port without the user's consent.
[[nodiscard]] std::optional<net::HttpResponse> CheckBody(
    const net::HttpRequest& request, std::size_t bytes_max = kAdminBodyBytesMax);

/// Percent-decodes a resource name in a path. Errors: INVALID_ARGUMENT.
StatusOr<std::string> DecodeName(std::string_view name);

/// Errors: INVALID_ARGUMENT.
StatusOr<nlohmann::json> ParseBody(std::string_view body);

/// Points to a field of a request. These are all the types that such a field can have.
using RequestField =
    std::variant<std::string*, std::optional<std::string>*, std::optional<bool>*,
                 std::optional<std::vector<std::string>>*, requests::UncheckedValue*>;
/// The part of ReadRequest that is the same for all requests. `names` has the JSON names of
/// `fields`, in the same order, as a list such as "a, b".
Status ReadRequestFields(const nlohmann::json& json, std::string_view names,
                         std::initializer_list<RequestField> fields);

/// Fills in `request`, one of the structs in responses/requests.h, from the JSON body of a request.
/// A missing field keeps its empty value, so the handler has to check the fields that it requires.
/// Errors: INVALID_ARGUMENT if `json` is not an object, or if a member is unknown or has the wrong
/// type. Ignoring an invalid member would be dangerous: a misspelt filter would widen a delete. For
/// the same reason, a requests::KeyFilter must not be empty.
template <typename Request>
Status ReadRequest(const nlohmann::json& json, Request* request) {
  Status status;
  request->VisitFields([&](std::string_view names, auto&... fields) {
    status = ReadRequestFields(json, names, {&fields...});
  });
  return status;
}

/// Like ReadRequest, for the text of a request body.
template <typename Request>
Status ParseRequest(std::string_view body, Request* request) {
  const StatusOr<nlohmann::json> json = ParseBody(body);
  return json.ok() ? ReadRequest(*json, request) : json.status();
}

/// Returns the value of a field if it is a string, and an empty string otherwise.
[[nodiscard]] std::string TextOrEmpty(const requests::UncheckedValue& field);
/// Parses the field `name` as a time. Returns nullopt if it is unset or empty.
/// Errors: INVALID_ARGUMENT.
StatusOr<std::optional<Time>> OptionalTime(std::string_view name,
                                           const std::optional<std::string>& field);
/// Returns `fallback` if the field is unset. Errors: INVALID_ARGUMENT unless it is 1 to `max`.
StatusOr<std::size_t> PageSize(const requests::UncheckedValue& field, std::size_t fallback,
                               std::size_t max);

}  // namespace sluice::admin
