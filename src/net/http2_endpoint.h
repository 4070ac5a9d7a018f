// SPDX-License-Identifier: Apache-2.0
#pragma once

// What both sides of an HTTP/2 connection share, on libnghttp2: bytes in and out, the bodies of
// streams, flow control. Http2Session is a server's side, Http2ClientSession a client's.
//
// Windows are opened by hand: the connection's as bytes arrive, since they are accounted for then;
// a stream's when the stream has taken them.
//
// Frames for a stream that is closed are ignored. RFC 7540 had them answered with errors, RFC 9113
// leaves it to the receiver. libnghttp2 would remember as many closed streams as may be open at
// once, which costs more than all else it does for a call, and drops these frames without a word.
// (A low limit of streams that rises with their number is no way out: gRPC C++ does not start its
// waiting calls when the limit rises.)
//
// Threading: the thread of the connection's loop.
// Ownership: owns its streams.
// Failure: a peer that breaks the protocol is told so, and the session is over. One that provokes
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
  [[nodiscard]] bool IsOver() const final;
  [[nodiscard]] std::size_t held_bytes() const final {
    return stream_bytes + allocator_.bytes() + header_bytes_;
  }

 protected:
  explicit Http2Endpoint(const Http2Options& options) : options_(options) {}

  /// Sets the callbacks that do not depend on the side. Their user pointer is an Http2Endpoint.
  static void SetCallbacks(nghttp2_session_callbacks* callbacks);
  /// The options that do not depend on the side. The caller owns them.
  static nghttp2_option* MakeOptions();
  static Http2Stream* StreamOf(nghttp2_session* session, std::int32_t id) {
    return static_cast<Http2Stream*>(nghttp2_session_get_stream_user_data(session, id));
  }

  void PassTooLarge(Http2Stream* stream) { stream->OnHeaderTooLarge(options_.header_bytes_max); }
  static bool HasPeerEnded(const Http2Stream& stream) { return stream.has_peer_ended_; }

  /// Adds a field to `headers_`. False when the header is larger than allowed.
  [[nodiscard]] bool AddField(std::string_view name, std::string_view value);
  /// Call it before each header that is received.
  void BeginHeaders();
  /// Takes a stream that is the user data of libnghttp2's.
  void Add(std::unique_ptr<Http2Stream> stream, std::int32_t id);
  static nghttp2_data_provider BodyOf(Http2Stream* stream) { return stream->Body(); }
  enum class Header : std::uint8_t { kNone, kFirst, kTrailers };
  /// Tells a stream what a frame brought: `headers_`, and the end of the peer's side.
  void Pass(Header header, bool is_end, Http2Stream* stream);
  /// Ends all streams (Http2Stream::OnStop).
  void StopStreams();
  /// A stream was closed and deleted.
  virtual void OnStreamGone() {}

  const Http2Options options_;
  Http2Allocator allocator_;  // of `nghttp2`
  HeaderBlock headers_;       // the header that is being read

 private:
  struct Callbacks;

  /// What a stream and its handler hold at least.
  static constexpr std::size_t kStreamBytes = 768;

  void SendSoon() final { WantOutput(); }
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
