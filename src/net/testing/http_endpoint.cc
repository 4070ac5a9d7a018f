// SPDX-License-Identifier: Apache-2.0
#include "net/testing/http_endpoint.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <array>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "sluice/status.h"

namespace sluice::net::testing {
namespace {

/// The size of the whole request, once its header is complete.
std::optional<std::size_t> SizeOf(const std::string& request) {
  const std::size_t end = request.find("\r\n\r\n");
  if (end == std::string::npos) return std::nullopt;
  std::size_t body_bytes = 0;
  constexpr std::string_view kLength = "\r\ncontent-length: ";
  const std::string header = absl::AsciiStrToLower(request.substr(0, end + 2));
  if (const std::size_t at = header.find(kLength); at != std::string::npos) {
    const std::size_t begin = at + kLength.size();
    SLUICE_CHECK(
        absl::SimpleAtoi(header.substr(begin, header.find("\r\n", begin) - begin), &body_bytes),
        "clients send valid lengths");
  }
  return end + 4 + body_bytes;
}

}  // namespace

HttpEndpoint::HttpEndpoint(Handler handler)
    : handler_(std::move(handler)), stop_(::eventfd(0, EFD_CLOEXEC)) {
  Listening listening = ListenOnLoopback();
  listening_ = std::move(listening.socket);
  port_ = listening.port;
  thread_ = std::thread([this] { Serve(); });
}

HttpEndpoint::~HttpEndpoint() {
  const std::uint64_t one = 1;
  SLUICE_CHECK(::write(stop_.get(), &one, sizeof one) == sizeof one, "an eventfd takes a number");
  thread_.join();
}

std::string HttpEndpoint::Url(std::string_view path) const {
  return fmt::format("http://127.0.0.1:{}{}", port_, path);
}

std::vector<std::string> HttpEndpoint::requests() const {
  const env::MutexLock lock(mutex_);
  return requests_;
}

void HttpEndpoint::Serve() {
  while (true) {
    std::array<pollfd, 2> waits{{{stop_.get(), POLLIN, 0}, {listening_.get(), POLLIN, 0}}};
    ::poll(waits.data(), waits.size(), -1);
    if (waits[0].revents != 0) return;
    UniqueFd connection(::accept4(listening_.get(), nullptr, nullptr, SOCK_CLOEXEC));
    if (connection) ServeOne(std::move(connection));
  }
}

void HttpEndpoint::ServeOne(UniqueFd connection) {
  std::string request;
  while (SizeOf(request).value_or(request.size() + 1) > request.size()) {
    std::array<pollfd, 2> waits{{{stop_.get(), POLLIN, 0}, {connection.get(), POLLIN, 0}}};
    ::poll(waits.data(), waits.size(), -1);
    if (waits[0].revents != 0) return;
    std::array<char, 4096> buffer;
    const ssize_t size = ::recv(connection.get(), buffer.data(), buffer.size(), 0);
    if (size <= 0) return;
    request.append(buffer.data(), static_cast<std::size_t>(size));
  }
  {
    const env::MutexLock lock(mutex_);
    requests_.push_back(request);
  }
  const std::string response = handler_(request);
  if (response.empty()) {
    silent_.push_back(std::move(connection));
    return;
  }
  // The client may have disconnected already, which is not an error.
  [[maybe_unused]] const ssize_t sent =
      ::send(connection.get(), response.data(), response.size(), MSG_NOSIGNAL);
}

std::string MakeHttpResponse(int status, std::string_view body) {
  return fmt::format("HTTP/1.1 {} Reason\r\nContent-Length: {}\r\n\r\n{}", status, body.size(),
                     body);
}

}  // namespace sluice::net::testing
