// SPDX-License-Identifier: Apache-2.0
#include "net/client/http_request_session.h"

namespace sluice::net {

void HttpRequestSession::Receive(std::string_view bytes) {
  if (!reader_) return CloseConnection();  // unsolicited input
  received_bytes_ += bytes.size();
  reader_->Read(bytes);
  if (!reader_->is_done()) return;
  if (listener_ == nullptr || !reader_->keeps_connection()) return CloseConnection();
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
  HttpResponseReader reader = *std::move(reader_);
  reader_.reset();
  reader.ReadEnd();
  using Problem = HttpResponseReader::Problem;
  switch (reader.problem()) {
    case Problem::kNone:
      break;
    case Problem::kNotHttp:
    case Problem::kMalformed:
      return Unavailable("the response is not valid HTTP");
    case Problem::kHeadTooLong:
      return Unavailable("the response has more than {} bytes of headers",
                         limits_.header_bytes_max);
    case Problem::kBodyTooLong:
      return Unavailable("the response is larger than {} bytes", limits_.body_bytes_max);
    case Problem::kCutOff:
      return Unavailable("the connection was closed before the response was complete");
  }
  return HttpClientResponse{reader.status(), reader.Headers(), reader.TakeBody()};
}

}  // namespace sluice::net
