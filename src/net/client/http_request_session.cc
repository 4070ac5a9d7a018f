// SPDX-License-Identifier: Apache-2.0
#include "net/client/http_request_session.h"

namespace sluice::net {

void HttpRequestSession::Receive(std::string_view bytes) {
  if (!parser_) return CloseConnection();  // unsolicited input
  parser_->Parse(bytes);
  if (!parser_->IsDone()) return;
  if (listener_ == nullptr || !parser_->IsReusable()) return CloseConnection();
  listener_->OnResponse();
}

StatusOr<HttpClientResponse> HttpRequestSession::TakeResponse() {
  parser_->ParseEnd();
  StatusOr<HttpClientResponse> response = parser_->Take();
  parser_.reset();
  return response;
}

}  // namespace sluice::net
