// SPDX-License-Identifier: Apache-2.0
#include "net/client/host_connector.h"

#include <utility>

namespace sluice::net {

HostConnector::HostConnector(EventLoop* loop, HostSettings settings, HostPort to,
                             env::MonotonicTime deadline)
    : loop_(loop), settings_(std::move(settings)), to_(std::move(to)), deadline_(deadline) {}

HostConnector::~HostConnector() {
  loop_->timers().Clear(this);
  loop_->Unschedule(this);
}

void HostConnector::Start(Done done) {
  done_ = std::move(done);
  loop_->timers().Set(this, deadline_);
  loop_->RunAtEnd(this);
}

void HostConnector::Run() {
  StatusOr<std::optional<Proxy>> proxy = ProxyFor(to_.host, settings_.proxy);
  if (!proxy.ok()) return Finish(proxy.status());
  proxy_ = *std::move(proxy);
  const HostPort& first = proxy_ ? proxy_->address : to_;
  lookup_ = std::make_unique<NameLookup>(loop_, first.host, first.port, settings_.name_servers);
  lookup_->Start(
      [this](StatusOr<std::vector<SocketAddress>> addresses) { Connect(std::move(addresses)); });
}

void HostConnector::Connect(StatusOr<std::vector<SocketAddress>> addresses) {
  if (!addresses.ok()) return Finish(addresses.status());
  connector_ = std::make_unique<SocketConnector>(loop_, *std::move(addresses));
  connector_->Start([this](StatusOr<UniqueFd> socket) { OpenTunnel(std::move(socket)); });
}

void HostConnector::OpenTunnel(StatusOr<UniqueFd> socket) {
  if (!socket.ok() || !proxy_) return Finish(std::move(socket));
  tunnel_ = std::make_unique<ProxyTunnel>(loop_, *std::move(socket), *proxy_, to_);
  tunnel_->Start([this](StatusOr<UniqueFd> open) { Finish(std::move(open)); });
}

void HostConnector::OnTimer() {
  const std::string to = to_.ToString();
  if (tunnel_ != nullptr) {
    return Finish(
        Unavailable("the proxy {} did not connect to {} in time", proxy_->address.ToString(), to));
  }
  const std::string first = proxy_ ? proxy_->address.ToString() : to;
  if (connector_ != nullptr) return Finish(Unavailable("{} did not accept in time", first));
  Finish(Unavailable("the name of {} was not found in time", first));
}

void HostConnector::Finish(StatusOr<UniqueFd> result) {
  loop_->timers().Clear(this);
  Done done = std::move(done_);
  done(std::move(result));
}

}  // namespace sluice::net
