// SPDX-License-Identifier: Apache-2.0
#pragma once

// A pool with a fixed number of gRPC channels to one service. Make one and pass it to the clients
// of this library, such as UnaryClient and Subscriber.
//
// Each channel has its own connections. A connection carries about a hundred concurrent calls (the
// usual stream limit of HTTP/2 servers). When its connections are full, a channel opens another, up
// to eight, unless the pool was made with MakeLimited.
//
// Threading: any thread may call the pool. All its channels share one background thread, "the
// pool's thread", on which the callbacks of calls run.
// Ownership: release every acquired channel before you destroy the pool. Never destroy the pool in
// the callback of a call.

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

  /// Makes a pool without connecting: each channel connects on its first call.
  /// Errors:
  /// - INVALID_ARGUMENT if `channels` is below 1, or if the URL, the key file or the quota project
  ///   is unusable.
  /// - FAILED_PRECONDITION if application default credentials are needed and none are found.
  /// - NOT_FOUND if the file of trusted certificates is missing.
  /// - UNAVAILABLE if the system has run out of file descriptors.
  static StatusOr<std::unique_ptr<ChannelPool>> Make(const ServiceAddress& address, int channels,
                                                     Choice choice = Choice::kLeastLoaded);
  /// Works like Make, but gives each channel only one connection. When that connection is full,
  /// further calls wait, and the wait counts towards their timeout.
  static StatusOr<std::unique_ptr<ChannelPool>> MakeLimited(const ServiceAddress& address,
                                                            int channels);
  ~ChannelPool();

  [[nodiscard]] std::size_t size() const { return slots_.size(); }
  /// Returns a gRPC C++ channel to the same service, for use with generated stubs. The channel is
  /// created on first use. If its credentials cannot be loaded, its calls fail.
  /// Requires: the program links `sluice_gcp_grpc`, the only library here that needs gRPC C++.
  [[nodiscard]] const std::shared_ptr<grpc::Channel>& channel(std::size_t index) const;

  /// Selects a channel for one call and returns its index. The call counts towards the load of that
  /// channel until you pass the index to `Release`.
  std::size_t Acquire();
  void Release(std::size_t index);

  // The next three functions are meant for the clients in this library, not for applications.
  [[nodiscard]] net::GrpcChannel& transport(std::size_t index) const;
  /// Returns the event loop of the pool's thread, on which the calls of all channels complete.
  [[nodiscard]] net::EventLoop& loop() const;
  /// Returns the project that is billed for the calls. If the result is empty, the project of the
  /// calling identity is billed.
  [[nodiscard]] const std::string& quota_project() const;

 private:
  struct Slot;
  /// A gRPC C++ channel, which `channel` creates on first use.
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
