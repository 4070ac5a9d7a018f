// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handler of a call with one request and one response, which may come later and from any
// thread. It lives until its work is done, also when the client has left, and accounts for its
// memory until then.
//
// Threading: Done, is_over and deadline from any thread; the rest on the loop's.
// Ownership: made with new by a GrpcMethod; deletes itself.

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
  /// Nobody waits for the response any more.
  [[nodiscard]] bool is_over() const { return is_over_.load(std::memory_order_relaxed); }
  [[nodiscard]] env::MonotonicTime deadline() const { return deadline_; }

 protected:
  explicit GrpcUnaryCall(GrpcCall* call);
  virtual ~GrpcUnaryCall() = default;

  /// Keeps what it needs of the request. Anything but OK ends the call.
  virtual GrpcStatus Parse(std::string_view request) = 0;
  /// The memory that Parse has kept, if that can be more than the size of the request.
  [[nodiscard]] virtual std::size_t ParsedBytes() const { return 0; }
  /// Does the work, which leads to exactly one Done.
  virtual void Work() = 0;
  /// Nobody waits for the response of the work under way any more. It still leads to Done.
  virtual void OnLeft() {}
  /// Ends the call with what the work came to: Send and Finish, or Abort.
  virtual void Answer(GrpcCall* call) = 0;

  /// The work is done: Answer follows if somebody still waits. The object may be gone when it
  /// returns.
  void Done();

 private:
  void OnMessage(std::string_view message) final;
  void OnHalfClose() final;
  void OnOver() final;
  void Run() final;

  GrpcContext* const context_;
  GrpcCall* call_;  // while the request comes
  Token token_;     // while the work is under way
  const env::MonotonicTime deadline_;
  std::atomic<bool> is_over_ = false;
  bool has_request_ = false;
  bool is_working_ = false;
  std::size_t request_bytes_ = 0;
  MemoryShare share_;  // of work whose call is over
};

}  // namespace sluice::net
