// SPDX-License-Identifier: Apache-2.0
#include "topology.h"

#include <map>
#include <optional>
#include <utility>

#include "base/message_names.h"
#include "dead_letter_topic.h"

namespace sluice::consumer {
namespace {

// Marks the dead letter topics that a consumer has created, so that the next start can finish what
// an interrupted one has begun.
constexpr const char* kCreatorLabel = "created-by";
constexpr const char* kCreator = "sluice-consumer";

DeadLetterPolicy PolicyOf(const pubsub::Subscription& subscription) {
  const pubsub::DeadLetterPolicy& policy = subscription.dead_letter_policy();
  if (policy.dead_letter_topic().empty()) return {};
  return {.topic = policy.dead_letter_topic(), .max_attempts = policy.max_delivery_attempts()};
}

DeadLetterPolicy EffectivePolicyOf(const pubsub::Subscription& subscription) {
  DeadLetterPolicy policy = PolicyOf(subscription);
  policy.delays_retries = subscription.has_retry_policy();
  return policy;
}

Status CheckDeadLetterTopic(Broker& broker, ConsumerOptions::Resources resources,
                            const LogFunction& log, DeadLetterPolicy* policy) {
  if (policy->topic.empty()) return absl::OkStatus();
  Status kept =
      KeepDeadLetters(broker, policy->topic, resources == ConsumerOptions::Resources::kWrite, log);
  const bool is_obstacle = absl::IsFailedPrecondition(kept) || absl::IsNotFound(kept);
  policy->obstacle = is_obstacle ? sluice::Message(kept) : "";
  return kept;
}

std::string Describe(const DeadLetterPolicy& policy) {
  if (policy.topic.empty()) return "none";
  return fmt::format("{} after {} deliveries", policy.topic, policy.max_attempts);
}

/// A subscription with what its handlers declare, and what the service has.
struct Target {
  SubscriptionPlan plan;
  /// Unset: it is missing, or this program may not read it.
  std::optional<pubsub::Subscription> found;
  Status denial;  // why it may not be read; it is then assumed to be as declared

  [[nodiscard]] bool IsMissing() const { return !found && denial.ok(); }
  [[nodiscard]] bool HasPolicy() const { return !plan.dead_letter.empty(); }
  [[nodiscard]] DeadLetterPolicy policy() const {
    return {.topic = plan.dead_letter, .max_attempts = plan.max_attempts};
  }
  [[nodiscard]] bool IsPolicyWritten() const {
    return !HasPolicy() || !denial.ok() || (found && PolicyOf(*found) == policy());
  }
};

/// A topic that a target needs.
struct NeededTopic {
  std::string subscription;
  bool is_dead_letter = false;
  bool may_create = false;
  /// The subscription refers to it already, so it matters only if the topic is known to be missing.
  bool is_in_use = false;
  bool is_missing = false;
  bool is_ours = false;  // a consumer has created it
};

class Reconciler {
 public:
  Reconciler(Broker* broker, const LogFunction& log) : broker_(broker), log_(log) {}

  Status Declare(const SubscriptionPlan& plan);
  Status Read();
  /// Errors: FAILED_PRECONDITION lists what Write would change.
  [[nodiscard]] Status Verify() const;
  Status Write();
  [[nodiscard]] DeadLetterPolicy EffectivePolicy(const std::string& subscription) const;
  void ReportDenials() const;

 private:
  Status ReadSubscription(Target* target);
  Status ReadTopic(const std::string& name, NeededTopic* topic);
  /// Whether the subscription that was found is the declared one.
  [[nodiscard]] static Status CheckTopic(const Target& target);
  Status CreateTopics(bool are_dead_letter);
  Status Create(Target* target);
  Status WritePolicy(Target* target);
  void Report(const std::string& line) const {
    if (log_) log_(line);
  }

