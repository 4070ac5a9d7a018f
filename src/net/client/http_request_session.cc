// SPDX-License-Identifier: Apache-2.0
#include "net/client/http_request_session.h"

namespace sluice::net {

void HttpRequestSession::Receive(std::string_view bytes) {
  if (!parser_) return CloseConnection();  // unsolicited input
  received_bytes_ += bytes.size();
  parser_->Parse(bytes);
  if (!parser_->IsDone()) return;
  if (listener_ == nullptr || !parser_->IsReusable()) return CloseConnection();
  listener_->OnResponse();
}

void HttpRequestSession::Produce(Output* output) {
  output_ = output;
  produced_bytes_ += request_.size();
  output->Add(request_);
  std::string().swap(request_);  // frees its memory, which an assignment would keep
}

std::int64_t HttpRequestSession::TransferredBytes() const {
  const std::size_t unwritten_bytes = output_ == nullptr ? 0 : output_->size();
  return static_cast<std::int64_t>(received_bytes_ + produced_bytes_ - unwritten_bytes);
}

StatusOr<HttpClientResponse> HttpRequestSession::TakeResponse() {
  parser_->ParseEnd();
  StatusOr<HttpClientResponse> response = parser_->Take();
  parser_.reset();
  return response;
}

}  // namespace sluice::net
