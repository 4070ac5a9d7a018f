// SPDX-License-Identifier: Apache-2.0
#include "net/testing/raw_client.h"

#include <sys/socket.h>
#include <sys/time.h>

#include <cerrno>
#include <cstddef>

#include "net/testing/loopback.h"
#include "sluice/status.h"

namespace sluice::net::testing {
namespace {

constexpr std::size_t kHeadBytes = 9;

std::uint32_t ReadNumber(std::string_view bytes) {
  std::uint32_t number = 0;
  for (const char c : bytes) number = number << 8U | static_cast<unsigned char>(c);
  return number;
}

void AppendNumber(std::uint32_t number, int bytes, std::string* out) {
  for (int i = bytes - 1; i >= 0; --i) *out += static_cast<char>(number >> (8 * i) & 255U);
}

// A string of HPACK, not compressed: its length with seven bits, then the bytes.
void AppendText(std::string_view text, std::string* out) {
  constexpr std::size_t kPrefixMax = 127;
  if (text.size() < kPrefixMax) {
    *out += static_cast<char>(text.size());
  } else {
    *out += static_cast<char>(kPrefixMax);
    std::size_t rest = text.size() - kPrefixMax;
    for (; rest >= 128; rest /= 128) *out += static_cast<char>(128 + rest % 128);
    *out += static_cast<char>(rest);
  }
  *out += text;
}

}  // namespace

std::uint32_t Frame::ErrorCode() const {
  const std::size_t offset = type == NGHTTP2_GOAWAY ? 4 : 0;
  return ReadNumber(std::string_view(payload).substr(offset, 4));
}

RawClient::RawClient(int port) : socket_(ConnectToLoopback(port)) {
  const timeval wait{10, 0};
  ::setsockopt(socket_.get(), SOL_SOCKET, SO_RCVTIMEO, &wait, sizeof wait);
  SLUICE_CHECK(nghttp2_hd_inflate_new(&inflater_) == 0, "out of memory");
}

RawClient::~RawClient() { nghttp2_hd_inflate_del(inflater_); }

void RawClient::Write(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent <= 0) return;  // the server has closed; its output can still be read
    bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
}

void RawClient::WriteFrame(std::uint8_t type, std::uint8_t flags, std::int32_t stream,
                           std::string_view payload) {
  std::string frame;
  AppendNumber(static_cast<std::uint32_t>(payload.size()), 3, &frame);
  frame += static_cast<char>(type);
  frame += static_cast<char>(flags);
  AppendNumber(static_cast<std::uint32_t>(stream), 4, &frame);
  frame += payload;
  Write(frame);
}

void RawClient::Begin() {
  Write(NGHTTP2_CLIENT_MAGIC);
  WriteFrame(NGHTTP2_SETTINGS, NGHTTP2_FLAG_NONE, 0, "");
  ReadUntil(NGHTTP2_SETTINGS);
  WriteFrame(NGHTTP2_SETTINGS, NGHTTP2_FLAG_ACK, 0, "");
}

void RawClient::Open(std::int32_t stream, std::string_view path, const Fields& fields,
                     std::uint8_t flags) {
  Fields all{{":method", "POST"},    {":scheme", "http"}, {":path", std::string(path)},
             {":authority", "test"}, {"te", "trailers"},  {"content-type", "application/grpc"}};
  for (const auto& [name, value] : fields) {
    bool is_replaced = false;
    for (auto& usual : all) {
      if (usual.first != name) continue;
      usual.second = value;
      is_replaced = true;
    }
    if (!is_replaced) all.emplace_back(name, value);
  }
  std::string block;
  for (const auto& [name, value] : all) {
    block += '\0';  // literal, not indexed, with a new name
    AppendText(name, &block);
    AppendText(value, &block);
  }
  WriteFrame(NGHTTP2_HEADERS, flags, stream, block);
}

void RawClient::Data(std::int32_t stream, std::string_view bytes, bool is_end) {
  constexpr std::size_t kFrameBytesMax = 16'384;
  for (; bytes.size() > kFrameBytesMax; bytes.remove_prefix(kFrameBytesMax)) {
    WriteFrame(NGHTTP2_DATA, NGHTTP2_FLAG_NONE, stream, bytes.substr(0, kFrameBytesMax));
  }
  WriteFrame(NGHTTP2_DATA, is_end ? NGHTTP2_FLAG_END_STREAM : NGHTTP2_FLAG_NONE, stream, bytes);
}

std::optional<Frame> RawClient::Read() {
  std::string head(kHeadBytes, '\0');
  const ssize_t got = ::recv(socket_.get(), head.data(), head.size(), MSG_WAITALL);
  SLUICE_CHECK(got >= 0 || errno != EAGAIN, "the server sends or closes within ten seconds");
  if (got != static_cast<ssize_t>(head.size())) return std::nullopt;
  const std::string_view view = head;
  Frame frame{static_cast<std::uint8_t>(head[3]), static_cast<std::uint8_t>(head[4]),
              static_cast<std::int32_t>(ReadNumber(view.substr(5))),
              std::string(ReadNumber(view.substr(0, 3)), '\0')};
  if (!frame.payload.empty() && ::recv(socket_.get(), frame.payload.data(), frame.payload.size(),
                                       MSG_WAITALL) != static_cast<ssize_t>(frame.payload.size())) {
    return std::nullopt;
  }
  return frame;
}

std::optional<Frame> RawClient::ReadUntil(std::uint8_t type) {
  for (std::optional<Frame> frame = Read(); frame; frame = Read()) {
    RawResponse skipped;  // decoded anyway, since later headers refer to earlier ones
    if (frame->type == NGHTTP2_HEADERS) Inflate(*frame, &skipped);
    if (frame->type == type) return frame;
  }
  return std::nullopt;
}

RawResponse RawClient::ReadResponse(std::int32_t stream) {
  RawResponse response;
  while (!response.is_ended && !response.reset) {
    const std::optional<Frame> frame = Read();
    if (!frame) break;
    if (frame->type == NGHTTP2_HEADERS) Inflate(*frame, &response);
    if (frame->stream != stream) continue;
    if (frame->type == NGHTTP2_DATA) response.data += frame->payload;
    if (frame->type == NGHTTP2_RST_STREAM) response.reset = frame->ErrorCode();
    const bool has_end = frame->type == NGHTTP2_HEADERS || frame->type == NGHTTP2_DATA;
    if (has_end && (frame->flags & NGHTTP2_FLAG_END_STREAM) != 0) response.is_ended = true;
  }
  return response;
}

void RawClient::Inflate(const Frame& frame, RawResponse* response) {
  const auto* in = reinterpret_cast<const std::uint8_t*>(frame.payload.data());
  std::size_t size = frame.payload.size();
  for (int flags = 0; (flags & NGHTTP2_HD_INFLATE_FINAL) == 0;) {
    nghttp2_nv field;
    const ssize_t used = nghttp2_hd_inflate_hd2(inflater_, &field, &flags, in, size, 1);
    SLUICE_CHECK(used >= 0, "the server's headers can be read");
    in += used;
    size -= static_cast<std::size_t>(used);
    if ((flags & NGHTTP2_HD_INFLATE_EMIT) == 0) continue;
    response->fields[std::string(reinterpret_cast<char*>(field.name), field.namelen)] =
        std::string(reinterpret_cast<char*>(field.value), field.valuelen);
  }
  nghttp2_hd_inflate_end_headers(inflater_);
}

}  // namespace sluice::net::testing
