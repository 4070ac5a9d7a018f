// SPDX-License-Identifier: Apache-2.0
#include "net/http_exchange.h"

#include <algorithm>
#include <utility>

#include "base/http_headers.h"

namespace sluice::net {
namespace {

// The estimated memory that a handler needs per request: parsed messages, a command, a queue entry.
constexpr std::size_t kRequestWorkBytes = 4096;

bool IsValid(const HttpResponse& response) {
  return IsValidHeaderValue(response.content_type) &&
         std::all_of(response.headers.begin(), response.headers.end(), [](const HttpHeader& h) {
           return IsValidHeaderName(h.name) && IsValidHeaderValue(h.value);
         });
}

}  // namespace

std::size_t HeadBytesOf(const HttpRequest& request) {
  std::size_t bytes = request.method.size() + request.path.size() + request.query.size();
  for (const HttpHeader& header : request.headers) {
    bytes += sizeof header + header.name.size() + header.value.size();
  }
  return bytes;
}

std::shared_ptr<HttpExchange> HttpExchange::Begin(const HttpContext& context, HttpRequest request,
                                                  HttpResponseReceiver* client) {
  const std::size_t bytes = kRequestWorkBytes + HeadBytesOf(request) + request.body.size();
  auto exchange = std::make_shared<HttpExchange>(context.responses, bytes, client);
  context.handler->Handle(std::move(request), HttpResponder(exchange));
  return exchange;
}

void HttpExchange::Respond(HttpResponse response) {
  responses_->Post(shared_from_this(), std::move(response));
}

void HttpExchange::WhenClientLeaves(std::function<void()> callback) {
  on_client_left_ = std::move(callback);
}

void HttpExchange::OnInputEnded() {
  if (const auto callback = std::exchange(on_client_left_, nullptr)) callback();
}

void HttpExchange::Abandon() {
  client_ = nullptr;
  responses_->Hold(request_bytes_);
  OnInputEnded();
}

void HttpExchange::OnResponse(HttpResponse response) {
  if (client_ == nullptr) return responses_->Release(request_bytes_);
  if (!IsValid(response)) response = ErrorResponse(500, "the response has an invalid header");
  client_->OnResponse(std::move(response));
}

}  // namespace sluice::net
