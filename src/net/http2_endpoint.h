// SPDX-License-Identifier: Apache-2.0
#pragma once

// The part of an HTTP/2 connection that clients and servers share, on libnghttp2: I/O, stream
// bodies and flow control. Http2Session is the server side, Http2ClientSession the client side.
//
// Flow control is manual. The connection window is replenished as bytes arrive, since the budget
// counts them from then on; a stream's window when the stream has consumed them.
//
// Frames for closed streams are ignored, as RFC 9113 allows (RFC 7540 required errors). To detect
// them, libnghttp2 would remember as many closed streams as may be open at once, which costs more
// than the rest of a call, and it would still drop the frames silently. Starting with a low stream
// limit and raising it does not help: gRPC C++ does not start queued calls when the limit rises.
//
// Threading: the thread of the connection's loop.
// Ownership: owns its streams.
// Failure: a protocol error is reported to the peer and finishes the session. A peer that provokes
// frames without reading them is disconnected.

#include <nghttp2/nghttp2.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "net/header_block.h"
#include "net/http2_allocator.h"
#include "net/http2_link.h"
#include "net/http2_options.h"
#include "net/http2_stream.h"
#include "net/session.h"

namespace sluice::net {

class Http2Endpoint : public Session, protected Http2Link {
 public:
  ~Http2Endpoint() override;

  void Receive(std::string_view bytes) final;
  void Produce(Output* output) final;
  void Ping() final;
  [[nodiscard]] bool IsFinished() const override;
  [[nodiscard]] std::size_t held_bytes() const final {
    return stream_bytes + allocator_.bytes() + header_bytes_;
  }

 protected:
  explicit Http2Endpoint(const Http2Options& options) : options_(options) {}

  /// Sets the callbacks common to clients and servers. Their user data is an Http2Endpoint.
  static void SetCallbacks(nghttp2_session_callbacks* callbacks);
  /// The options common to clients and servers. The caller owns them.
  static nghttp2_option* MakeOptions();
  static Http2Stream* StreamOf(nghttp2_session* session, std::int32_t id) {
    return static_cast<Http2Stream*>(nghttp2_session_get_stream_user_data(session, id));
  }

  void DeliverHeaderTooLarge(Http2Stream* stream) {
    stream->OnHeaderTooLarge(options_.header_bytes_max);
  }
  static bool HasPeerEnded(const Http2Stream& stream) { return stream.has_peer_ended_; }
  static void DeliverRespondedEarly(Http2Stream* stream) {
    stream->has_responded_ = true;
    stream->OnRespondedEarly();
  }
  /// Whether there are open streams, and all of them only wait for the peer to close them.
  [[nodiscard]] bool HaveAllResponded() const;

  /// Adds a field to `headers_`. False when the header is larger than allowed.
  [[nodiscard]] bool AddField(std::string_view name, std::string_view value);
  /// Call it before each header that is received.
  void BeginHeaders();
  /// Takes ownership of a stream that is already registered as libnghttp2's stream user data.
  void Add(std::unique_ptr<Http2Stream> stream, std::int32_t id);
  static nghttp2_data_provider BodyOf(Http2Stream* stream) { return stream->Body(); }
  enum class Header : std::uint8_t { kNone, kFirst, kTrailers };
  /// Passes `headers_` and the END_STREAM flag of a frame to its stream.
  void Deliver(Header header, bool is_end, Http2Stream* stream);
  /// Ends all streams (Http2Stream::OnStop).
  void StopStreams();
  /// A stream was closed and deleted.
  virtual void OnStreamClosed() {}

  const Http2Options options_;
  Http2Allocator allocator_;  // of `nghttp2`
  HeaderBlock headers_;       // the header that is being read

 private:
  struct Callbacks;

  /// The fixed memory charge for a stream and its handler.
  static constexpr std::size_t kStreamBytes = 768;

  void ScheduleSend() final { WantOutput(); }
  void Account() final { AccountNow(); }
  void Delete(Http2Stream* stream);
  [[nodiscard]] bool HasTooManyQueuedFrames() const;

  std::size_t header_bytes_ = 0;     // of `headers_`, as the protocol counts them
  std::size_t accounted_bytes_ = 0;  // held_bytes() when the budget last saw it, during Receive
  std::size_t stream_count_ = 0;
  Http2Stream* streams_ = nullptr;
  bool is_broken_ = false;
};

}  // namespace sluice::net
