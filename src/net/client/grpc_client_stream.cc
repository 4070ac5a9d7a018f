// SPDX-License-Identifier: Apache-2.0
#include "net/client/grpc_client_stream.h"

#include <utility>

namespace sluice::net {

void GrpcClientStream::Detach(std::uint32_t code) {
  listener_ = nullptr;
  const bool is_complete = has_peer_ended() && is_half_closed_ && queued_bytes() == 0;
  if (!is_complete) Reset(code);
}

void GrpcClientStream::OnHeaders(const HeaderBlock& headers) {
  if (listener_ != nullptr) listener_->OnHeader(headers, has_peer_ended());
}

void GrpcClientStream::OnTrailers(const HeaderBlock& trailers) {
  if (listener_ != nullptr) listener_->OnTrailers(trailers);
}

void GrpcClientStream::OnHeaderTooLarge(std::size_t bytes_max) {
  if (listener_ != nullptr) listener_->OnHeaderTooLarge(bytes_max);
}

void GrpcClientStream::OnData(std::string_view bytes) {
  if (listener_ != nullptr) listener_->OnData(bytes);
}

void GrpcClientStream::OnEnd() {
  if (listener_ != nullptr) listener_->OnEnd();
}

void GrpcClientStream::OnDrained() {
  if (listener_ != nullptr) listener_->OnDrained();
}

void GrpcClientStream::OnClose(std::uint32_t code) {
  if (listener_ != nullptr) std::exchange(listener_, nullptr)->OnReset(code);
}

}  // namespace sluice::net
