// SPDX-License-Identifier: Apache-2.0
#include "net/client/name_lookup.h"

#include <ares.h>
#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/time.h>

#include <algorithm>
#include <chrono>
#include <cstring>
#include <utility>

namespace sluice::net {
namespace {

constexpr std::size_t kAddressesMax = 16;  // more are not tried anyway
// The timeout doubles with each try, and late responses still count. The first is short, so that a
// silent name server leaves time to ask the next one within a connect timeout.
constexpr int kQueryTimeoutMs = 250;
constexpr int kTriesMax = 6;

SocketAddress WithPort(const sockaddr* address, socklen_t length, std::uint16_t port) {
  if (address->sa_family == AF_INET) {
    sockaddr_in v4{};
    std::memcpy(&v4, address, sizeof v4);
    v4.sin_port = htons(port);
    return {reinterpret_cast<const sockaddr*>(&v4), sizeof v4};
  }
  SLUICE_CHECK(length == sizeof(sockaddr_in6), "only addresses of the Internet are looked up");
  sockaddr_in6 v6{};
  std::memcpy(&v6, address, sizeof v6);
  v6.sin6_port = htons(port);
  return {reinterpret_cast<const sockaddr*>(&v6), sizeof v6};
}

}  // namespace

// Watches a socket of c-ares for as long as c-ares needs it.
class NameLookup::Socket final : public FdWatcher {
 public:
  Socket(NameLookup* lookup, int fd) : lookup_(lookup), fd_(fd) {}
  ~Socket() {
    if (is_watched_) lookup_->loop_->Unwatch(fd_, this);
  }

  [[nodiscard]] int fd() const { return fd_; }
  void WaitFor(std::uint32_t events) {
    if (is_watched_) return lookup_->loop_->Rewatch(fd_, events, this);
    // If it cannot be added to epoll, the query times out.
    is_watched_ = lookup_->loop_->Watch(fd_, events, this);
  }

 private:
  void OnReady(std::uint32_t events) override {
    constexpr auto kReadable = static_cast<std::uint32_t>(EPOLLIN | EPOLLERR | EPOLLHUP);
    const bool can_read = (events & kReadable) != 0;
    const bool can_write = (events & static_cast<std::uint32_t>(EPOLLOUT)) != 0;
    lookup_->Process(can_read ? fd_ : ARES_SOCKET_BAD, can_write ? fd_ : ARES_SOCKET_BAD);
  }

  NameLookup* const lookup_;
  const int fd_;
  bool is_watched_ = false;
};

NameLookup::NameLookup(EventLoop* loop, std::string host, std::uint16_t port, std::string servers)
    : loop_(loop), host_(std::move(host)), port_(port), servers_(std::move(servers)) {}

NameLookup::~NameLookup() {
  loop_->timers().Clear(this);
  if (channel_ != nullptr) ares_destroy(channel_);  // ends queries by OnResult, closes sockets
}

void NameLookup::Start(Done done) {
  done_ = std::move(done);
  const std::string literal = host_ == "localhost" ? std::string("127.0.0.1") : host_;
  if (const auto address = SocketAddress::OfLiteral(literal, port_)) {
    result_ = std::vector<SocketAddress>{*address};
    has_result_ = true;
  } else if (Status status = Open(); !status.ok()) {
    result_ = std::move(status);
    has_result_ = true;
  } else {
    ares_addrinfo_hints hints{};
    hints.ai_family = AF_UNSPEC;
    hints.ai_socktype = SOCK_STREAM;
    ares_getaddrinfo(channel_, host_.c_str(), nullptr, &hints, OnResult, this);
  }
  Continue();
}

Status NameLookup::Open() {
  ares_options options{};
  options.timeout = kQueryTimeoutMs;
  options.tries = kTriesMax;
  options.sock_state_cb = OnSocketState;
  options.sock_state_cb_data = this;
  const int mask = ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES | ARES_OPT_SOCK_STATE_CB;
  int error = ares_init_options(&channel_, &options, mask);
  if (error != ARES_SUCCESS) channel_ = nullptr;
  if (error == ARES_SUCCESS && !servers_.empty()) {
    error = ares_set_servers_ports_csv(channel_, servers_.c_str());
  }
  if (error == ARES_SUCCESS) return {};
  return Unavailable("the name {} cannot be looked up: {}", host_, ares_strerror(error));
}

void NameLookup::OnSocketState(void* self, int fd, int wants_read, int wants_write) {
  auto& lookup = *static_cast<NameLookup*>(self);
  auto& sockets = lookup.sockets_;
  auto found = std::find_if(sockets.begin(), sockets.end(),
                            [fd](const auto& socket) { return socket->fd() == fd; });
  if (wants_read == 0 && wants_write == 0) {
    if (found != sockets.end()) sockets.erase(found);
    return;
  }
  if (found == sockets.end()) {
    found = sockets.insert(sockets.end(), std::make_unique<Socket>(&lookup, fd));
  }
  std::uint32_t events = 0;
  if (wants_read != 0) events |= EPOLLIN;
  if (wants_write != 0) events |= EPOLLOUT;
  (*found)->WaitFor(events);
}

void NameLookup::OnResult(void* self, int status, int /*timeouts*/, ares_addrinfo* result) {
  auto& lookup = *static_cast<NameLookup*>(self);
  lookup.has_result_ = true;
  if (status != ARES_SUCCESS) {
    lookup.result_ =
        Unavailable("the name {} was not found: {}", lookup.host_, ares_strerror(status));
    return;
  }
  std::vector<SocketAddress> addresses;
  for (const ares_addrinfo_node* node = result->nodes;
       node != nullptr && addresses.size() < kAddressesMax; node = node->ai_next) {
    addresses.push_back(WithPort(node->ai_addr, node->ai_addrlen, lookup.port_));
  }
  ares_freeaddrinfo(result);
  if (addresses.empty()) {
    lookup.result_ = Unavailable("the name {} has no address", lookup.host_);
  } else {
    lookup.result_ = std::move(addresses);
  }
}

void NameLookup::Process(int readable, int writable) {
  ares_process_fd(channel_, readable, writable);
  Continue();
}

void NameLookup::Continue() {
  if (has_result_) {
    loop_->timers().Clear(this);
    Done done = std::move(done_);
    return done(std::move(result_));
  }
  timeval wait{};
  if (ares_timeout(channel_, nullptr, &wait) == nullptr) return;
  // One millisecond more, since c-ares compares with a coarser clock.
  loop_->timers().Set(this, loop_->now() + std::chrono::seconds(wait.tv_sec) +
                                std::chrono::microseconds(wait.tv_usec) +
                                std::chrono::milliseconds(1));
}

void NameLookup::OnTimer() { Process(ARES_SOCKET_BAD, ARES_SOCKET_BAD); }

}  // namespace sluice::net
