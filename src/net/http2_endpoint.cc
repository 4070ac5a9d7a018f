// SPDX-License-Identifier: Apache-2.0
#include "net/http2_endpoint.h"

#include <utility>

#include "sluice/status.h"

namespace sluice::net {

struct Http2Endpoint::Callbacks {
  static int OnData(nghttp2_session* session, std::uint8_t /*flags*/, std::int32_t id,
                    const std::uint8_t* data, std::size_t size, void* /*user*/) {
    nghttp2_session_consume_connection(session, size);
    Http2Stream* const stream = StreamOf(session, id);
    if (stream != nullptr) stream->OnData({reinterpret_cast<const char*>(data), size});
    return 0;
  }

  static int OnClose(nghttp2_session* session, std::int32_t id, std::uint32_t error, void* user) {
    Http2Stream* const stream = StreamOf(session, id);
    if (stream == nullptr) return 0;
    auto& self = *static_cast<Http2Endpoint*>(user);
    stream->OnClose(error);
    self.Delete(stream);
    self.OnStreamClosed();
    return 0;
  }
};

void Http2Endpoint::SetCallbacks(nghttp2_session_callbacks* callbacks) {
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, Callbacks::OnData);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, Callbacks::OnClose);
  nghttp2_session_callbacks_set_send_data_callback(callbacks, Http2Stream::SendBody);
}

nghttp2_option* Http2Endpoint::MakeOptions() {
  nghttp2_option* options = nullptr;
  SLUICE_CHECK(nghttp2_option_new(&options) == 0, "out of memory");
  nghttp2_option_set_no_auto_window_update(options, 1);
  nghttp2_option_set_no_closed_streams(options, 1);
  // Error details list failed acknowledgements by id, possibly thousands.
  constexpr std::size_t kSentHeaderBytesMax = std::size_t{4} << 20;
  nghttp2_option_set_max_send_header_block_length(options, kSentHeaderBytesMax);
  return options;
}

Http2Endpoint::~Http2Endpoint() {
  while (streams_ != nullptr) Delete(streams_);
  nghttp2_session_del(nghttp2);
}

void Http2Endpoint::Receive(std::string_view bytes) {
  if (is_broken_) return;
  const auto* const data = reinterpret_cast<const std::uint8_t*>(bytes.data());
  accounted_bytes_ = held_bytes();
  // Fails if the peer does not speak HTTP/2, or floods us with pings or settings. Other errors are
  // reported in frames.
  if (nghttp2_session_mem_recv(nghttp2, data, bytes.size()) < 0) is_broken_ = true;
  if (HasTooManyQueuedFrames()) {
    is_broken_ = true;
    CloseConnection();  // without GOAWAY, which the peer would not read
  }
}

// libnghttp2 limits only the acknowledgements in its queue. Resets, and responses for streams that
// the peer has reset, accumulate for as long as the peer sends and does not read.
bool Http2Endpoint::HasTooManyQueuedFrames() const {
  constexpr std::size_t kFramesPerStream = 4;  // header, trailers, window update, reset
  // More than a single read can provoke, so a peer that reads its input stays below.
  constexpr std::size_t kOtherFramesMax = 65'536;
  return nghttp2_session_get_outbound_queue_size(nghttp2) >
         kOtherFramesMax + kFramesPerStream * stream_count_;
}

void Http2Endpoint::Produce(Output* to) {
  output = to;
  while (!is_broken_ && !to->IsHigh()) {
    const std::uint8_t* data = nullptr;
    const ssize_t size = nghttp2_session_mem_send(nghttp2, &data);
    if (size < 0) is_broken_ = true;
    if (size <= 0) break;
    to->Add({reinterpret_cast<const char*>(data), static_cast<std::size_t>(size)});
  }
  output = nullptr;
}

void Http2Endpoint::Ping() {
  nghttp2_submit_ping(nghttp2, NGHTTP2_FLAG_NONE, nullptr);
  WantOutput();
}

bool Http2Endpoint::IsFinished() const {
  return is_broken_ ||
         (nghttp2_session_want_read(nghttp2) == 0 && nghttp2_session_want_write(nghttp2) == 0);
}

bool Http2Endpoint::HaveAllResponded() const {
  for (const Http2Stream* stream = streams_; stream != nullptr; stream = stream->next_) {
    if (!stream->has_responded_) return false;
  }
  return streams_ != nullptr;
}

bool Http2Endpoint::AddField(std::string_view name, std::string_view value) {
  constexpr std::size_t kFieldBytes = 32;  // as the protocol counts a field's size
  header_bytes_ += name.size() + value.size() + kFieldBytes;
  if (header_bytes_ > options_.header_bytes_max) return false;
  headers_.Add(name, value);
  return true;
}

void Http2Endpoint::BeginHeaders() {
  constexpr std::size_t kKeptBytesMax = std::size_t{8} * 1024;
  if (header_bytes_ > kKeptBytesMax) std::exchange(headers_, {});  // assigning keeps the buffer
  headers_.Clear();
  header_bytes_ = 0;
  // Compressed headers can expand a thousandfold, so one read can exceed the whole budget.
  constexpr std::size_t kUnaccountedBytesMax = std::size_t{256} * 1024;
  if (held_bytes() > accounted_bytes_ + kUnaccountedBytesMax) {
    accounted_bytes_ = held_bytes();
    AccountNow();
  }
}

void Http2Endpoint::Add(std::unique_ptr<Http2Stream> stream, std::int32_t id) {
  Http2Stream* const added = stream.release();
  added->link_ = this;
  added->id_ = id;
  added->next_ = streams_;
  if (streams_ != nullptr) streams_->previous_ = added;
  streams_ = added;
  ++stream_count_;
  stream_bytes += kStreamBytes;
}

void Http2Endpoint::Deliver(Header header, bool is_end, Http2Stream* stream) {
  if (is_end) stream->has_peer_ended_ = true;
  if (header == Header::kFirst) stream->OnHeaders(headers_);
  if (header == Header::kTrailers) stream->OnTrailers(headers_);
  if (is_end) stream->OnEnd();
}

void Http2Endpoint::StopStreams() {
  for (Http2Stream* stream = streams_; stream != nullptr;) {
    std::exchange(stream, stream->next_)->OnStop();
  }
}

void Http2Endpoint::Delete(Http2Stream* stream) {
  --stream_count_;
  stream_bytes -= kStreamBytes + stream->held_bytes_ + stream->queue_.held_bytes();
  if (stream->next_ != nullptr) stream->next_->previous_ = stream->previous_;
  (stream->previous_ != nullptr ? stream->previous_->next_ : streams_) = stream->next_;
  delete stream;
}

}  // namespace sluice::net
