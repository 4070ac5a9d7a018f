// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sends unary gRPC calls, which have one request and one response. Each call is sent once, so
// retries are up to you. Use `Ask` if you need the response. Use `Send` if you need only the
// status, which saves parsing the response.
//
// Threading: any thread may call the client. Callbacks run on the ChannelPool's background thread
// and must not block. If several calls end at about the same time, their callbacks run back to
// back, so that a thread that waits for the results can take them together.
// Ownership: the client shares ownership of its pool. Call `Close` before you destroy the client;
// otherwise the destructor cancels the calls in flight. Never destroy the client, or the last
// reference to the pool, in a callback.
// Failure: each call ends exactly once, with the status from the service or from the transport.
// CANCELLED occurs only after you call Cancel or Close. A call that the server cancels ends with
// UNAVAILABLE.

#include <memory>
#include <span>
#include <string_view>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "sluice/gcp/channel_pool.h"
#include "sluice/gcp/method.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace google::protobuf {
class MessageLite;
}  // namespace google::protobuf
namespace sluice::net {
struct Payload;
}  // namespace sluice::net

namespace sluice::gcp {

inline constexpr Duration kCreateTimeoutDefault = absl::Seconds(20);
inline constexpr Duration kCloseLimitDefault = absl::Seconds(30);

/// A call in progress.
class PendingCall {
 public:
  virtual ~PendingCall() = default;
  /// Requests cancellation. The callback still runs, once, usually with CANCELLED. The service may
  /// have executed the call nevertheless.
  virtual void Cancel() = 0;
};

/// Sends unary calls to one service over a ChannelPool.
class UnaryClient {
 public:
  using Done = absl::AnyInvocable<void(Status)>;

  explicit UnaryClient(std::shared_ptr<ChannelPool> pool);
  UnaryClient(const UnaryClient&) = delete;
  UnaryClient& operator=(const UnaryClient&) = delete;
  ~UnaryClient();

  /// Starts a call and passes its status to `done`. `request` must have the request type of
  /// `method`, and `resource` must be the queue or topic that the request is for (the value of the
  /// request field that is named in `method.routing_key`). You may destroy `request` as soon as
  /// this function returns.
  ///
  /// `timeout` is measured from now on the monotonic clock, so adjustments of the wall clock do not
  /// affect it. `done` runs exactly once. If the client is closed, `done` runs with UNAVAILABLE
  /// before this function returns.
  std::shared_ptr<PendingCall> Send(const Method& method, std::string_view resource,
                                    const google::protobuf::MessageLite& request, Duration timeout,
                                    Done done);
  /// Works like the Send above, but takes a request that is already serialized. The strings in
  /// `request` are concatenated to form it.
  std::shared_ptr<PendingCall> Send(const Method& method, std::string_view resource,
                                    std::span<const std::string_view> request, Duration timeout,
                                    Done done);

  /// Works like Send, but parses the response and passes it to `done`. The call fails with INTERNAL
  /// if the response cannot be parsed as a `Response`.
  template <typename Response>
  std::shared_ptr<PendingCall> Ask(const Method& method, std::string_view resource,
                                   const google::protobuf::MessageLite& request, Duration timeout,
                                   absl::AnyInvocable<void(StatusOr<Response>)> done) {
    auto response = std::make_unique<Response>();
    Response* const parsed = response.get();
    return Ask(method, resource, request, timeout, parsed,
               [response = std::move(response), done = std::move(done)](Status status) mutable {
                 if (!status.ok()) return done(std::move(status));
                 done(std::move(*response));
               });
  }
  /// Sends a request and blocks until it can return the response. Never call this from a callback,
  /// where it would deadlock.
  template <typename Response>
  StatusOr<Response> Ask(const Method& method, std::string_view resource,
                         const google::protobuf::MessageLite& request, Duration timeout) {
    Response response;
    SLUICE_RETURN_IF_ERROR(AskAndWait(method, resource, request, timeout, &response));
    return response;
  }

  /// `Cork` holds new calls back until `Uncork` or `Close` sends them together. This saves system
  /// calls and wake-ups, both here and at the service. The time that a call is held back counts
  /// towards its timeout.
  void Cork();
  void Uncork();

  /// Refuses new calls, waits up to `limit` for the calls in flight, and cancels those that remain.
  /// Returns the number of cancelled calls, which you should log if it is not 0.
  std::size_t Close(Duration limit = kCloseLimitDefault);

 private:
  class Call;
  struct Request;
  struct State;

  std::shared_ptr<PendingCall> Ask(const Method& method, std::string_view resource,
                                   const google::protobuf::MessageLite& request, Duration timeout,
                                   google::protobuf::MessageLite* response, Done done);
  Status AskAndWait(const Method& method, std::string_view resource,
                    const google::protobuf::MessageLite& request, Duration timeout,
                    google::protobuf::MessageLite* response);
  /// Starts a call, moving the content out of `request`. `response` is null if the response is not
  /// to be parsed. Otherwise it must stay valid until `done` runs.
  std::shared_ptr<PendingCall> Start(const Method& method, std::string_view resource,
                                     net::Payload* request, Duration timeout,
                                     google::protobuf::MessageLite* response, Done done);

  std::unique_ptr<State> state_;
};

}  // namespace sluice::gcp
