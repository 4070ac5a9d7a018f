// SPDX-License-Identifier: Apache-2.0
#pragma once

// The client side of a unary or streaming gRPC call. It waits for a token and a connection, sends
// its messages, and finishes exactly once: with the server's status, at its deadline, by Cancel, or
// because the server is unreachable.
//
// A call that the server did not start is retried transparently, on another connection if there is
// one. Nothing else is retried, since only the caller knows whether that is safe.
//
// Threading: Send, AwaitDrained, HalfClose, Cancel and Resume from any thread, ordered per thread;
// the rest, and the handler, on the loop's thread.
// Ownership: shared by the channel, until the call finishes, and by the caller, for any time.

#include <cstddef>
#include <cstdint>
#include <memory>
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
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::net {

/// The callbacks of one call, on the loop's thread. They must not block or destroy the channel.
class GrpcResponseHandler {
 public:
  virtual ~GrpcResponseHandler() = default;
  /// The response headers have arrived. Not called for a trailers-only response.
  virtual void OnHeader() {}
  /// `message` is valid until the function returns.
  virtual void OnMessage(std::string_view message) = 0;
  /// The send queue has dropped below its high watermark.
  virtual void OnDrained() {}
  /// The call has finished. The handler is destroyed next.
  virtual void OnEnd(const GrpcStatus& status) = 0;
};

class GrpcClientCall final : public std::enable_shared_from_this<GrpcClientCall>,
                             private GrpcClientStream::Listener,
                             private LoopTask,
                             private Timer {
 public:
  /// The channel's interface to its calls, on the loop's thread.
  class Channel {
   public:
    /// The call starts. An error fails it.
    virtual Status OnBegin(GrpcClientCall* call) = 0;
    /// Finds the value of `authorization`: SetToken follows, from any thread.
    virtual void FindToken(GrpcClientCall* call) = 0;
    /// As CallCredentials::Replace.
    virtual bool ReplaceToken(std::string_view authorization) = 0;
    /// Finds a connection: Open follows.
    virtual void FindConnection(GrpcClientCall* call) = 0;
    /// The call has finished and must be unregistered.
    virtual void OnEnd(GrpcClientCall* call) = 0;

   protected:
    ~Channel() = default;
  };

  /// State shared by the calls of a channel; outlives them.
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

  /// Queues a length-prefixed message (grpc_message.h).
  void Send(Payload message);
  /// OnDrained follows once the send queue is below its high watermark, even if it already is.
  void AwaitDrained();
  /// No more messages follow.
  void HalfClose();
  /// Fails an unfinished call with CANCELLED. The server may still process it.
  void Cancel();
  /// Whether a server may have started the call. Requires: the call has finished.
  [[nodiscard]] bool was_sent() const { return attempts_ > 0; }
  /// Whether the connection closed before the response was complete. Requires the same.
  [[nodiscard]] bool was_disconnected() const { return was_disconnected_; }
  /// When the latest bytes of a response message arrived, even if that message is incomplete.
  [[nodiscard]] env::MonotonicTime last_data_at() const { return last_data_at_; }
  /// Within OnMessage: stops delivering messages until Resume. The server gets backpressure when
  /// the stream's window is full.
  void Pause() { is_paused_ = true; }
  void Resume();

  // --- For the channel ---
  /// Starts the call, with its only message if it is unary. Requires: called once, first.
  void Start(Payload only_message = {});
  void SetToken(StatusOr<std::string> authorization);
  /// Sends the call on a session that accepts calls. `reason` outlives the session, and holds the
  /// cause once the connection has closed.
  void Open(Http2ClientSession* session, const std::string* reason);
  void End(GrpcStatus status);
  [[nodiscard]] const GrpcRequest& request() const { return request_; }
  /// The size of the buffered request messages.
  [[nodiscard]] std::size_t request_bytes() const { return retry_buffer_bytes_; }

 private:
  /// Runs the function on the loop's thread, unless the call has finished by then.
  void Post(absl::AnyInvocable<void(GrpcClientCall&)> function);
  void Run() override;  // begins the call
  void OnTimer() override;

  void OnHeader(const HeaderBlock& header, bool is_end_stream) override;
  void OnTrailers(const HeaderBlock& trailers) override;
  void OnHeaderTooLarge(std::size_t bytes_max) override;
  void OnData(std::string_view bytes) override;
  void OnEnd() override;
  void OnDrained() override;
  void OnReset(std::uint32_t code) override;
  void OnLost(const std::string& reason) override;

  /// Delivers messages, then the status once it is known.
  void Deliver(std::string_view bytes);
  void LimitRetryBuffer();
  void ClearRetryBuffer();

  const Common* const common_;
  const GrpcRequest request_;
  std::unique_ptr<GrpcResponseHandler> handler_;
  std::shared_ptr<GrpcClientCall> self_;  // until the call finishes
  env::Mutex mutex_;
  EventLoop* loop_ ABSL_GUARDED_BY(mutex_);  // null once the call has finished

  std::string authorization_;
  env::MonotonicTime deadline_ = env::MonotonicTime::max();
  env::MonotonicTime last_data_at_ = env::MonotonicTime::min();
  GrpcClientStream* stream_ = nullptr;     // while there is one
  Http2ClientSession* session_ = nullptr;  // of the stream
  GrpcResponse response_;
  // The request messages, for as long as the call may be retried.
  absl::InlinedVector<Payload, 1> retry_buffer_;
  std::size_t retry_buffer_bytes_ = 0;
  std::size_t unaccepted_bytes_ = 0;  // received while paused; window update withheld
  int attempts_ = 0;
  bool may_retry_ = true;
  bool is_half_closed_ = false;
  bool is_paused_ = false;
  bool is_finished_ = false;
  bool was_disconnected_ = false;
  bool may_have_begun_ = false;
};

}  // namespace sluice::net
