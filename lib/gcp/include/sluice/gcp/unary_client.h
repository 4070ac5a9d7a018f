// SPDX-License-Identifier: Apache-2.0
#pragma once

// Unary calls. Each call is sent once: retries are up to the caller. Callers that need only the
// status avoid parsing the response.
//
// Threading: any thread; callbacks run on the pool's thread and must not block. Those of calls that
// end at about the same time run one after the other, so that their waiters can take them together.
// Ownership: shares its pool. Call `Close` before destruction; otherwise the destructor closes with
// a limit of zero. Never destroy the client, or the last reference to the pool, in a callback.
// Failure: each call ends exactly once, with the status of the service or of the
// transport. CANCELLED occurs only after Cancel or Close: a call that the server aborts is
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

  /// Sends `request`, which must be of the request type of `method` and contain `resource` in the
  /// field `routing_key`; it need not outlive this call. The deadline is `timeout` from now on the
  /// monotonic clock, so that adjustments of the wall clock do not change it. `done` runs exactly
  /// once; after `Close` it runs with UNAVAILABLE before this function returns.
  std::shared_ptr<PendingCall> Send(const Method& method, std::string_view resource,
                                    const google::protobuf::MessageLite& request, Duration timeout,
                                    Done done);
  /// The same for a serialized request, given as consecutive parts.
  std::shared_ptr<PendingCall> Send(const Method& method, std::string_view resource,
                                    std::span<const std::string_view> request, Duration timeout,
                                    Done done);

  /// The same with the response, which is of type Response. INTERNAL: it is not.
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
  /// The same; waits for the response. Not in a callback.
  template <typename Response>
  StatusOr<Response> Ask(const Method& method, std::string_view resource,
                         const google::protobuf::MessageLite& request, Duration timeout) {
    Response response;
    SLUICE_RETURN_IF_ERROR(AskAndWait(method, resource, request, timeout, &response));
    return response;
  }

  /// While it is corked, calls wait for each other, and leave together when it is uncorked or
  /// closed. This saves system calls and wake-ups, here and at the service. The wait counts towards
  /// their timeouts.
  void Cork();
  void Uncork();

  /// Refuses new calls and waits for those in progress; after `limit` cancels the rest. Returns the
  /// number of cancelled calls, which should be logged when it is not 0.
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
  /// Moves the content out of `request`. `response`: null if it is not parsed; lasts until `done`.
  std::shared_ptr<PendingCall> Start(const Method& method, std::string_view resource,
                                     net::Payload* request, Duration timeout,
                                     google::protobuf::MessageLite* response, Done done);

  std::unique_ptr<State> state_;
};

}  // namespace sluice::gcp
