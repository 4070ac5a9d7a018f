// SPDX-License-Identifier: Apache-2.0
#pragma once

// The topics, subscriptions and dead letter policies that the handlers of a consumer need. All are
// read and compared first, then those that are missing or differ are written.
//
// Threading: one thread; blocks.

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/consumer/broker.h"
#include "sluice/consumer/settings.h"
#include "sluice/status.h"

namespace sluice::consumer {

/// What one handler declares. Names are full.
struct SubscriptionPlan {
  std::string subscription;
  std::string topic = {};        // empty: the subscription must exist
  std::string dead_letter = {};  // topic; empty: no policy is declared
  int max_attempts = 0;
};

/// The dead letter policy in effect.
struct DeadLetterPolicy {
  std::string topic = {};  // empty: none
  int max_attempts = 0;
  /// False: the consumer may not read the subscription. The fields above are then as declared, and
  /// the subscription may have a policy although they are empty.
  bool is_known = true;
  std::string obstacle = {};  // if not empty, why a dead letter that is published would be lost
  /// The subscription has a retry policy, whose delay begins when a message is returned.
  bool delays_retries = false;
  friend bool operator==(const DeadLetterPolicy&, const DeadLetterPolicy&) = default;
};

/// Returns the policy of each plan's subscription. Errors: INVALID_ARGUMENT for plans that
/// contradict each other, before any call; FAILED_PRECONDITION if `resources` is kVerify and
/// something is missing or differs, and for a subscription of another topic; those of the service,
/// which name the resource.
StatusOr<std::vector<DeadLetterPolicy>> PrepareResources(
    Broker& broker, const std::vector<SubscriptionPlan>& plans,
    ConsumerOptions::Resources resources, const std::function<void(std::string_view)>& log);

/// Returns the current policy of a running consumer's subscription, or `policy` if that fails.
DeadLetterPolicy ReadPolicyAgain(Broker& broker, const std::string& subscription,
                                 DeadLetterPolicy policy, ConsumerOptions::Resources resources,
                                 const std::function<void(std::string_view)>& log);

}  // namespace sluice::consumer
