// SPDX-License-Identifier: Apache-2.0
#pragma once

// Interceptors of all calls: a gate, which delays, fails or drops calls for fault injection, and an
// observer, which counts them. Both are optional.
//
// Threading: called from the threads of the transport and from the lane; implementations must be
// thread-safe and must not block.
// Ownership: they outlive the service.

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "access/call_rules.h"
#include "front/client_address.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace google::protobuf {
class Message;
}
namespace sluice::access {
struct Caller;
}
namespace sluice::engine {
struct ClientWait;
}

namespace sluice::front {

/// Whether a method appears in the audit log. All do, except reads and the ordinary traffic of
/// producers and consumers.
[[nodiscard]] constexpr bool IsAdministrative(std::string_view method) {
  constexpr std::array kOthers{"Get",
                               "List",
                               "Test",
                               "Validate",
                               "Wait",
                               "CreateTask",
                               "BatchCreateTasks",
                               "BufferTask",
                               "Publish",
                               "Pull",
                               "StreamingPull",
                               "Acknowledge",
                               "ModifyAckDeadline"};
  return std::ranges::none_of(
      kOthers, [method](std::string_view prefix) { return method.starts_with(prefix); });
}

/// A method of a service. There is one constant object for each, so methods compare by address.
struct Method {
  constexpr Method() = default;
  /// Does not compile for a method without a row in access/call_rules.h.
  consteval Method(std::string_view its_service, std::string_view its_name)
      : service(its_service), name(its_name), rule(access::RuleOf(its_service, its_name)) {}
  constexpr Method(std::string_view its_service, std::string_view its_name,
                   const access::CallRule* its_rule)
      : service(its_service), name(its_name), rule(its_rule) {}

  std::string_view service;                // "google.cloud.tasks.v2.CloudTasks"
  std::string_view name;                   // "CreateTask"
  const access::CallRule* rule = nullptr;  // what callers need; null: nobody may call it
  bool is_administrative = IsAdministrative(name);
};

/// `resource` is the resource name in the request (the parent, for creating and listing). It is not
/// validated yet, and valid until the call ends.
struct CallInfo {
  const Method* method = nullptr;
  std::string_view resource;
};

class CallGate {
 public:
  using Continue = absl::AnyInvocable<void(Status)>;

  virtual ~CallGate() = default;

  /// Called before the call is executed. `proceed` must be called once, now or later: OK continues
  /// the call, an error ends it, DropCall() aborts it without a response.
  virtual void Before(const CallInfo& call, Continue proceed) = 0;

  /// Called after the call was executed and its effects are durable. `finish` must be called once:
  /// with OK the client gets `result`, otherwise that status, although the call took effect.
  virtual void After(const CallInfo& call, const Status& result, Continue finish) = 0;
};

/// The status by which a gate aborts a call without a response.
[[nodiscard]] Status DropCall();
[[nodiscard]] bool IsDropCall(const Status& status);

class Call;

class CallObserver {
 public:
  virtual ~CallObserver() = default;

  /// A call has arrived. The returned value, such as a time, is passed to Finished.
  virtual std::uint64_t Started(const Method& method) = 0;
  /// An administrative call has taken effect, even if the gate then hides that from the client.
  virtual void Changed(const CallInfo& /*info*/, const Call& /*call*/) {}
  /// Called before the response is sent.
  virtual void Finished(const Method& method, std::uint64_t started, absl::StatusCode code) = 0;
};

/// What an administrative call has done, for the audit log.
struct CallChange {
  std::string resource;       // for requests that name only the parent of a new resource
  std::uint64_t removed = 0;  // as in engine::Result
};

/// A unary call, implemented by the transports.
class Call {
 public:
  /// Whether the client has cancelled the call. Checked before a command is submitted to the
  /// engine. The engine learns of a later cancellation from `client_wait`.
  [[nodiscard]] virtual bool IsCancelled() const = 0;
  /// Lets the engine drop the call if it would add work after its client has gone. Null if the call
  /// must be carried out in any case.
  [[nodiscard]] virtual engine::ClientWait* client_wait() { return nullptr; }
  /// The time until the deadline of the client; infinite without one.
  [[nodiscard]] virtual Duration TimeLeft() const { return absl::InfiniteDuration(); }

  /// The request's header `traceparent`; empty without a valid one.
  [[nodiscard]] virtual std::string_view TraceParent() const { return {}; }
  /// Who makes the call, and the decoded request: for access control, and null without it.
  [[nodiscard]] virtual const access::Caller* caller() const { return nullptr; }
  [[nodiscard]] virtual const google::protobuf::Message* request() const { return nullptr; }

  [[nodiscard]] virtual ClientAddress address() const { return {}; }

  [[nodiscard]] CallChange& change() { return change_; }
  [[nodiscard]] const CallChange& change() const { return change_; }

  /// Ends the call. Must be called exactly once, from any thread. OK sends the response, DropCall()
  /// aborts the call. Request, response and the call itself may be destroyed when it returns.
  virtual void Finish(Status status) = 0;

 protected:
  ~Call() = default;

 private:
  CallChange change_;
};

}  // namespace sluice::front
