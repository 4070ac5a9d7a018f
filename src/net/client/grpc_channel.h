// SPDX-License-Identifier: Apache-2.0
#pragma once

// Calls to one gRPC server, over as many connections as they need.
//
//   const auto thread = LoopThread::Start();
//   GrpcChannel channel(*thread, {.target = "127.0.0.1:8085"});
//   channel.Call({"/google.pubsub.v1.Publisher/Publish", absl::Seconds(20)},
//                ToGrpcPayload(request),
//                [](const GrpcStatus& status, std::string_view response) { ... });
//
// It connects with the first call. Calls wait in order while a connection is being made or all are
// full. When no connection can be made, they end with UNAVAILABLE and the cause, and so do new ones
// until the next attempt, which follows with exponential backoff.
//
// Threading: any thread; callbacks and handlers run on the loop's.
// Ownership: destroying the channel ends its calls with UNAVAILABLE and waits for their callbacks.
// Must not be destroyed on the loop's thread. Calls may be held for longer.
// Failure: each call ends exactly once.

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "env/backoff.h"
#include "net/client/grpc_channel_options.h"
#include "net/client/grpc_client_call.h"
#include "net/client/grpc_connection.h"
#include "net/client/loop_thread.h"
#include "net/memory_budget.h"
#include "net/payload.h"
#include "sluice/env/system.h"
#include "sluice/status.h"

namespace sluice::net {

class GrpcChannel final : private GrpcClientCall::Channel,
                          private GrpcConnection::Owner,
                          private LoopTask,
                          private Timer {
 public:
  /// `response` is there until the function returns; empty unless the status is OK.
  using Done = absl::AnyInvocable<void(const GrpcStatus& status, std::string_view response)>;
  using StatusDone = absl::AnyInvocable<void(const GrpcStatus& status)>;

  GrpcChannel(std::shared_ptr<LoopThread> thread, GrpcChannelOptions options);
  ~GrpcChannel() override;

  /// Sends a unary call whose message has its prefix (grpc_message.h).
  std::shared_ptr<GrpcClientCall> Call(GrpcRequest request, Payload message, Done done);
  /// The same for those who need the status alone, which saves a copy of the response.
  std::shared_ptr<GrpcClientCall> Call(GrpcRequest request, Payload message, StatusDone done);
  /// Begins a call with any number of messages in both directions.
  std::shared_ptr<GrpcClientCall> Open(GrpcRequest request,
                                       std::unique_ptr<GrpcResponseHandler> handler);

 private:
  struct Waiting {
    GrpcClientCall* call;
    std::size_t request_bytes;
  };
  static constexpr std::uint64_t kNotWaiting = 0;

  std::shared_ptr<GrpcClientCall> Start(GrpcRequest request, Payload only_message,
                                        std::unique_ptr<GrpcResponseHandler> handler);

  // For calls.
  Status OnBegin(GrpcClientCall* call) override;
  void FindToken(GrpcClientCall* call) override;
  void FindConnection(GrpcClientCall* call) override;
  void OnEnd(GrpcClientCall* call) override;

  // For connections.
  void OnRoom() override;
  void OnEnd(GrpcConnection* connection, const Status& cause) override;

  /// Gives waiting calls to connections, and makes one more when that is not enough.
  void Run() override;
  void OnTime() override { RunSoon(); }  // another attempt to connect may be made
  void RunSoon();
  void Wait(GrpcClientCall* call);
  void StopWaiting(std::uint64_t* place);
  GrpcConnection* LeastLoaded();
  void Connect();
  /// Ends all waiting calls.
  void Fail(const Status& cause);
  void Close();

  const std::shared_ptr<LoopThread> thread_;
  EventLoop* const loop_;
  const GrpcChannelOptions options_;
  const StatusOr<HostPort> target_;
  GrpcClientCall::Common common_;

  // The loop's thread.
  absl::flat_hash_map<GrpcClientCall*, std::uint64_t> calls_;  // with their place in `waiting_`
  std::map<std::uint64_t, Waiting> waiting_;                   // in order
  std::uint64_t last_place_ = 0;
  MemoryShare waiting_share_;  // the requests of those that wait
  std::vector<std::unique_ptr<GrpcConnection>> connections_;
  env::SystemRandom random_;
  env::Backoff backoff_;
  env::MonotonicTime connect_after_;  // the end of the backoff
  Status last_error_;
  bool is_running_soon_ = false;
};

}  // namespace sluice::net
