// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the channels of a pool share: their thread, the trusted certificates, and the identity with
// which they call the service.
//
// Threading: any thread.
// Ownership: outlives its channels. Must not be destroyed on the thread of its channels.

#include <memory>
#include <string>

#include "net/client/grpc_channel.h"
#include "sluice/gcp/service_address.h"
#include "sluice/status.h"

namespace sluice::gcp {

class IdentifiedClient;

class ServiceConnection {
 public:
  /// Errors: those of ChannelPool::Make.
  static StatusOr<std::unique_ptr<ServiceConnection>> Make(const ServiceAddress& address);
  ServiceConnection(const ServiceConnection&) = delete;
  ServiceConnection& operator=(const ServiceConnection&) = delete;
  ~ServiceConnection();

  [[nodiscard]] std::unique_ptr<net::GrpcChannel> MakeChannel(std::size_t connections_max) const;
  [[nodiscard]] net::EventLoop* loop() const { return thread_->loop(); }
  /// The project that is billed for the calls; empty: that of the identity.
  [[nodiscard]] const std::string& quota_project() const;

 private:
  explicit ServiceConnection(std::shared_ptr<net::LoopThread> thread);

  const std::shared_ptr<net::LoopThread> thread_;
  std::unique_ptr<IdentifiedClient> tokens_;  // null without TLS and token
  net::GrpcChannelOptions options_;
};

}  // namespace sluice::gcp
