// SPDX-License-Identifier: Apache-2.0
#include "sluice/gcp/channel_pool.h"

#include <utility>

#include "base/server_address.h"
#include "net/client/grpc_channel.h"
#include "service_connection.h"

namespace sluice::gcp {
namespace {

/// Replaces a URL by its host and port. Other targets are left to the transport.
StatusOr<ServiceAddress> WithoutScheme(ServiceAddress address) {
  if (SchemeOf(address.target) == UrlScheme::kNone) return address;
  SLUICE_ASSIGN_OR_RETURN(const ServerAddress server,
                          ServerAddress::Parse("the address of a service", address.target));
  const bool is_plaintext = address.credentials.kind == Credentials::Kind::kPlaintext;
  if (is_plaintext != (server.scheme == UrlScheme::kHttp)) {
    return InvalidArgument("the address {} contradicts its credentials, which {}", address.target,
                           is_plaintext ? "are for plaintext" : "need TLS; use https://");
  }
  address.target = server.host_port();
  return address;
}

}  // namespace

struct ChannelPool::Slot {
  std::unique_ptr<net::GrpcChannel> channel;
  std::atomic<int> calls{0};
};

ChannelPool::ChannelPool(ServiceAddress address, std::unique_ptr<ServiceConnection> service,
                         std::vector<std::unique_ptr<Slot>> slots, Choice choice)
    : address_(std::move(address)),
      service_(std::move(service)),
      slots_(std::move(slots)),
      grpc_slots_(std::make_unique<GrpcSlot[]>(slots_.size())),
      choice_(choice) {}
ChannelPool::~ChannelPool() = default;

StatusOr<std::unique_ptr<ChannelPool>> ChannelPool::Make(const ServiceAddress& address,
                                                         int channels, Choice choice) {
  return MakeWith(address, channels, choice, net::GrpcChannelOptions().connections_max);
}

StatusOr<std::unique_ptr<ChannelPool>> ChannelPool::MakeLimited(const ServiceAddress& address,
                                                                int channels) {
  return MakeWith(address, channels, Choice::kLeastLoaded, /*connections_per_channel=*/1);
}

StatusOr<std::unique_ptr<ChannelPool>> ChannelPool::MakeWith(const ServiceAddress& address,
                                                             int channels, Choice choice,
                                                             std::size_t connections_per_channel) {
  if (channels < 1) {
    return InvalidArgument("a channel pool needs at least 1 channel, not {}", channels);
  }
  SLUICE_ASSIGN_OR_RETURN(ServiceAddress resolved, WithoutScheme(address));
  SLUICE_ASSIGN_OR_RETURN(std::unique_ptr<ServiceConnection> service,
                          ServiceConnection::Make(resolved));
  std::vector<std::unique_ptr<Slot>> slots;
  for (int i = 0; i < channels; ++i) {
    slots.push_back(std::make_unique<Slot>());
    slots.back()->channel = service->MakeChannel(connections_per_channel);
  }
  return std::unique_ptr<ChannelPool>(
      new ChannelPool(std::move(resolved), std::move(service), std::move(slots), choice));
}

net::GrpcChannel& ChannelPool::transport(std::size_t index) const {
  return *slots_[index]->channel;
}

net::EventLoop& ChannelPool::loop() const { return *service_->loop(); }

const std::string& ChannelPool::quota_project() const { return service_->quota_project(); }

std::size_t ChannelPool::Acquire() {
  const std::size_t begin = next_.fetch_add(1, std::memory_order_relaxed) % slots_.size();
  std::size_t best = begin;
  if (choice_ == Choice::kLeastLoaded) {
    // The search starts at another channel each time, which distributes calls between equal loads.
    int best_calls = slots_[begin]->calls.load(std::memory_order_relaxed);
    for (std::size_t i = 1; i < slots_.size() && best_calls > 0; ++i) {
      const std::size_t index = (begin + i) % slots_.size();
      const int calls = slots_[index]->calls.load(std::memory_order_relaxed);
      if (calls >= best_calls) continue;
      best = index;
      best_calls = calls;
    }
  }
  slots_[best]->calls.fetch_add(1, std::memory_order_relaxed);
  return best;
}

void ChannelPool::Release(std::size_t index) {
  slots_[index]->calls.fetch_sub(1, std::memory_order_relaxed);
}

}  // namespace sluice::gcp
