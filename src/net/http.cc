// SPDX-License-Identifier: Apache-2.0
#include "net/http.h"

#include <algorithm>
#include <utility>

#include "base/http_headers.h"
#include "base/json_codec.h"
#include "nlohmann/json.hpp"
#include "sluice/status.h"

namespace sluice::net {
namespace {

// For the statuses that the HTTP layer sends.
std::string_view CodeNameOf(int http_status) {
  if (http_status == 403) return "PERMISSION_DENIED";
  if (http_status == 501 || http_status == 505) return "UNIMPLEMENTED";
  if (http_status == 503) return "UNAVAILABLE";
  return http_status < 500 ? "INVALID_ARGUMENT" : "INTERNAL";
}

}  // namespace

const std::string* HttpRequest::FindHeader(std::string_view name) const {
  const auto found = std::find_if(headers.begin(), headers.end(), [name](const HttpHeader& header) {
    return IsSameHeader(header.name, name);
  });
  return found == headers.end() ? nullptr : &found->value;
}

HttpResponder::HttpResponder(std::shared_ptr<Target> target) : target_(std::move(target)) {}

HttpResponder::~HttpResponder() {
  if (target_) target_->Respond(ErrorResponse(500, "the request was dropped without a response"));
}

void HttpResponder::Send(HttpResponse response) {
  SLUICE_CHECK(target_ != nullptr, "an HTTP response was sent twice");
  std::exchange(target_, nullptr)->Respond(std::move(response));
}

void HttpResponder::WhenClientLeaves(std::function<void()> callback) {
  target_->WhenClientLeaves(std::move(callback));
}

HttpResponse ErrorResponse(int status, std::string_view text) {
  nlohmann::ordered_json error;
  error["code"] = status;
  error["message"] = text;
  error["status"] = CodeNameOf(status);
  nlohmann::ordered_json body;
  body["error"] = std::move(error);
  HttpResponse response;
  response.status = status;
  response.body = SerializeJsonLossy(body, 2) + "\n";
  return response;
}

}  // namespace sluice::net
