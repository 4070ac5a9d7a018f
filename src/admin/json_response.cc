// SPDX-License-Identifier: Apache-2.0
#include "admin/json_response.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "api/errors.h"
#include "base/http_headers.h"
#include "base/nearest.h"
#include "base/nesting.h"
#include "base/text.h"

namespace sluice::admin {
namespace {

using Json = nlohmann::json;

net::HttpResponse HttpError(int http_status, std::string_view name, std::string_view message) {
  return JsonResponse(http_status, {{"error",
                                     {{"code", http_status},
                                      {"message", std::string(message)},
                                      {"status", std::string(name)}}}});
}

}  // namespace

net::HttpResponse JsonResponse(int http_status, const Json& body) {
  net::HttpResponse response;
  response.status = http_status;
  response.body = body.dump(2, ' ', false, Json::error_handler_t::replace);
  response.body += '\n';
  return response;
}

net::HttpResponse ErrorResponse(const Status& status) {
  return HttpError(api::HttpStatusOf(status.code()), api::NameOf(status.code()),
                   api::ClientMessage(status));
}

net::HttpResponse NoSuchPath(const net::HttpRequest& request) {
  return ErrorResponse(
      NotFound("{} {}: there is nothing at this path", request.method, request.path));
}

net::HttpResponse MethodNotAllowed(const net::HttpRequest& request, const std::string& allowed) {
  net::HttpResponse response = HttpError(
      405, "UNIMPLEMENTED",
      fmt::format("{} {}: this path accepts only {}", request.method, request.path, allowed));
  response.headers.push_back({"Allow", allowed});
  return response;
}

std::optional<net::HttpResponse> CheckBody(const net::HttpRequest& request) {
  const std::string* type = request.FindHeader("Content-Type");
  if (type == nullptr || !IsMediaType(*type, "application/json")) {
    return HttpError(415, "INVALID_ARGUMENT",
                     "send JSON, with the header Content-Type: application/json");
  }
  if (request.body.size() <= kAdminBodyBytesMax) return std::nullopt;
  return HttpError(413, "INVALID_ARGUMENT",
                   fmt::format("the request body has {} bytes; the limit is {}",
                               request.body.size(), kAdminBodyBytesMax));
}

StatusOr<std::string> DecodeName(std::string_view name) {
  if (std::optional<std::string> decoded = DecodePercent(name)) return *std::move(decoded);
  return InvalidArgument("\"{}\" has a % without two hexadecimal digits", name);
}

StatusOr<Json> ParseBody(std::string_view body) {
  SLUICE_RETURN_IF_ERROR(CheckJsonNesting("the request body", body, kAdminBodyDepthMax));
  Json json = Json::parse(body, nullptr, /*allow_exceptions=*/false);
  if (json.is_discarded()) return InvalidArgument("the request body is not JSON");
  return json;
}

StatusOr<Json> ParseObject(std::string_view body, std::initializer_list<std::string_view> known) {
  SLUICE_ASSIGN_OR_RETURN(Json json, ParseBody(body));
  if (!json.is_object()) return InvalidArgument("the request body must be a JSON object");
  for (const auto& [member, value] : json.items()) {
    if (std::find(known.begin(), known.end(), member) != known.end()) continue;
    const std::string_view nearest = Nearest(member, known);
    return InvalidArgument("{}: unknown member{}", member,
                           nearest.empty() ? "" : fmt::format("; did you mean {}?", nearest));
  }
  return json;
}

StatusOr<std::string> OptionalText(const Json& json, const char* key) {
  if (!json.contains(key)) return std::string();
  if (!json[key].is_string()) return InvalidArgument("{}: must be a string", key);
  return json[key].get<std::string>();
}

StatusOr<bool> OptionalFlag(const Json& json, const char* key) {
  if (!json.contains(key)) return false;
  if (!json[key].is_boolean()) return InvalidArgument("{}: must be true or false", key);
  return json[key].get<bool>();
}

StatusOr<std::size_t> PageSize(const Json& json, std::size_t fallback, std::size_t max) {
  if (!json.contains("page_size")) return fallback;
  const Json& size = json["page_size"];
  if (!size.is_number_integer() || size < 1 || size > max) {
    return InvalidArgument("page_size: {} is outside 1 to {}", size.dump(), max);
  }
  return size.get<std::size_t>();
}

StatusOr<std::optional<Time>> OptionalTime(const nlohmann::json& json, const char* key) {
  SLUICE_ASSIGN_OR_RETURN(const std::string text, OptionalText(json, key));
  if (text.empty()) return std::nullopt;
  if (Time time; absl::ParseTime(absl::RFC3339_full, text, &time, nullptr)) return time;
  return InvalidArgument("{}: \"{}\" is not a time such as 2030-01-31T10:00:00Z", key, text);
}

StatusOr<QueueName> QueueIn(const nlohmann::json& json) {
  SLUICE_ASSIGN_OR_RETURN(const std::string queue, OptionalText(json, "queue"));
  return QueueName::Parse(queue);
}

}  // namespace sluice::admin
