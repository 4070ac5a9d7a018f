// SPDX-License-Identifier: Apache-2.0
#include "net/byte_stream.h"

#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <system_error>

namespace sluice::net {

Status SocketError(int error) { return Unavailable("{}", std::system_category().message(error)); }

IoResult SocketStream::Handshake() {
  pollfd socket{socket_.get(), POLLOUT, 0};
  if (::poll(&socket, 1, 0) <= 0) return IoResult::kWantWrite;  // still connecting
  if ((socket.revents & (POLLERR | POLLHUP)) == 0) return IoResult::kDone;
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(socket_.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  return Fail(error);
}

IoResult SocketStream::Read(std::span<char> buffer, std::size_t* size) {
  while (true) {
    const ssize_t count = ::recv(socket_.get(), buffer.data(), buffer.size(), 0);
    if (count > 0) {
      *size = static_cast<std::size_t>(count);
      return IoResult::kDone;
    }
    if (count == 0) return IoResult::kEnd;
    if (errno == EINTR) continue;
    return errno == EAGAIN ? IoResult::kWantRead : Fail(errno);
  }
}

IoResult SocketStream::Write(Output* output) {
  while (output->size() > 0) {
    if (output->Send(socket_.get()) >= 0 || errno == EINTR) continue;
    return errno == EAGAIN ? IoResult::kWantWrite : Fail(errno);
  }
  return IoResult::kDone;
}

IoResult SocketStream::ShutdownWrite() {
  ::shutdown(socket_.get(), SHUT_WR);
  return IoResult::kDone;
}

Status SocketStream::error() const { return error_ == 0 ? absl::OkStatus() : SocketError(error_); }

IoResult SocketStream::Fail(int error) {
  error_ = error;
  return IoResult::kEnd;
}

}  // namespace sluice::net
