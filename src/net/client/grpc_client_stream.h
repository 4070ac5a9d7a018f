// SPDX-License-Identifier: Apache-2.0
#pragma once

// The HTTP/2 stream of one attempt of a call. The call may outlive it, since a refused attempt can
// be retried.
//
// Threading: the loop's thread.
// Ownership: owned by the HTTP/2 session. Its destructor notifies the listener, unless detached.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "net/client/grpc_request.h"
#include "net/http2_stream.h"
#include "net/payload.h"

namespace sluice::net {

class GrpcClientStream final : public Http2Stream {
 public:
  class Listener {
   public:
    virtual void OnHeader(const HeaderBlock& header, bool is_end_stream) = 0;
    virtual void OnTrailers(const HeaderBlock& trailers) = 0;
    virtual void OnData(std::string_view bytes) = 0;
    virtual void OnHeaderTooLarge(std::size_t bytes_max) = 0;
    /// The response has ended normally.
    virtual void OnEnd() = 0;
    virtual void OnDrained() = 0;
    /// The stream was reset with an HTTP/2 error code, and is destroyed next.
    virtual void OnReset(std::uint32_t code) = 0;
    /// The connection has closed, and the stream is being destroyed.
    virtual void OnLost(const std::string& reason) = 0;

   protected:
    ~Listener() = default;
  };

  /// `reason` outlives the stream, and holds the cause once the connection has closed. `header` is
  /// retained, since the session refers to it until the request has been sent.
  GrpcClientStream(Listener* listener, const std::string* reason,
                   std::shared_ptr<const GrpcRequestHeader> header)
      : listener_(listener), reason_(reason), header_(std::move(header)) {}
  ~GrpcClientStream() override {
    if (listener_ != nullptr) listener_->OnLost(*reason_);
  }

  void Send(Payload message) { SendData(std::move(message)); }
  void HalfClose() {
    is_half_closed_ = true;
    EndBody();
  }
  /// The listener has consumed bytes from OnData.
  void Accept(std::size_t bytes) {
    if (bytes > 0) OpenWindow(bytes);
  }
  void Hold(std::size_t bytes) { SetHeldBytes(bytes); }
  /// Stops all callbacks, and resets the stream if it is incomplete.
  void Detach(std::uint32_t code);

 private:
  void OnHeaders(const HeaderBlock& headers) override;
  void OnTrailers(const HeaderBlock& trailers) override;
  void OnHeaderTooLarge(std::size_t bytes_max) override;
  void OnData(std::string_view bytes) override;
  void OnEnd() override;
  void OnDrained() override;
  void OnClose(std::uint32_t code) override;

  Listener* listener_;  // null once detached
  const std::string* const reason_;
  const std::shared_ptr<const GrpcRequestHeader> header_;
  bool is_half_closed_ = false;
};

}  // namespace sluice::net
