// SPDX-License-Identifier: Apache-2.0
#pragma once

// The client's side of an HTTP/2 connection: opens streams, of which each is a request, as far as
// the server allows.
//
// Threading: the thread of the connection's loop.
// Ownership: owns its streams.
// Failure: streams that the server did not begin are closed with REFUSED_STREAM: their requests may
// be sent again elsewhere. When the connection ends, streams are deleted without OnClose.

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
    virtual void OnRoom() = 0;
    virtual void OnPingAnswered() = 0;

   protected:
    ~Owner() = default;
  };

  Http2ClientSession(const Http2Options& options, Owner* owner);

  /// The server has sent its settings, so it speaks HTTP/2.
  [[nodiscard]] bool is_ready() const { return is_ready_; }
  /// The server begins no more streams, or there are no more numbers for them.
  [[nodiscard]] bool is_closing() const;
  [[nodiscard]] std::size_t streams() const { return streams_open_; }
  /// Whether the server would begin one more stream now.
  [[nodiscard]] bool HasRoom() const;
  /// What the server said when it began to close; mostly nothing.
  [[nodiscard]] const std::string& closing_reason() const { return closing_reason_; }

  /// Sends a request whose body is up to the stream. Requires: not is_closing().
  void Open(std::unique_ptr<Http2Stream> stream, HeaderFields fields);
  [[nodiscard]] bool HasBegun() const override { return are_settings_acknowledged_; }
  /// Its connection pings, as often as servers like.
  [[nodiscard]] bool HasOwnDeadlines() const override { return true; }
  /// Ends when the last stream has ended.
  void BeginEnd() override;

  /// Whether something arrived since the last call.
  bool TakeHeard() { return std::exchange(is_heard_, false); }
  /// A stream sends a message after its first.
  void NoteMessage() { has_message_ = true; }
  /// Whether there was one since the last call.
  bool TakeMessage() { return std::exchange(has_message_, false); }

 private:
  struct Callbacks;  // what libnghttp2 calls

  [[nodiscard]] Header KindOfHeader() const;
  void OnStreamGone() override;
  void OnGoaway(const nghttp2_goaway& goaway);

  Owner* const owner_;
  std::vector<nghttp2_nv> fields_;  // of the request that is being opened
  std::size_t streams_open_ = 0;
  std::string closing_reason_;
  bool is_ready_ = false;
  bool are_settings_acknowledged_ = false;  // ours
  bool is_heard_ = false;
  bool has_message_ = false;
};

}  // namespace sluice::net
