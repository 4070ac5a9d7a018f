// SPDX-License-Identifier: Apache-2.0
#include "net/client/proxy_tunnel.h"

#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <string_view>
#include <system_error>
#include <utility>

#include "net/client/quote.h"

namespace sluice::net {
namespace {

constexpr std::size_t kResponseBytesMax = std::size_t{256} * 1024;

bool IsTransient(int error) { return error == EAGAIN || error == EINTR; }

std::string RequestFor(const Proxy& proxy, const std::string& to) {
  std::string request = fmt::format("CONNECT {0} HTTP/1.1\r\nHost: {0}\r\n", to);
  if (!proxy.authorization.empty()) {
    request += fmt::format("Proxy-Authorization: {}\r\n", proxy.authorization);
  }
  return request + "Proxy-Connection: Keep-Alive\r\n\r\n";
}

}  // namespace

ProxyTunnel::ProxyTunnel(EventLoop* loop, UniqueFd socket, const Proxy& proxy, const HostPort& to)
    : loop_(loop),
      socket_(std::move(socket)),
      proxy_(proxy.address.ToString()),
      to_(to.ToString()),
      request_(RequestFor(proxy, to_)),
      response_({.header_bytes_max = kResponseBytesMax}) {
  response_.Reset({.expects_no_body = true});
}

ProxyTunnel::~ProxyTunnel() {
  if (is_watched_) loop_->Unwatch(socket_.get(), this);
}

void ProxyTunnel::Start(Done done) {
  done_ = std::move(done);
  is_watched_ = loop_->Watch(socket_.get(), EPOLLOUT, this);
  if (!is_watched_) Finish(Unavailable("cannot add a file descriptor to epoll"));
}

void ProxyTunnel::OnReady(std::uint32_t /*events*/) {
  const Status status = request_.empty() ? Read() : Write();
  if (!status.ok() || is_open_) Finish(status);
}

Status ProxyTunnel::Write() {
  const ssize_t sent = ::send(socket_.get(), request_.data(), request_.size(), MSG_NOSIGNAL);
  if (sent < 0) {
    if (IsTransient(errno)) return {};
    return Unavailable("the proxy {} cannot be written to: {}", proxy_,
                       std::generic_category().message(errno));
  }
  request_.erase(0, static_cast<std::size_t>(sent));
  if (request_.empty()) loop_->Rewatch(socket_.get(), EPOLLIN, this);
  return {};
}

Status ProxyTunnel::Read() {
  std::array<char, 1024> buffer;
  const ssize_t seen = ::recv(socket_.get(), buffer.data(), buffer.size(), MSG_PEEK);
  if (seen < 0 && IsTransient(errno)) return {};
  if (seen > 0) {
    const std::size_t used = response_.Read({buffer.data(), static_cast<std::size_t>(seen)});
    // The peeked bytes are available, so this read is complete.
    if (::recv(socket_.get(), buffer.data(), used, 0) != static_cast<ssize_t>(used))
      return Unavailable("the proxy {} cannot be read from", proxy_);
    if (!response_.is_done()) return {};
  }
  if (response_.status() >= 300) {
    return Unavailable("the proxy {} refuses to connect to {}: {}", proxy_, to_,
                       Quote(response_.status_text()));
  }
  is_open_ = response_.is_complete();
  if (is_open_) return {};
  if (response_.problem() == HttpResponseReader::Problem::kHeadTooLong) {
    return Unavailable("the proxy {} sent a header of more than {} bytes", proxy_,
                       kResponseBytesMax);
  }
  if (seen > 0) return Unavailable("the proxy {} did not respond in HTTP/1", proxy_);
  return Unavailable("the proxy {} closed the connection to {}", proxy_, to_);
}

void ProxyTunnel::Finish(const Status& status) {
  if (std::exchange(is_watched_, false)) loop_->Unwatch(socket_.get(), this);
  Done done = std::move(done_);
  if (!status.ok()) return done(status);
  UniqueFd socket = std::move(socket_);
  done(std::move(socket));
}

}  // namespace sluice::net
