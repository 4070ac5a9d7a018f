// SPDX-License-Identifier: Apache-2.0
#pragma once

// The common path of all calls of all services: observer, access control, gate, method, gate,
// observer, response. What is null costs a check.
//
// Threading: thread-safe. Ownership: gate, observer, access and flow outlive every call.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/compatibility.h"
#include "engine/client_wait.h"
#include "front/access/call_access.h"
#include "front/call_gate.h"
#include "google/iam/v1/policy.pb.h"
#include "sluice/status.h"

namespace sluice::front {

class CallFlow {
 public:
  /// The state of a call between Begin and End. Cheap to copy.
  struct Context {
    Call* call = nullptr;
    const Method* method = nullptr;
    std::string_view resource;  // points into the request
    std::uint64_t started = 0;  // returned by the observer
  };

  CallFlow(CallGate* gate, CallObserver* observer, CallAccess* access)
      : gate_(gate), observer_(observer), access_(access) {}

  /// Starts a call: runs `work(context)` at once or when the gate allows it. `work` must lead to
  /// exactly one call of End.
  template <typename Work>
  void Begin(const Method& method, std::string_view resource, Call& call, Work work) {
    Context context{&call, &method, resource, 0};
    if (observer_ != nullptr) context.started = observer_->Started(method);
    if (access_ == nullptr) return Enter(context, std::move(work));
    const AccessQuestion question{&method, resource, call.caller(), call.request()};
    if (std::optional<Status> verdict = access_->Decide(question)) {
      return verdict->ok() ? Enter(context, std::move(work))
                           : Respond(context, *std::move(verdict));
    }
    access_->DecideLater(question, [this, context, work = std::move(work)](Status status) mutable {
      if (status.ok()) {
        Enter(context, std::move(work));
      } else {
        Respond(context, std::move(status));
      }
    });
  }

  /// Runs `work(context)` if the caller may make `queue` publish to `topics`, and otherwise ends
  /// the call.
  template <typename Work>
  void IfMayPublish(const Context& context, std::string queue, core::QueueTopics topics,
                    Work work) {
    if (access_ == nullptr || topics.empty()) return work(context);
    const AccessQuestion question{context.method, context.resource, context.call->caller(),
                                  nullptr,        std::move(queue), std::move(topics)};
    auto go_on = [this, context, work = std::move(work)](Status status) mutable {
      if (status.ok()) {
        work(context);
      } else {
        End(context, std::move(status));
      }
    };
    if (std::optional<Status> verdict = access_->Decide(question))
      return go_on(*std::move(verdict));
    access_->DecideLater(question, std::move(go_on));
  }

  /// Ends a call with its result. Request and response may be destroyed when it returns.
  void End(const Context& context, Status status) {
    if (access_ != nullptr) access_->Ended(*context.method);
    if (observer_ != nullptr && context.method->is_administrative &&
        (status.ok() || context.call->change().removed > 0)) {
      observer_->Changed({context.method, context.resource}, *context.call);
    }
    if (gate_ == nullptr) return Respond(context, std::move(status));
    gate_->After(CallInfo{context.method, context.resource}, status,
                 [this, context, status](Status verdict) {
                   Respond(context, verdict.ok() ? status : verdict);
                 });
  }

  /// Whether the caller has a permission on the resource of the call, whose policy is `stored`.
  [[nodiscard]] bool IsHeld(const Context& context, std::string_view permission,
                            const google::iam::v1::Policy& stored) const {
    if (access_ == nullptr) return true;
    const access::Caller* const caller = context.call->caller();
    return caller != nullptr && access_->IsHeld(*caller, permission, context.resource, stored);
  }

  /// Whether `call` may read the credentials in the settings of `resource`, which takes the
  /// permission to `update` it. `policy` is the stored policy of the resource. Google shows them to
  /// every reader, and so does strict mode.
  [[nodiscard]] bool MayReadCredentials(const Call& call, std::string_view update,
                                        std::string_view resource, const std::string& policy,
                                        const Compatibility& compatibility) const {
    if (access_ == nullptr || compatibility.is_strict()) return true;
    google::iam::v1::Policy stored;
    return call.caller() != nullptr && stored.ParseFromString(policy) &&
           access_->IsHeld(*call.caller(), update, resource, stored);
  }

 private:
  template <typename Work>
  void Enter(const Context& context, Work work) {
    if (gate_ == nullptr) return work(context);
    gate_->Before(CallInfo{context.method, context.resource},
                  [this, context, work = std::move(work)](Status status) mutable {
                    if (!status.ok()) return Respond(context, std::move(status));
                    // A delay that a fault rule has injected is not a sign of overload.
                    if (engine::ClientWait* const wait = context.call->client_wait())
                      wait->since = std::chrono::steady_clock::now();
                    work(context);
                  });
  }

  void Respond(const Context& context, Status status) {
    if (observer_ != nullptr) {
      observer_->Finished(*context.method, context.started, status.code());
    }
    context.call->Finish(std::move(status));
  }

  CallGate* const gate_;
  CallObserver* const observer_;
  CallAccess* const access_;
};

}  // namespace sluice::front
