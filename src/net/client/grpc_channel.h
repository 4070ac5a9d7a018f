// SPDX-License-Identifier: Apache-2.0
#pragma once

// A gRPC channel to one server, over as many connections as its calls need.
//
//   const auto thread = LoopThread::Start();
//   GrpcChannel channel(*thread, {.target = "127.0.0.1:8085"});
//   channel.Call({"/google.pubsub.v1.Publisher/Publish", absl::Seconds(20)},
//                ToGrpcPayload(request),
//                [](const GrpcStatus& status, std::string_view response) { ... });
//
// Connects on the first call. Calls queue in order while it is connecting or all connections are
// full. If connecting fails, they fail with UNAVAILABLE and the cause, and so do new calls until
// the next attempt, which follows with exponential backoff.
//
// Threading: any thread; callbacks and handlers run on the loop's thread.
// Ownership: the destructor fails open calls with UNAVAILABLE and waits for their callbacks. It
// must not run on the loop's thread. Calls may outlive the channel.
// Failure: each call finishes exactly once.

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
  /// `response` is valid until the function returns; empty unless the status is OK.
  using Done = absl::AnyInvocable<void(const GrpcStatus& status, std::string_view response)>;
  using StatusDone = absl::AnyInvocable<void(const GrpcStatus& status)>;

  GrpcChannel(std::shared_ptr<LoopThread> thread, GrpcChannelOptions options);
  ~GrpcChannel() override;

  /// Starts a unary call with a length-prefixed message (grpc_message.h).
  std::shared_ptr<GrpcClientCall> Call(GrpcRequest request, Payload message, Done done);
  /// The same for callers that need only the status, which saves a copy of the response.
  std::shared_ptr<GrpcClientCall> Call(GrpcRequest request, Payload message, StatusDone done);
  /// Starts a bidirectional streaming call.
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
  bool ReplaceToken(std::string_view authorization) override;
  void FindConnection(GrpcClientCall* call) override;
  void OnEnd(GrpcClientCall* call) override;

  // For connections.
  void OnCapacity() override;
  void OnEnd(GrpcConnection* connection, const Status& cause) override;

  /// Assigns queued calls to connections, and opens another connection if necessary.
  void Run() override;
  void OnTimer() override { ScheduleRun(); }  // the connect backoff has expired
  void ScheduleRun();
  void Wait(GrpcClientCall* call);
  void StopWaiting(std::uint64_t* key);
  GrpcConnection* LeastLoaded();
  void Connect();
  /// Fails all queued calls.
  void Fail(const Status& cause);
  void Close();

  const std::shared_ptr<LoopThread> thread_;
  EventLoop* const loop_;
  const GrpcChannelOptions options_;
  const StatusOr<HostPort> target_;
  GrpcClientCall::Common common_;

  // Used by the loop's thread only.
  absl::flat_hash_map<GrpcClientCall*, std::uint64_t> calls_;  // with their key in `waiting_`
  std::map<std::uint64_t, Waiting> waiting_;                   // in order
  std::uint64_t last_key_ = 0;
  MemoryShare waiting_share_;  // the requests of queued calls
  std::vector<std::unique_ptr<GrpcConnection>> connections_;
  env::SystemRandom random_;
  env::Backoff backoff_;
  env::MonotonicTime connect_after_;  // the end of the backoff
  Status last_error_;
  bool is_next_plain_ = false;
  bool is_run_scheduled_ = false;
};

}  // namespace sluice::net
