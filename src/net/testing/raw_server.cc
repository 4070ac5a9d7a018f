// SPDX-License-Identifier: Apache-2.0
#include "net/testing/raw_server.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/time.h>

#include <array>
#include <cerrno>
#include <cstddef>

#include "net/grpc_framing.h"
#include "net/testing/loopback.h"
#include "sluice/status.h"

namespace sluice::net::testing {
namespace {

constexpr std::size_t kFrameHeadBytes = 9;

std::string Number(std::uint32_t number, int bytes) {
  std::string out;
  for (int i = bytes - 1; i >= 0; --i) out += static_cast<char>(number >> (8 * i) & 255U);
  return out;
}

std::uint32_t ParseNumber(std::string_view bytes) {
  std::uint32_t number = 0;
  for (const char c : bytes) number = number << 8U | static_cast<unsigned char>(c);
  return number;
}

std::uint8_t* Bytes(const std::string& text) {
  return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
}

}  // namespace

RawConnection::RawConnection(UniqueFd socket, int number)
    : socket_(std::move(socket)), number_(number) {
  const timeval wait{10, 0};
  ::setsockopt(socket_.get(), SOL_SOCKET, SO_RCVTIMEO, &wait, sizeof wait);
  constexpr std::size_t kTableBytes = 4096;
  SLUICE_CHECK(nghttp2_hd_deflate_new(&deflater_, kTableBytes) == 0 &&
                   nghttp2_hd_inflate_new(&inflater_) == 0,
               "out of memory");
}

RawConnection::~RawConnection() {
  nghttp2_hd_deflate_del(deflater_);
  nghttp2_hd_inflate_del(inflater_);
}

std::string RawConnection::ReadSome() {
  std::array<char, 16 * 1024> buffer;
  const ssize_t got = ::recv(socket_.get(), buffer.data(), buffer.size(), 0);
  SLUICE_CHECK(got >= 0 || errno != EAGAIN, "the client sends or closes within ten seconds");
  return {buffer.data(), static_cast<std::size_t>(got > 0 ? got : 0)};
}

void RawConnection::Write(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent <= 0) return;  // the client has left
    bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
}

void RawConnection::WriteFrame(std::uint8_t type, std::uint8_t flags, std::int32_t stream,
                               std::string_view payload) {
  std::string frame = Number(static_cast<std::uint32_t>(payload.size()), 3);
  frame += static_cast<char>(type);
  frame += static_cast<char>(flags);
  frame += Number(static_cast<std::uint32_t>(stream), 4);
  frame += payload;
  Write(frame);
}

bool RawConnection::Fill(std::size_t bytes) {
  while (input_.size() < bytes) {
    const std::string more = ReadSome();
    if (more.empty()) return false;
    input_ += more;
  }
  return true;
}

void RawConnection::Begin(const std::vector<nghttp2_settings_entry>& settings) {
  if (Fill(NGHTTP2_CLIENT_MAGIC_LEN)) input_.erase(0, NGHTTP2_CLIENT_MAGIC_LEN);
  std::string payload;
  for (const nghttp2_settings_entry& entry : settings) {
    payload += Number(static_cast<std::uint32_t>(entry.settings_id), 2) + Number(entry.value, 4);
  }
  WriteFrame(NGHTTP2_SETTINGS, NGHTTP2_FLAG_NONE, 0, payload);
  WriteFrame(NGHTTP2_SETTINGS, NGHTTP2_FLAG_ACK, 0, "");
}

std::optional<Frame> RawConnection::Read() {
  if (!Fill(kFrameHeadBytes)) return std::nullopt;
  const std::size_t size = ParseNumber(std::string_view(input_).substr(0, 3));
  if (!Fill(kFrameHeadBytes + size)) return std::nullopt;
  Frame frame;
  frame.type = static_cast<std::uint8_t>(input_[3]);
  frame.flags = static_cast<std::uint8_t>(input_[4]);
  frame.stream = static_cast<std::int32_t>(ParseNumber(std::string_view(input_).substr(5, 4)));
  frame.payload = input_.substr(kFrameHeadBytes, size);
  input_.erase(0, kFrameHeadBytes + size);
  if (frame.type == NGHTTP2_HEADERS) Inflate(frame.payload);
  return frame;
}

