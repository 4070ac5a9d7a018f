// SPDX-License-Identifier: Apache-2.0
#include "net/testing/name_server.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <cstddef>
#include <utility>

#include "sluice/status.h"

namespace sluice::net::testing {
namespace {

constexpr std::size_t kHeaderBytes = 12;

}  // namespace

NameServer::NameServer(std::map<std::string, std::vector<Address>> names)
    : names_(std::move(names)),
      socket_(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)),
      stop_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  SLUICE_CHECK(::bind(socket_.get(), generic, size) == 0 &&
                   ::getsockname(socket_.get(), generic, &size) == 0,
               "a loopback port is free");
  port_ = ntohs(address.sin_port);
  thread_ = std::thread([this] { Serve(); });
}

NameServer::~NameServer() {
  const std::uint64_t one = 1;
  SLUICE_CHECK(::write(stop_.get(), &one, sizeof one) == sizeof one, "an event can be counted");
  thread_.join();
}

std::string NameServer::address() const { return "127.0.0.1:" + std::to_string(port_); }

void NameServer::Serve() {
  while (true) {
    std::array<pollfd, 2> ready{{{socket_.get(), POLLIN, 0}, {stop_.get(), POLLIN, 0}}};
    ::poll(ready.data(), ready.size(), -1);
    if (ready[1].revents != 0) return;
    std::string query(1500, '\0');
    sockaddr_in from{};
    auto* const generic = reinterpret_cast<sockaddr*>(&from);
    socklen_t size = sizeof from;
    const ssize_t got =
        ::recvfrom(socket_.get(), query.data(), query.size(), MSG_DONTWAIT, generic, &size);
    if (got <= static_cast<ssize_t>(kHeaderBytes)) continue;
    query.resize(static_cast<std::size_t>(got));
    ++queries_;
    const std::string response = ResponseTo(query);
    ::sendto(socket_.get(), response.data(), response.size(), 0, generic, size);
  }
}

// The query section again, then the addresses (RFC 1035).
std::string NameServer::ResponseTo(const std::string& query) const {
  std::string name;
  std::size_t at = kHeaderBytes;
  while (at < query.size() && query[at] != '\0') {
    const auto length = static_cast<std::size_t>(query[at]);
    if (!name.empty()) name += '.';
    name += query.substr(at + 1, length);
    at += length + 1;
  }
  const std::string question = query.substr(kHeaderBytes, at + 5 - kHeaderBytes);
  const bool is_for_v4 = question[question.size() - 3] == 1;
  const auto found = names_.find(name);
  const std::size_t count = found != names_.end() && is_for_v4 ? found->second.size() : 0;
  std::string response = query.substr(0, 2);
  response += '\x81';                                   // a response
  response += found != names_.end() ? '\x80' : '\x83';  // or: there is no such name
  response += {'\0', '\1', '\0', static_cast<char>(count), '\0', '\0', '\0', '\0'};
  response += question;
  for (std::size_t i = 0; i < count; ++i) {
    const Address& address = found->second[i];
    // The name of the question, type A, class IN, a minute, four bytes.
    response += {'\xc0', '\x0c', '\0', '\1', '\0', '\1', '\0', '\0', '\0', '\x3c', '\0', '\4'};
    response.append(address.begin(), address.end());
  }
  return response;
}

}  // namespace sluice::net::testing
