// SPDX-License-Identifier: Apache-2.0
#include "net/client/http2_client_session.h"

#include <array>
#include <string_view>
#include <utility>

#include "net/client/quote.h"
#include "sluice/status.h"

namespace sluice::net {

struct Http2ClientSession::Callbacks {
  static Http2ClientSession& Self(void* user) {
    return static_cast<Http2ClientSession&>(*static_cast<Http2Endpoint*>(user));
  }

  static int OnBegin(nghttp2_session* /*session*/, const nghttp2_frame* /*frame*/, void* user) {
    Self(user).BeginHeaders();
    return 0;
  }

  static int OnHeader(nghttp2_session* session, const nghttp2_frame* frame,
                      const std::uint8_t* name, std::size_t name_size, const std::uint8_t* value,
                      std::size_t value_size, std::uint8_t /*flags*/, void* user) {
    const bool is_added = Self(user).AddField({reinterpret_cast<const char*>(name), name_size},
                                              {reinterpret_cast<const char*>(value), value_size});
    if (is_added) return 0;
    Http2Stream* const stream = StreamOf(session, frame->hd.stream_id);
    if (stream != nullptr) Self(user).DeliverHeaderTooLarge(stream);
    return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;  // resets the stream
  }

  static int OnFrame(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
    Http2ClientSession& self = Self(user);
    self.has_read_activity_ = true;
    if (frame->hd.type == NGHTTP2_SETTINGS) {
      self.is_ready_ = true;
      if ((frame->hd.flags & NGHTTP2_FLAG_ACK) != 0) self.are_settings_acknowledged_ = true;
      self.owner_->OnCapacity();
    }
    if (frame->hd.type == NGHTTP2_PING && (frame->hd.flags & NGHTTP2_FLAG_ACK) != 0) {
      self.owner_->OnPingAck();
    }
    if (frame->hd.type == NGHTTP2_GOAWAY) self.OnGoaway(frame->goaway);
    if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA) return 0;
    Http2Stream* const stream = StreamOf(session, frame->hd.stream_id);
    if (stream == nullptr) return 0;
    const bool is_end = (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    self.Deliver(frame->hd.type == NGHTTP2_HEADERS ? self.KindOfHeader() : Header::kNone, is_end,
                 stream);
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
      return all;
    }();
    return callbacks;
  }

  static const nghttp2_option* Options() {
    static const nghttp2_option* const options = MakeOptions();
    return options;
  }
};

Http2ClientSession::Http2ClientSession(const Http2Options& options, Owner* owner)
    : Http2Endpoint(options), owner_(owner) {
  SLUICE_CHECK(
      nghttp2_session_client_new3(&nghttp2, Callbacks::All(), static_cast<Http2Endpoint*>(this),
                                  Callbacks::Options(), allocator_.functions()) == 0,
      "out of memory");
  allocator_.SetBaseline();
  const std::array<nghttp2_settings_entry, 3> settings{{
      {NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
      {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE,
       static_cast<std::uint32_t>(options.stream_window_bytes)},
      {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, options.header_bytes_max},
  }};
  nghttp2_submit_settings(nghttp2, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(nghttp2, NGHTTP2_FLAG_NONE, 0,
                                        options.connection_window_bytes);
}

// A response may have informational headers before its own; trailers have no status.
Http2Endpoint::Header Http2ClientSession::KindOfHeader() const {
  const std::string_view status = headers_.Find(":status");
  if (status.empty()) return Header::kTrailers;
  return status.starts_with('1') ? Header::kNone : Header::kFirst;
}

bool Http2ClientSession::is_closing() const {
  return IsFinished() || nghttp2_session_check_request_allowed(nghttp2) == 0;
}

bool Http2ClientSession::HasCapacity() const {
  return is_ready_ && streams_open_ < nghttp2_session_get_remote_settings(
                                          nghttp2, NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS);
}

void Http2ClientSession::Open(std::unique_ptr<Http2Stream> stream, HeaderFields fields) {
  fields_.clear();
  for (const HeaderField& field : fields) fields_.push_back(ToNghttp2(field));
  const nghttp2_data_provider body = BodyOf(stream.get());
  const std::int32_t id =
      nghttp2_submit_request(nghttp2, nullptr, fields_.data(), fields_.size(), &body, stream.get());
  SLUICE_CHECK(id > 0, "out of memory, or the session is closing");
  Add(std::move(stream), id);
  ++streams_open_;
  WantOutput();
}

void Http2ClientSession::BeginDrain() {
  nghttp2_submit_goaway(nghttp2, NGHTTP2_FLAG_NONE, 0, NGHTTP2_NO_ERROR, nullptr, 0);
  WantOutput();
}

void Http2ClientSession::OnStreamClosed() {
  --streams_open_;
  owner_->OnCapacity();
}

void Http2ClientSession::OnGoaway(const nghttp2_goaway& goaway) {
  const std::string_view debug_data(reinterpret_cast<const char*>(goaway.opaque_data),
                                    goaway.opaque_data_len);
  closing_reason_ = nghttp2_http2_strerror(goaway.error_code);
  if (!debug_data.empty()) closing_reason_ += fmt::format(" ({})", Quote(debug_data));
  owner_->OnCapacity();
}

}  // namespace sluice::net