  Broker* const broker_;
  const LogFunction& log_;
  std::map<std::string, Target> targets_;      // by subscription
  std::map<std::string, NeededTopic> topics_;  // by name
};

Status Reconciler::Declare(const SubscriptionPlan& plan) {
  Target& target = targets_[plan.subscription];
  SubscriptionPlan& known = target.plan;
  known.subscription = plan.subscription;
  const auto conflict = [&](std::string_view what, const std::string& first,
                            const std::string& second) {
    return InvalidArgument("{} is declared twice, with different {}: {} and {}", plan.subscription,
                           what, first, second);
  };
  if (!plan.topic.empty()) {
    if (!known.topic.empty() && known.topic != plan.topic) {
      return conflict("topics", known.topic, plan.topic);
    }
    known.topic = plan.topic;
  }
  if (!plan.dead_letter.empty()) {
    const DeadLetterPolicy policy{.topic = plan.dead_letter, .max_attempts = plan.max_attempts};
    if (target.HasPolicy() && target.policy() != policy) {
      return conflict("dead letter policies", Describe(target.policy()), Describe(policy));
    }
    known.dead_letter = plan.dead_letter;
    known.max_attempts = plan.max_attempts;
  }
  if (target.HasPolicy() && known.dead_letter == known.topic) {
    return InvalidArgument(
        "{}: its dead letter topic is its own topic {}; no message would "
        "ever leave it",
        plan.subscription, known.topic);
  }
  return absl::OkStatus();
}

Status Reconciler::Read() {
  for (auto& [name, target] : targets_) SLUICE_RETURN_IF_ERROR(ReadSubscription(&target));
  for (const auto& [name, target] : targets_) {
    const SubscriptionPlan& plan = target.plan;
    if (target.IsMissing()) {
      topics_[plan.topic] = {.subscription = name, .may_create = true};
    }
  }
  for (const auto& [name, target] : targets_) {
    const SubscriptionPlan& plan = target.plan;
    if (!target.HasPolicy() || !target.denial.ok()) continue;
    const auto [topic, is_new] = topics_.try_emplace(plan.dead_letter);
    if (is_new) topic->second = {.subscription = name, .is_dead_letter = true, .is_in_use = true};
    topic->second.may_create = topic->second.may_create || !plan.topic.empty();
    topic->second.is_in_use = topic->second.is_in_use && target.IsPolicyWritten();
  }
  for (auto& [name, topic] : topics_) SLUICE_RETURN_IF_ERROR(ReadTopic(name, &topic));
  return absl::OkStatus();
}

Status Reconciler::ReadSubscription(Target* target) {
  const SubscriptionPlan& plan = target->plan;
  StatusOr<pubsub::Subscription> found = broker_->GetSubscription(plan.subscription);
  if (found.ok()) {
    target->found = *std::move(found);
    return CheckTopic(*target);
  }
  // Receiving needs no permission to read the subscription.
  if (absl::IsPermissionDenied(found.status())) {
    target->denial = found.status();
    return absl::OkStatus();
  }
  if (absl::IsNotFound(found.status()) && !plan.topic.empty()) return absl::OkStatus();
  return WithPrefix(plan.subscription, found.status());
}

Status Reconciler::CheckTopic(const Target& target) {
  const std::string& topic = target.found->topic();
  if (!target.plan.topic.empty() && topic != target.plan.topic) {
    return FailedPrecondition("{} is a subscription of {}, not of {}", target.plan.subscription,
                              topic, target.plan.topic);
  }
  if (target.HasPolicy() && topic == target.plan.dead_letter) {
    return FailedPrecondition(
        "{}: its dead letter topic is its own topic {}; no message "
        "would ever leave it",
        target.plan.subscription, topic);
  }
  return absl::OkStatus();
}

Status Reconciler::ReadTopic(const std::string& name, NeededTopic* topic) {
  const StatusOr<pubsub::Topic> found = broker_->GetTopic(name);
  if (found.ok()) {
    const auto creator = found->labels().find(kCreatorLabel);
    topic->is_ours = creator != found->labels().end() && creator->second == kCreator;
    return absl::OkStatus();
  }
  const Status& status = found.status();
  topic->is_missing = absl::IsNotFound(status);
  if (topic->is_missing && topic->may_create) return absl::OkStatus();
  if (!topic->is_missing && topic->is_in_use) return absl::OkStatus();
  return WithPrefix(fmt::format("{}: its {} {}", topic->subscription,
                                topic->is_dead_letter ? "dead letter topic" : "topic", name),
                    status);
}

Status Reconciler::Verify() const {
  std::string differences;
  const auto add = [&](const std::string& line) {
    differences += differences.empty() ? line : "; " + line;
  };
  for (const auto& [name, topic] : topics_) {
    if (topic.is_missing) add(fmt::format("{} is missing", name));
  }
  for (const auto& [name, target] : targets_) {
    if (!target.denial.ok() && (target.HasPolicy() || !target.plan.topic.empty())) {
      return WithPrefix(fmt::format("{} cannot be verified without pubsub.subscriptions.get", name),
                        target.denial);
    }
    if (target.IsMissing()) {
      add(fmt::format("{} is missing", name));
    } else if (!target.IsPolicyWritten()) {
      add(fmt::format("the dead letter policy of {} is {}, not {}", name,
                      Describe(PolicyOf(*target.found)), Describe(target.policy())));
    }
  }
  if (differences.empty()) return absl::OkStatus();
  return FailedPrecondition("resources differ from their declarations: {}", differences);
}

Status Reconciler::Write() {
  SLUICE_RETURN_IF_ERROR(CreateTopics(/*are_dead_letter=*/false));
  SLUICE_RETURN_IF_ERROR(CreateTopics(/*are_dead_letter=*/true));
  // Before any policy refers to the topic: without a subscription, it would keep nothing.
  for (const auto& [name, topic] : topics_) {
    const bool is_new = topic.is_missing || (topic.is_ours && !topic.is_in_use);
    if (topic.is_dead_letter && is_new) {
      SLUICE_RETURN_IF_ERROR(SubscribeToDeadLetters(*broker_, name, log_));
    }
  }
  for (auto& [name, target] : targets_) {
    if (target.IsMissing()) SLUICE_RETURN_IF_ERROR(Create(&target));
    if (!target.IsPolicyWritten()) SLUICE_RETURN_IF_ERROR(WritePolicy(&target));
  }
  return absl::OkStatus();
}

Status Reconciler::CreateTopics(bool are_dead_letter) {
  for (auto& [name, topic] : topics_) {
    if (!topic.is_missing || topic.is_dead_letter != are_dead_letter) continue;
    pubsub::Topic created;
    created.set_name(name);
    if (are_dead_letter) (*created.mutable_labels())[kCreatorLabel] = kCreator;
    const Status status = broker_->CreateTopic(created).status();
    if (absl::IsAlreadyExists(status)) continue;  // another consumer was faster
    if (!status.ok()) return WithPrefix(name, status);
    Report(fmt::format("created topic {}", name));
  }
  return absl::OkStatus();
}

Status Reconciler::Create(Target* target) {
  pubsub::Subscription wanted;
  wanted.set_name(target->plan.subscription);
  wanted.set_topic(target->plan.topic);
  wanted.set_enable_message_ordering(true);
  // It never expires. Otherwise a job that runs rarely would miss the messages since the expiry.
  wanted.mutable_expiration_policy();
  if (target->HasPolicy()) {
    wanted.mutable_dead_letter_policy()->set_dead_letter_topic(target->plan.dead_letter);
    wanted.mutable_dead_letter_policy()->set_max_delivery_attempts(target->plan.max_attempts);
  }
  StatusOr<pubsub::Subscription> created = broker_->CreateSubscription(wanted);
  if (created.ok()) {
    target->found = *std::move(created);
    Report(fmt::format("created {} of {}, with the dead letter policy {}", wanted.name(),
                       wanted.topic(), Describe(target->policy())));
    return absl::OkStatus();
  }
  if (!absl::IsAlreadyExists(created.status())) return WithPrefix(wanted.name(), created.status());
  // Another consumer was faster, or the response to an earlier attempt was lost.
  StatusOr<pubsub::Subscription> found = broker_->GetSubscription(wanted.name());
  if (!found.ok()) return WithPrefix(wanted.name(), created.status());
  target->found = *std::move(found);
  return CheckTopic(*target);
}

Status Reconciler::WritePolicy(Target* target) {
  pubsub::UpdateSubscriptionRequest request;
  pubsub::Subscription& subscription = *request.mutable_subscription();
  subscription.set_name(target->plan.subscription);
  subscription.mutable_dead_letter_policy()->set_dead_letter_topic(target->plan.dead_letter);
  subscription.mutable_dead_letter_policy()->set_max_delivery_attempts(target->plan.max_attempts);
  request.mutable_update_mask()->add_paths("dead_letter_policy");
  StatusOr<pubsub::Subscription> updated = broker_->UpdateSubscription(request);
  if (!updated.ok()) return WithPrefix(target->plan.subscription, updated.status());
  Report(fmt::format("changed the dead letter policy of {} from {} to {}",
                     target->plan.subscription, Describe(PolicyOf(*target->found)),
                     Describe(target->policy())));
  target->found = *std::move(updated);
  return absl::OkStatus();
}

DeadLetterPolicy Reconciler::EffectivePolicy(const std::string& subscription) const {
  const Target& target = targets_.at(subscription);
  if (target.found) return EffectivePolicyOf(*target.found);
  DeadLetterPolicy declared = target.policy();
  declared.is_known = false;
  return declared;
}

void Reconciler::ReportDenials() const {
  for (const auto& [name, target] : targets_) {
    if (target.denial.ok()) continue;
    Report(fmt::format(
        "{}: its dead letter policy cannot be read without pubsub.subscriptions.get; {}", name,
        target.HasPolicy() ? "assuming that it is " + Describe(target.policy())
                           : "dead letters are retried until the service moves them"));
  }
}

}  // namespace

StatusOr<std::vector<DeadLetterPolicy>> PrepareResources(Broker& broker,
                                                         const std::vector<SubscriptionPlan>& plans,
                                                         ConsumerOptions::Resources resources,
                                                         const LogFunction& log) {
  Reconciler all(&broker, log);
  for (const SubscriptionPlan& plan : plans) SLUICE_RETURN_IF_ERROR(all.Declare(plan));
  SLUICE_RETURN_IF_ERROR(all.Read());
  SLUICE_RETURN_IF_ERROR(resources == ConsumerOptions::Resources::kVerify ? all.Verify()
                                                                          : all.Write());
  all.ReportDenials();
  std::vector<DeadLetterPolicy> policies;
  policies.reserve(plans.size());
  for (const SubscriptionPlan& plan : plans) {
    policies.push_back(all.EffectivePolicy(plan.subscription));
    const Status kept = CheckDeadLetterTopic(broker, resources, log, &policies.back());
    if (!kept.ok() && log) log(fmt::format("warning: {}", sluice::Message(kept)));
  }
  return policies;
}

DeadLetterPolicy ReadPolicyAgain(Broker& broker, const std::string& subscription,
                                 DeadLetterPolicy policy, ConsumerOptions::Resources resources,
                                 const LogFunction& log) {
  if (policy.is_known) {
    const StatusOr<pubsub::Subscription> found = broker.GetSubscription(subscription);
    if (!found.ok()) return policy;
    policy = EffectivePolicyOf(*found);
  }
  IgnoreError(CheckDeadLetterTopic(broker, resources, log, &policy), "the policy has the obstacle");
  return policy;
}

}  // namespace sluice::consumer
