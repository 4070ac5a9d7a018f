// SPDX-License-Identifier: Apache-2.0
#pragma once

// A fixed number of channels to one service, each with its own connections. A connection carries
// about a hundred concurrent calls (the usual stream limit of HTTP/2 servers); a channel opens more
// when its connections are full, unless the pool is from MakeLimited. The channels of a pool share
// one thread.
//
// Threading: any thread. Ownership: acquired channels must be released before the pool is
// destroyed, which must not happen in a callback of a call.

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "sluice/gcp/service_address.h"
#include "sluice/status.h"

namespace grpc {
class Channel;
}  // namespace grpc

namespace sluice::net {
class EventLoop;
class GrpcChannel;
}  // namespace sluice::net

namespace sluice::gcp {

class ServiceConnection;

/// Distributes calls over the channels of one service. The clients of this library share a pool.
class ChannelPool {
 public:
  enum class Choice : unsigned char { kLeastLoaded, kRoundRobin };

  /// Does not connect: a channel connects with its first call. Errors: INVALID_ARGUMENT when
  /// `channels` is below 1, or a URL, key file or quota project is unusable; FAILED_PRECONDITION
  /// when there are no application default credentials; NOT_FOUND for the file of trusted
  /// certificates; UNAVAILABLE when the system has no more descriptors.
  static StatusOr<std::unique_ptr<ChannelPool>> Make(const ServiceAddress& address, int channels,
                                                     Choice choice = Choice::kLeastLoaded);
  /// Like Make, but each channel has only one connection. When that is full, calls wait for it, and
  /// the wait counts towards their timeout.
  static StatusOr<std::unique_ptr<ChannelPool>> MakeLimited(const ServiceAddress& address,
                                                            int channels);
  ~ChannelPool();

  [[nodiscard]] std::size_t size() const { return slots_.size(); }
  /// A channel of gRPC C++ to the same service, for generated stubs. It is created on first use.
  /// Requires the library `sluice_gcp_grpc`, the only one here that needs gRPC C++.
  [[nodiscard]] const std::shared_ptr<grpc::Channel>& channel(std::size_t index) const;

  /// Selects a channel for one call, which counts towards its load until `Release`.
  std::size_t Acquire();
  void Release(std::size_t index);

  // For the clients of this library.
  [[nodiscard]] net::GrpcChannel& transport(std::size_t index) const;
  /// Of the thread on which the calls of all channels end.
  [[nodiscard]] net::EventLoop& loop() const;
  /// The project that is billed for the calls; empty: that of the identity.
  [[nodiscard]] const std::string& quota_project() const;

 private:
  struct Slot;
  /// Made by `channel`.
  struct GrpcSlot {
    std::once_flag once;
    std::shared_ptr<grpc::Channel> channel;
  };
  static StatusOr<std::unique_ptr<ChannelPool>> MakeWith(const ServiceAddress& address,
                                                         int channels, Choice choice,
                                                         std::size_t connections_per_channel);
  ChannelPool(ServiceAddress address, std::unique_ptr<ServiceConnection> service,
              std::vector<std::unique_ptr<Slot>> slots, Choice choice);

  const ServiceAddress address_;
  const std::unique_ptr<ServiceConnection> service_;  // used by the channels
  const std::vector<std::unique_ptr<Slot>> slots_;
  const std::unique_ptr<GrpcSlot[]> grpc_slots_;
  const Choice choice_;
  std::atomic<std::size_t> next_{0};
};

}  // namespace sluice::gcp
