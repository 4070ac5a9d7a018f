// SPDX-License-Identifier: Apache-2.0
#pragma once

// The client side of an HTTP/2 connection. Opens one stream per request, up to the server's limit.
//
// Threading: the thread of the connection's loop.
// Ownership: owns its streams.
// Failure: streams that the server did not start are closed with REFUSED_STREAM, and may be retried
// elsewhere. When the connection closes, streams are deleted without OnClose.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "net/http2_endpoint.h"
#include "net/http2_options.h"
#include "net/http2_stream.h"

namespace sluice::net {

class Http2ClientSession final : public Http2Endpoint {
 public:
  class Owner {
   public:
    /// The server has sent its settings or acknowledged ours, or a stream has ended.
    virtual void OnCapacity() = 0;
    virtual void OnPingAck() = 0;

   protected:
    ~Owner() = default;
  };

  Http2ClientSession(const Http2Options& options, Owner* owner);

  /// The server has sent its settings, so it speaks HTTP/2.
  [[nodiscard]] bool is_ready() const { return is_ready_; }
  /// The server accepts no more streams, or the stream ids are exhausted.
  [[nodiscard]] bool is_closing() const;
  [[nodiscard]] std::size_t streams() const { return streams_open_; }
  /// Whether the server would accept another stream now.
  [[nodiscard]] bool HasCapacity() const;
  /// The error code and debug data of the server's GOAWAY; empty before it.
  [[nodiscard]] const std::string& closing_reason() const { return closing_reason_; }

  /// Sends request headers; the stream supplies the body. Requires: not is_closing().
  void Open(std::unique_ptr<Http2Stream> stream, HeaderFields fields);
  [[nodiscard]] bool IsEstablished() const override { return are_settings_acknowledged_; }
  /// GrpcConnection sends the pings, at a rate that servers accept.
  [[nodiscard]] bool HasOwnDeadlines() const override { return true; }
  /// The session finishes after its last stream.
  void BeginDrain() override;

  /// Returns and clears whether a frame was received.
  bool TakeReadActivity() { return std::exchange(has_read_activity_, false); }
  /// A stream sends a message after its first.
  void RecordMessageSent() { has_sent_message_ = true; }
  /// Returns and clears whether RecordMessageSent was called.
  bool TakeMessageSent() { return std::exchange(has_sent_message_, false); }

 private:
  struct Callbacks;  // for libnghttp2

  [[nodiscard]] Header KindOfHeader() const;
  void OnStreamClosed() override;
  void OnGoaway(const nghttp2_goaway& goaway);

  Owner* const owner_;
  std::vector<nghttp2_nv> fields_;  // of the request that is being opened
  std::size_t streams_open_ = 0;
  std::string closing_reason_;
  bool is_ready_ = false;
  bool are_settings_acknowledged_ = false;  // ours
  bool has_read_activity_ = false;
  bool has_sent_message_ = false;
};

}  // namespace sluice::net
