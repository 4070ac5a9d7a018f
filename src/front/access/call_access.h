// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides whether a caller may make a call, by its decoded request: the roles of the configuration
// first, then the stored access policies if they are enforced. EntryGuard has authenticated the
// caller before.
//
// Threading: thread-safe; DecideLater may reply on the worker of StoredPolicies.
// Ownership: the dependencies outlive this; question and caller live until the verdict.
// Failure: what nothing allows is refused, whether the resource exists or not.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "access/authenticator.h"
#include "access/call_rules.h"
#include "core/tasks/flows/queue_options.h"
#include "front/access/queue_target_cache.h"
#include "front/access/refusals.h"
#include "front/access/stored_policies.h"
#include "google/protobuf/message.h"
#include "sluice/status.h"

namespace sluice::front {

struct Method;

struct AccessQuestion {
  const Method* method = nullptr;
  std::string_view resource;  // the one that the call is about
  const access::Caller* caller = nullptr;
  const google::protobuf::Message* request = nullptr;  // for other resources that it names
  std::string queue = {};         // which the request creates or updates, if `topics` is not empty
  core::QueueTopics topics = {};  // to which the request makes that queue publish
};

class CallAccess {
 public:
  using Verdict = absl::AnyInvocable<void(Status)>;

  /// `clock`: real time. `policies`: null if they are not enforced.
  CallAccess(access::Authenticator* authenticator, const env::Clock* clock, Refusals* refusals,
             StoredPolicies* policies, bool requires_act_as = false)
      : authenticator_(*authenticator),
        clock_(*clock),
        refusals_(*refusals),
        policies_(policies),
        requires_act_as_(requires_act_as) {}
  CallAccess(const CallAccess&) = delete;
  CallAccess& operator=(const CallAccess&) = delete;

  /// OK or the error for the caller. Returns nullopt if policies must be loaded: then DecideLater
  /// gives the verdict.
  [[nodiscard]] std::optional<Status> Decide(const AccessQuestion& question);
  void DecideLater(const AccessQuestion& question, Verdict verdict);

  /// A call has ended. Its effects may change later verdicts.
  void Ended(const Method& method);

  /// For calls that last: `caller` with the rights that it has now, or null if its credentials are
  /// not valid any more.
  [[nodiscard]] access::CallerPtr Renewed(const access::CallerPtr& caller) const {
    return caller == nullptr ? nullptr : authenticator_.Renewed(caller, clock_.Now());
  }

  /// For TestIamPermissions. `stored`: the policy of the resource.
  [[nodiscard]] bool IsHeld(const access::Caller& caller, std::string_view permission,
                            std::string_view resource, const google::iam::v1::Policy& stored) const;

  // --- For ServiceAccounts, which checks the accounts that a request uses ---
  [[nodiscard]] bool requires_act_as() const { return requires_act_as_; }
  [[nodiscard]] QueueTargetCache& queue_targets() { return queue_targets_; }
  /// Counts and logs a missing iam.serviceAccounts.actAs on `resource`, and returns the error.
  Status DenyActAs(const Method& method, const access::Caller* caller, std::string_view resource,
                   std::string_view explanation);

  /// Changes when a verdict may have changed, for calls that last.
  [[nodiscard]] std::uint64_t version() const {
    return authenticator_.version() + (policies_ == nullptr ? 0 : policies_->epoch());
  }

 private:
  struct Need {
    access::Permission permission;
    std::string resource;
  };
  using Policies = std::vector<std::pair<std::string, PolicyPtr>>;  // by owner

  static std::vector<Need> NeedsOf(const AccessQuestion& question);
  /// As Decide. `*missing`: the owner of the policy to load.
  std::optional<Status> DecideAll(const AccessQuestion& question, const Policies& loaded,
                                  std::string* missing);
  void Continue(const AccessQuestion& question, Policies loaded, Verdict verdict);

  access::Authenticator& authenticator_;
  const env::Clock& clock_;
  Refusals& refusals_;
  StoredPolicies* const policies_;
  const bool requires_act_as_;
  QueueTargetCache queue_targets_;
};

}  // namespace sluice::front