// Our client sends headers in one frame, without padding and priority.
void RawConnection::Inflate(const std::string& block) {
  fields_.clear();
  const std::uint8_t* next = Bytes(block);
  std::size_t left = block.size();
  int flags = 0;
  while ((flags & NGHTTP2_HD_INFLATE_FINAL) == 0) {
    nghttp2_nv field;
    const ssize_t used = nghttp2_hd_inflate_hd2(inflater_, &field, &flags, next, left, 1);
    SLUICE_CHECK(used >= 0, "the client compresses headers in order");
    next += used;
    left -= static_cast<std::size_t>(used);
    if ((flags & NGHTTP2_HD_INFLATE_EMIT) == 0) continue;
    fields_[std::string(reinterpret_cast<const char*>(field.name), field.namelen)] =
        std::string(reinterpret_cast<const char*>(field.value), field.valuelen);
  }
  nghttp2_hd_inflate_end_headers(inflater_);
}

std::string RawConnection::Field(const std::string& name) const {
  const auto found = fields_.find(name);
  return found == fields_.end() ? std::string() : found->second;
}

std::optional<Frame> RawConnection::ReadUntil(std::uint8_t type) {
  std::optional<Frame> frame = Read();
  while (frame && frame->type != type) frame = Read();
  return frame;
}

std::int32_t RawConnection::ReadRequest() {
  while (const std::optional<Frame> frame = Read()) {
    const bool can_end = frame->type == NGHTTP2_DATA || frame->type == NGHTTP2_HEADERS;
    if (can_end && (frame->flags & NGHTTP2_FLAG_END_STREAM) != 0) return frame->stream;
  }
  return 0;
}

std::int64_t RawConnection::ReadWindow(std::int32_t stream) {
  std::optional<Frame> frame = ReadUntil(NGHTTP2_WINDOW_UPDATE);
  while (frame && frame->stream != stream) frame = ReadUntil(NGHTTP2_WINDOW_UPDATE);
  return frame ? ParseNumber(frame->payload) : 0;
}

void RawConnection::SendHeader(std::int32_t stream, const Fields& fields, bool is_end) {
  std::vector<nghttp2_nv> converted;
  for (const auto& [name, value] : fields) {
    converted.push_back(
        {Bytes(name), Bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE});
  }
  std::string block(nghttp2_hd_deflate_bound(deflater_, converted.data(), converted.size()), '\0');
  const ssize_t size = nghttp2_hd_deflate_hd(deflater_, Bytes(block), block.size(),
                                             converted.data(), converted.size());
  SLUICE_CHECK(size >= 0, "the header fits");
  block.resize(static_cast<std::size_t>(size));
  const int flags = NGHTTP2_FLAG_END_HEADERS | (is_end ? NGHTTP2_FLAG_END_STREAM : 0);
  WriteFrame(NGHTTP2_HEADERS, static_cast<std::uint8_t>(flags), stream, block);
}

void RawConnection::Respond(std::int32_t stream, std::string_view message) {
  SendHeader(stream, {{":status", "200"}, {"content-type", "application/grpc"}}, false);
  WriteFrame(NGHTTP2_DATA, NGHTTP2_FLAG_NONE, stream, ToGrpcPayload(message).view());
  SendHeader(stream, {{"grpc-status", "0"}}, true);
}

void RawConnection::Reset(std::int32_t stream, std::uint32_t code) {
  WriteFrame(NGHTTP2_RST_STREAM, NGHTTP2_FLAG_NONE, stream, Number(code, 4));
}

void RawConnection::Goaway(std::int32_t last_stream, std::uint32_t code, std::string_view reason) {
  WriteFrame(
      NGHTTP2_GOAWAY, NGHTTP2_FLAG_NONE, 0,
      Number(static_cast<std::uint32_t>(last_stream), 4) + Number(code, 4) + std::string(reason));
}

RawServer::RawServer(Serve serve)
    : serve_(std::move(serve)), stop_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  Listening listening = ListenOnLoopback();
  listening_ = std::move(listening.socket);
  port_ = listening.port;
  accepting_ = std::thread([this] { Accept(); });
}

RawServer::~RawServer() {
  const std::uint64_t one = 1;
  SLUICE_CHECK(::write(stop_.get(), &one, sizeof one) == sizeof one, "an event can be counted");
  accepting_.join();
  for (std::thread& thread : threads_) thread.join();
}

void RawServer::Accept() {
  while (true) {
    std::array<pollfd, 2> ready{{{listening_.get(), POLLIN, 0}, {stop_.get(), POLLIN, 0}}};
    ::poll(ready.data(), ready.size(), -1);
    if (ready[1].revents != 0) return;
    UniqueFd socket(::accept4(listening_.get(), nullptr, nullptr, SOCK_CLOEXEC));
    if (!socket) continue;
    threads_.emplace_back([this, number = connections_++, socket = std::move(socket)]() mutable {
      RawConnection connection(std::move(socket), number);
      serve_(connection);
    });
  }
}

}  // namespace sluice::net::testing
