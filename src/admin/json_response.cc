// SPDX-License-Identifier: Apache-2.0
#include "admin/json_response.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "api/errors.h"
#include "base/error_texts.h"
#include "base/http_headers.h"
#include "base/json_codec.h"
#include "base/nearest.h"
#include "base/nesting.h"
#include "base/text.h"
#include "base/value_text.h"
#include "core/error_field.h"
#include "front/access/refusals.h"

namespace sluice::admin {
namespace {

using Json = nlohmann::json;

net::HttpResponse HttpError(int http_status, std::string_view name, std::string_view message,
                            const std::string& field = "") {
  Json error = {
      {"code", http_status}, {"message", std::string(message)}, {"status", std::string(name)}};
  if (!field.empty()) {
    const Json violation = {{"field", field}, {"description", std::string(message)}};
    error["details"].push_back({{"@type", "type.googleapis.com/google.rpc.BadRequest"},
                                {"fieldViolations", Json::array({violation})}});
  }
  return JsonResponse(http_status, {{"error", std::move(error)}});
}

Status ReadField(std::string_view name, const Json& value, std::string* field) {
  if (!value.is_string()) return InvalidArgument("{}: must be a string", name);
  value.get_to(*field);
  return {};
}

Status ReadField(std::string_view name, const Json& value, bool* field) {
  if (!value.is_boolean()) return InvalidArgument("{}: must be true or false", name);
  value.get_to(*field);
  return {};
}

Status ReadField(std::string_view name, const Json& value, std::vector<std::string>* field) {
  if (!value.is_array() || !std::ranges::all_of(value, &Json::is_string))
    return InvalidArgument("{}: must be a list of strings", name);
  value.get_to(*field);
  return {};
}

Status ReadField(std::string_view /*name*/, const Json& value, requests::UncheckedValue* field) {
  field->json = value;
  return {};
}

template <typename T>
Status ReadField(std::string_view name, const Json& value, std::optional<T>* field) {
  return ReadField(name, value, &field->emplace());
}

}  // namespace

net::HttpResponse JsonResponse(int http_status, const Json& body) {
  net::HttpResponse response;
  response.status = http_status;
  response.body = SerializeJsonLossy(body, 2);
  response.body += '\n';
  return response;
}

net::HttpResponse ErrorResponse(const Status& status) {
  Status rest = status;
  std::string field = core::TakeField(&rest);
  if (field.empty()) field = api::ViolatedField(status);
  net::HttpResponse response =
      HttpError(api::HttpStatusOf(status.code()), api::NameOf(status.code()),
                api::ClientMessage(status), field);
  if (absl::IsUnauthenticated(status)) {
    response.headers.push_back(
        {std::string(front::kAuthenticateHeader), std::string(front::kAuthenticateBearer)});
  }
  return response;
}

net::HttpResponse NoSuchPath(const net::HttpRequest& request) {
  return ErrorResponse(UnknownRoute(request.method, request.path));
}

net::HttpResponse MethodNotAllowed(const net::HttpRequest& request, const std::string& allowed) {
  net::HttpResponse response = HttpError(
      405, "UNIMPLEMENTED",
      fmt::format("{} {}: this path accepts only {}", request.method, request.path, allowed));
  response.headers.push_back({"Allow", allowed});
  return response;
}

std::optional<net::HttpResponse> CheckBody(const net::HttpRequest& request, std::size_t bytes_max) {
  const std::string* type = request.FindHeader("Content-Type");
  if (type == nullptr || !IsMediaType(*type, "application/json")) {
    return HttpError(415, "INVALID_ARGUMENT",
                     "send JSON, with the header Content-Type: application/json");
  }
  if (request.body.size() <= bytes_max) return std::nullopt;
  return HttpError(413, "INVALID_ARGUMENT",
                   fmt::format("the request body has {} bytes; the limit is {}",
                               request.body.size(), bytes_max));
}

StatusOr<std::string> DecodeName(std::string_view name) {
  if (std::optional<std::string> decoded = DecodePercent(name)) return *std::move(decoded);
  return InvalidArgument("\"{}\" has a % without two hexadecimal digits", name);
}

StatusOr<Json> ParseBody(std::string_view body) {
  SLUICE_RETURN_IF_ERROR(CheckJsonNesting("the request body", body, kAdminBodyDepthMax));
  Json json = ParseUnboundedJson<Json>(body);
  if (json.is_discarded()) return InvalidArgument("the request body is not JSON");
  return json;
}

Status ReadRequestFields(const Json& json, std::string_view names,
                         std::initializer_list<RequestField> fields) {
  if (!json.is_object()) return InvalidArgument("the request body must be a JSON object");
  std::vector<std::string_view> known;
  while (!names.empty()) known.push_back(responses::TakeFieldName(&names));
  for (const auto& [member, value] : json.items()) {
    if (std::ranges::find(known, member) == known.end())
      return UnknownMember(member, DidYouMean(member, known));
  }
  for (std::size_t i = 0; i < known.size(); ++i) {
    const auto value = json.find(std::string(known[i]));
    if (value == json.end()) continue;
    const auto read = [&](auto* field) { return ReadField(known[i], *value, field); };
    SLUICE_RETURN_IF_ERROR(std::visit(read, std::data(fields)[i]));
    // A customer's id that is missing in the caller's data must not select every customer.
    const auto* const filter = std::get_if<requests::KeyFilter*>(&std::data(fields)[i]);
    if (known[i] == "key" && filter != nullptr && (*filter)->value_or("").empty()) {
      return core::WithField(InvalidArgument("key: the key is empty; omit it to select all keys"),
                             "key");
    }
  }
  return {};
}

std::string TextOrEmpty(const requests::UncheckedValue& field) {
  return field.json.is_string() ? field.json.get<std::string>() : "";
}

StatusOr<std::optional<Time>> OptionalTime(std::string_view name,
                                           const std::optional<std::string>& field) {
  if (!field || field->empty()) return std::nullopt;
  // Unlike ParseTime, this keeps nanoseconds and accepts infinite times.
  if (Time time; absl::ParseTime(absl::RFC3339_full, *field, &time, nullptr)) return time;
  const StatusOr<Time> date = ParseTime(*field);
  if (!date.ok())
    return core::WithField(InvalidArgument("{}: {}", name, Message(date.status())), name);
  return *date;
}

StatusOr<std::size_t> PageSize(const requests::UncheckedValue& field, std::size_t fallback,
                               std::size_t max) {
  if (!field.is_set()) return fallback;
  const Json& size = field.json;
  if (!size.is_number_integer() || size < 1 || size > max) {
    return InvalidArgument("page_size: {} is outside 1 to {}", SerializeJson(size), max);
  }
  return size.get<std::size_t>();
}

}  // namespace sluice::admin
