// SPDX-License-Identifier: Apache-2.0
#include "net/http2_session.h"

#include <algorithm>
#include <array>
#include <utility>

#include "sluice/status.h"

namespace sluice::net {

struct Http2Session::Callbacks {
  static Http2Session& Self(void* user) {
    return static_cast<Http2Session&>(*static_cast<Http2Endpoint*>(user));
  }

  static bool IsRequest(const nghttp2_frame* frame) {
    return frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST;
  }

  static int OnBegin(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
    if (!IsRequest(frame)) return 0;
    Http2Session& self = Self(user);
    self.BeginHeaders();
    self.is_refusing_ = self.IsMemoryTight();
    if (self.is_refusing_) {
      // Tells the client that nothing was processed, so that it can retry.
      return nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id,
                                       NGHTTP2_REFUSED_STREAM);
    }
    return 0;
  }

  static int OnHeader(nghttp2_session* /*session*/, const nghttp2_frame* frame,
                      const std::uint8_t* name, std::size_t name_size, const std::uint8_t* value,
                      std::size_t value_size, std::uint8_t /*flags*/, void* user) {
    if (!IsRequest(frame)) return 0;  // request trailers are ignored
    const bool is_added = Self(user).AddField({reinterpret_cast<const char*>(name), name_size},
                                              {reinterpret_cast<const char*>(value), value_size});
    return is_added ? 0 : NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;  // resets the stream
  }

  static int OnFrame(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
    Http2Session& self = Self(user);
    // libnghttp2 accepts an acknowledgement only after the peer's own settings.
    if (frame->hd.type == NGHTTP2_SETTINGS && (frame->hd.flags & NGHTTP2_FLAG_ACK) != 0) {
      self.is_established_ = true;
    }
    if (frame->hd.type == NGHTTP2_PING) self.OnPing(frame->ping);
    if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA) return 0;
    if (IsRequest(frame) && !self.is_refusing_) {
      std::unique_ptr<Http2Stream> created = self.factory_->MakeStream(self.headers_);
      nghttp2_session_set_stream_user_data(session, frame->hd.stream_id, created.get());
      self.Add(std::move(created), frame->hd.stream_id);
    }
    Http2Stream* const stream = StreamOf(session, frame->hd.stream_id);
    if (stream == nullptr) return 0;
    const bool is_end = (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    self.Deliver(IsRequest(frame) ? Header::kFirst : Header::kNone, is_end, stream);
    return 0;
  }

  // libnghttp2 sends pings before other frames, so the ping that confirms the first GOAWAY can only
  // be submitted after that has been sent.
  static int OnGoawaySent(nghttp2_session* session, const nghttp2_goaway& goaway) {
    constexpr std::int32_t kNoLastStream = 0x7fffffff;
    if (goaway.last_stream_id != kNoLastStream) return 0;
    return nghttp2_submit_ping(session, NGHTTP2_FLAG_NONE, kDrainPingData.data());
  }

  static int OnSent(nghttp2_session* session, const nghttp2_frame* frame, void* /*user*/) {
    if (frame->hd.type == NGHTTP2_GOAWAY) return OnGoawaySent(session, frame->goaway);
    if ((frame->hd.flags & NGHTTP2_FLAG_END_STREAM) == 0) return 0;
    if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA) return 0;
    Http2Stream* const stream = StreamOf(session, frame->hd.stream_id);
    if (stream != nullptr && !HasPeerEnded(*stream)) DeliverRespondedEarly(stream);
    return 0;
  }

  static const nghttp2_session_callbacks* All() {
    static const nghttp2_session_callbacks* const callbacks = [] {
      nghttp2_session_callbacks* all = nullptr;
      SLUICE_CHECK(nghttp2_session_callbacks_new(&all) == 0, "out of memory");
      SetCallbacks(all);
      nghttp2_session_callbacks_set_on_begin_headers_callback(all, OnBegin);
      nghttp2_session_callbacks_set_on_header_callback(all, OnHeader);
      nghttp2_session_callbacks_set_on_frame_recv_callback(all, OnFrame);
      nghttp2_session_callbacks_set_on_frame_send_callback(all, OnSent);
      return all;
    }();
    return callbacks;
  }

  static const nghttp2_option* Options() {
    static const nghttp2_option* const options = [] {
      nghttp2_option* const all = MakeOptions();
      // Clients reset every call that they cancel, so a busy one does it often.
      nghttp2_option_set_stream_reset_rate_limit(all, kResetsAtOnceMax, kResetsPerSecondMax);
      return all;
    }();
    return options;
  }

  // Identifies the ping that follows the first GOAWAY.
  static constexpr std::array<std::uint8_t, 8> kDrainPingData{'t', 'h', 'e', ' ',
                                                              'e', 'n', 'd', '.'};

 private:
  static constexpr std::uint64_t kResetsAtOnceMax = 20'000;
  static constexpr std::uint64_t kResetsPerSecondMax = 2'000;
};

Http2Session::Http2Session(const Http2Options& options, const MemoryBudget* budget,
                           Factory* factory)
    : Http2Endpoint(options), budget_(budget), factory_(factory) {
  SLUICE_CHECK(
      nghttp2_session_server_new3(&nghttp2, Callbacks::All(), static_cast<Http2Endpoint*>(this),
                                  Callbacks::Options(), allocator_.functions()) == 0,
      "out of memory");
  allocator_.SetBaseline();
  const auto settings = std::to_array<nghttp2_settings_entry>({
      {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, options.streams_max},
      {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE,
       static_cast<std::uint32_t>(options.stream_window_bytes)},
      {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, options.header_bytes_max},
#if NGHTTP2_VERSION_NUM >= 0x014100  // 1.65, from which Http2Stream::SendHeaders needs this
      {NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1},
#endif
  });
  nghttp2_submit_settings(nghttp2, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(nghttp2, NGHTTP2_FLAG_NONE, 0,
                                        options.connection_window_bytes);
}

void Http2Session::BeginDrain() {
  if (std::exchange(is_draining_, true)) {
    SendFinalGoaway();
  } else {
    nghttp2_submit_shutdown_notice(nghttp2);
  }
  WantOutput();
}

// After the ack of the drain ping, every call that the peer started before GOAWAY has arrived.
void Http2Session::OnPing(const nghttp2_ping& ping) {
  if (!is_draining_ || (ping.hd.flags & NGHTTP2_FLAG_ACK) == 0) return;
  const auto& mark = Callbacks::kDrainPingData;
  if (std::equal(mark.begin(), mark.end(), ping.opaque_data)) SendFinalGoaway();
}

void Http2Session::SendFinalGoaway() {
  if (std::exchange(has_sent_final_goaway_, true)) return;
  nghttp2_submit_goaway(nghttp2, NGHTTP2_FLAG_NONE,
                        nghttp2_session_get_last_proc_stream_id(nghttp2), NGHTTP2_NO_ERROR, nullptr,
                        0);
}

// A drain does not wait for clients to close the streams that have their response.
bool Http2Session::IsFinished() const {
  return Http2Endpoint::IsFinished() ||
         (has_sent_final_goaway_ && nghttp2_session_want_write(nghttp2) == 0 && HaveAllResponded());
}

void Http2Session::Cancel() {
  is_draining_ = true;
  StopStreams();
  SendFinalGoaway();
  WantOutput();
}

}  // namespace sluice::net
