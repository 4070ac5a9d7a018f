// SPDX-License-Identifier: Apache-2.0
#pragma once

// A gRPC call as a client has it, unary or a stream. It waits for a token and a connection, sends
// what it has, and ends exactly once: with the server's status, at its deadline, by Cancel, or
// because the server cannot be reached.
//
// A call that a server did not begin is sent again, on another connection if there is one. Nothing
// else is: the caller knows whether a repetition does harm.
//
// Threading: Send, AwaitDrained, HalfClose, Cancel and Resume from any thread, in the order of
// each; the rest is on the loop's thread, as is the handler. Ownership: shared between the channel,
// until the call ends, and whoever holds it, for any time.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "absl/container/inlined_vector.h"
#include "absl/functional/any_invocable.h"
#include "net/client/grpc_client_stream.h"
#include "net/client/grpc_request.h"
#include "net/client/grpc_response.h"
#include "net/client/http2_client_session.h"
#include "net/event_loop.h"
#include "net/grpc_wire.h"
#include "net/payload.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/status.h"

namespace sluice::net {

/// Hears of one call, on the loop's thread. Must not block, and not destroy the channel.
class GrpcResponseHandler {
 public:
  virtual ~GrpcResponseHandler() = default;
  /// The response has begun, and is more than a status.
  virtual void OnHeader() {}
  /// A message, there until the function returns.
  virtual void OnMessage(std::string_view message) = 0;
  /// What waits to be sent has become little again.
  virtual void OnDrained() {}
  /// The call is over. The handler is destroyed next.
  virtual void OnEnd(const GrpcStatus& status) = 0;
};

class GrpcClientCall final : public std::enable_shared_from_this<GrpcClientCall>,
                             private GrpcClientStream::User,
                             private LoopTask,
                             private Timer {
 public:
  /// What a call uses of its channel, on the loop's thread.
  class Channel {
   public:
    /// The call begins. A status that is not OK ends it.
    virtual Status OnBegin(GrpcClientCall* call) = 0;
    /// Finds the value of `authorization`: SetToken follows, from any thread.
    virtual void FindToken(GrpcClientCall* call) = 0;
    /// Finds a connection: Open follows.
    virtual void FindConnection(GrpcClientCall* call) = 0;
    /// The channel forgets the call.
    virtual void OnEnd(GrpcClientCall* call) = 0;

   protected:
    ~Channel() = default;
  };

  /// What all calls of a channel have in common; outlives them.
  struct Common {
    EventLoop* loop = nullptr;
    Channel* channel = nullptr;
    std::string scheme;
    std::string authority;
    std::string user_agent;
    std::size_t message_bytes_max = 0;
    bool needs_tokens = false;
  };

  GrpcClientCall(const Common* common, GrpcRequest request,
                 std::unique_ptr<GrpcResponseHandler> handler);
  ~GrpcClientCall() override;

  /// Queues a message that has its prefix (grpc_message.h).
  void Send(Payload message);
  /// OnDrained follows when little of what was sent so far still waits, also if that is so now.
  void AwaitDrained();
  /// No more messages follow.
  void HalfClose();
  /// Ends the call with CANCELLED unless it is over. The server may have done it nevertheless.
  void Cancel();
  /// Both when the call is over. Whether a server may have begun with it.
  [[nodiscard]] bool was_sent() const { return attempts_ > 0; }
  /// Whether its connection ended before the response did.
  [[nodiscard]] bool was_cut_off() const { return was_cut_off_; }
  /// Within OnMessage: brings no more messages until Resume. The server is slowed down when the
  /// stream's window is full.
  void Pause() { is_paused_ = true; }
  void Resume();

  // --- For the channel ---
  /// Begins a call whose first message may be known already. Requires: called once, first.
  void Start(Payload only_message = {});
  void SetToken(StatusOr<std::string> authorization);
  /// Sends the call on this connection, which takes calls. `reason`: why the connection has ended,
  /// when it has; outlives the session.
  void Open(Http2ClientSession* session, const std::string* reason);
  void End(GrpcStatus status);
  [[nodiscard]] const GrpcRequest& request() const { return request_; }
  /// What is kept of the request.
  [[nodiscard]] std::size_t request_bytes() const { return kept_bytes_; }

 private:
  /// Calls the function on the loop's thread unless the call is over by then.
  void Post(absl::AnyInvocable<void(GrpcClientCall&)> function);
  void Run() override;  // begins the call
  void OnTime() override;

  void OnHeader(const HeaderBlock& header, bool is_all) override;
  void OnTrailers(const HeaderBlock& trailers) override;
  void OnHeaderTooLarge(std::size_t bytes_max) override;
  void OnData(std::string_view bytes) override;
  void OnEnd() override;
  void OnDrained() override;
  void OnReset(std::uint32_t code) override;
  void OnLost(const std::string& reason) override;

  /// Hands out messages, then the status when it is known.
  void Deliver(std::string_view bytes);
  void KeepOrForget();
  void Forget();

  const Common* const common_;
  const GrpcRequest request_;
  std::unique_ptr<GrpcResponseHandler> handler_;
  std::shared_ptr<GrpcClientCall> self_;  // until the call is over
  std::mutex mutex_;
  EventLoop* loop_;  // guarded: null when the call is over

  std::string authorization_;
  env::MonotonicTime deadline_ = env::MonotonicTime::max();
  GrpcClientStream* stream_ = nullptr;     // while there is one
  Http2ClientSession* session_ = nullptr;  // of the stream
  GrpcResponse response_;
  // The request's messages, while the call may have to be sent again.
  absl::InlinedVector<Payload, 1> kept_;
  std::size_t kept_bytes_ = 0;
  std::size_t unaccepted_bytes_ = 0;  // came while paused; the stream's window is shut for them
  int attempts_ = 0;
  bool may_repeat_ = true;
  bool is_half_closed_ = false;
  bool is_paused_ = false;
  bool is_over_ = false;
  bool was_cut_off_ = false;
};

}  // namespace sluice::net
