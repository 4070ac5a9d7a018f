// SPDX-License-Identifier: Apache-2.0
#pragma once

// Checks the service accounts whose tokens tasks, queues and push subscriptions send.
//
// An account must exist: any does, unless tokens.service_accounts lists them. With
// access.require_act_as, the caller also needs iam.serviceAccounts.actAs on it, both to name it and
// to choose where its tokens go.
//
// Threading: thread-safe; does not block. Ownership: `access` outlives it.
// Failure: PERMISSION_DENIED, which comes first and so does not reveal which accounts exist;
// NOT_FOUND naming the field and the account.

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/names.h"
#include "core/messages/resources.h"
#include "core/tasks/target.h"
#include "core/tasks/types.h"
#include "front/call_flow.h"
#include "sluice/status.h"

namespace sluice::front {

class ServiceAccounts {
 public:
  using Context = CallFlow::Context;

  /// `known`: empty accepts all accounts. `access`: null without access control.
  ServiceAccounts(std::vector<std::string> known, CallAccess* access)
      : known_(std::move(known)), access_(access) {}

  // --- Accounts that a request names ---
  /// The token of a new task.
  [[nodiscard]] Status Check(const Context& context, const core::Token& token) const;
  /// The token of a job whose request is new or changed.
  [[nodiscard]] Status CheckJob(const Context& context, const core::Token& token) const;
  /// The token in an update of a queue; null: there is none.
  [[nodiscard]] Status Check(const Context& context, const core::TargetPatch* patch) const;
  /// A new or changed push configuration.
  [[nodiscard]] Status Check(const Context& context,
                             const std::optional<core::PushTarget>& push) const;

  // --- Accounts that a request uses without naming them ---
  /// Whether there is an account that the caller may not use. If not, the checks below pass.
  [[nodiscard]] bool IsRestricted(const Context& context) const;
  /// A task gets the token of its queue. That needs the permission, unless the queue decides on the
  /// scheme, host and port.
  [[nodiscard]] Status CheckTaskInQueue(const Context& context, const core::HttpRequest& task,
                                        const core::HttpTarget& queue) const;
  /// A URI override redirects the token of the queue or, without one, the tokens of its tasks.
  /// Replaces `*patch` by one that sets the whole URI override and token as they were checked, so
  /// that concurrent updates cannot add up to a target that nobody was allowed to set.
  [[nodiscard]] Status CheckQueueChange(const Context& context, const QueueName& queue,
                                        const core::QueueTargets& present,
                                        std::shared_ptr<const core::TargetPatch>* patch) const;

 private:
  [[nodiscard]] Status CheckEmail(const Context& context, const std::string& email,
                                  std::string_view field) const;
  [[nodiscard]] Status CheckActAs(const Context& context, std::string_view email,
                                  std::string_view explanation) const;

  const std::vector<std::string> known_;
  CallAccess* const access_;
};

/// The account of the queue's token if the task decides where that token goes, or else nothing.
[[nodiscard]] std::string_view AccountThatTaskRedirects(const core::HttpRequest& task,
                                                        const core::HttpTarget& queue);

/// Whether the patch, which may be null, sets a part of the URI override or of the token.
[[nodiscard]] bool SetsUriOrToken(const core::TargetPatch* patch);

/// The topics that the patch sets in the options `events` and `results`, unless the option already
/// has that topic.
[[nodiscard]] core::QueueTopics NewTopics(const QueueName& queue, const core::QueueTargets& present,
                                          const core::TargetPatch* patch);

}  // namespace sluice::front
