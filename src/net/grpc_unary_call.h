// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handler of a unary call, whose response may come later and from any thread. It lives and
// accounts for its memory until its work is done, even if the call is cancelled.
//
// Threading: Done, is_cancelled and deadline from any thread; the rest on the loop's thread.
// Ownership: allocated with new by a GrpcMethod; deletes itself.

#include <atomic>
#include <cstddef>
#include <string_view>

#include "net/event_loop.h"
#include "net/grpc_call.h"
#include "net/grpc_handler.h"
#include "net/memory_budget.h"

namespace sluice::net {

class GrpcUnaryCall : public GrpcHandler, private LoopTask {
 public:
  [[nodiscard]] bool is_cancelled() const { return is_cancelled_.load(std::memory_order_relaxed); }
  [[nodiscard]] env::MonotonicTime deadline() const { return deadline_; }

 protected:
  explicit GrpcUnaryCall(GrpcCall* call);
  virtual ~GrpcUnaryCall() = default;

  /// Stores the request. An error finishes the call.
  virtual GrpcStatus Parse(std::string_view request) = 0;
  /// The memory that Parse has retained, if that can exceed the size of the request.
  [[nodiscard]] virtual std::size_t ParsedBytes() const { return 0; }
  /// Starts the work, which must call Done exactly once.
  virtual void Work() = 0;
  /// The call was cancelled while the work is in progress. The work must still call Done.
  virtual void OnAbandoned() {}
  /// Completes the call with the result: Send and Finish, or Abort.
  virtual void Respond(GrpcCall* call) = 0;

  /// Completes the work. Respond follows unless the call was cancelled. May delete this object.
  void Done();

 private:
  void OnMessage(std::string_view message) final;
  void OnHalfClose() final;
  void OnCancel() final;
  void Run() final;

  GrpcContext* const context_;
  GrpcCall* call_;  // while the request is being received
  Token token_;     // while the work is in progress
  const env::MonotonicTime deadline_;
  std::atomic<bool> is_cancelled_ = false;
  bool has_request_ = false;
  bool is_working_ = false;
  std::size_t request_bytes_ = 0;
  MemoryShare share_;  // charged after a cancellation
};

}  // namespace sluice::net
