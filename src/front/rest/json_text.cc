// SPDX-License-Identifier: Apache-2.0
#include "front/rest/json_text.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>

#include "api/errors.h"
#include "base/json_codec.h"
#include "front/access/refusals.h"
#include "nlohmann/json.hpp"

namespace sluice::front {
namespace {

constexpr std::array<std::string_view, 8> kWithoutEffect = {
    "key",     "access_token", "oauth_token",     "quotaUser",
    "$.xgafv", "uploadType",   "upload_protocol", "userProject"};

}  // namespace

StatusOr<bool> ParseStandardParameter(const QueryParameter& parameter, JsonStyle* style) {
  const std::string& name = parameter.name;
  const std::string& value = parameter.value;
  if (name == "alt" || name == "$alt") {
    if (value == "json;enum-encoding=int") {
      style->has_enum_numbers = true;
    } else if (value != "json") {
      return InvalidArgument("parameter {}: only json is served (got \"{}\")", name, value);
    }
    return true;
  }
  if (name == "prettyPrint" || name == "$prettyPrint") {
    style->is_pretty = value != "false" && value != "0";
    return true;
  }
  if (name == "fields" || name == "$fields" || name == "callback") {
    return InvalidArgument("parameter {}: not served, leave it out", name);
  }
  return std::find(kWithoutEffect.begin(), kWithoutEffect.end(), name) != kWithoutEffect.end();
}

net::HttpResponse JsonResponse(const google::protobuf::Message& message, const JsonStyle& style) {
  StatusOr<std::string> text = PrintJson(message, style);
  if (!text.ok()) return JsonError(text.status(), style);
  net::HttpResponse response;
  response.body = *std::move(text);
  return response;
}

net::HttpResponse JsonError(const Status& status, const JsonStyle& style) {
  const google::rpc::Status rpc = api::ToRpcStatus(status);
  nlohmann::ordered_json error;
  error["code"] = api::HttpStatusOf(status.code());
  error["message"] = rpc.message();
  error["status"] = api::NameOf(status.code());
  for (const google::protobuf::Any& detail : rpc.details()) {
    const StatusOr<std::string> text = PrintJson(detail, {.is_pretty = false});
    if (!text.ok()) continue;  // a detail of an unknown type
    error["details"].push_back(ParseUnboundedJson<nlohmann::ordered_json>(*text));
  }
  net::HttpResponse response;
  response.status = api::HttpStatusOf(status.code());
  if (absl::IsUnauthenticated(status)) {
    response.headers.push_back(
        {std::string(kAuthenticateHeader), std::string(kAuthenticateBearer)});
  }
  nlohmann::ordered_json body;
  body["error"] = std::move(error);
  response.body = SerializeJsonLossy(body, style.is_pretty ? 2 : -1) + "\n";
  return response;
}

}  // namespace sluice::front
