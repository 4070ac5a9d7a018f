// SPDX-License-Identifier: Apache-2.0
#pragma once

// The permission that each method of the public APIs needs, over gRPC and REST. The server's checks
// and docs/reference/permissions.md are derived from it. A method without a row does not compile
// (front::Method). Other HTTP routes are in admin/routes.cc.
//
// Constant data; any thread.

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "access/permission.h"

namespace sluice::access {

/// A resource that a request names besides the one that the call is about.
struct NamedResource {
  std::string_view field;  // "dead_letter_policy.dead_letter_topic"
  Permission permission;
};

struct CallRule {
  enum class Need : std::uint8_t {
    kPermission,    // `permission`, on the resource of the call
    kPolicyOfKind,  // the same for the kind of the resource: topics, subscriptions and so on
    kIdentity,      // any caller who may do something
    kNothing,       // open to all
  };

  std::string_view method;
  std::optional<Permission> permission = {};
  std::array<std::optional<NamedResource>, 2> named = {};
  /// For responses with all fields of a task, which a request may ask for.
  bool has_view = false;
  Need need = Need::kPermission;
};

struct ServiceRules {
  std::string_view service;  // "google.pubsub.v1.Publisher"
  std::span<const CallRule> calls;
};

// --- Cloud Tasks ---

inline constexpr std::array kTasksRules{
    CallRule{"ListQueues", Permission("cloudtasks.queues.list")},
    CallRule{"GetQueue", Permission("cloudtasks.queues.get")},
    CallRule{"CreateQueue", Permission("cloudtasks.queues.create")},
    CallRule{"UpdateQueue", Permission("cloudtasks.queues.update")},
    CallRule{"DeleteQueue", Permission("cloudtasks.queues.delete")},
    CallRule{"PurgeQueue", Permission("cloudtasks.queues.purge")},
    CallRule{"PauseQueue", Permission("cloudtasks.queues.pause")},
    CallRule{"ResumeQueue", Permission("cloudtasks.queues.resume")},
    CallRule{"GetIamPolicy", Permission("cloudtasks.queues.getIamPolicy")},
    CallRule{"SetIamPolicy", Permission("cloudtasks.queues.setIamPolicy")},
    CallRule{.method = "TestIamPermissions", .need = CallRule::Need::kIdentity},
    CallRule{
        .method = "ListTasks", .permission = Permission("cloudtasks.tasks.list"), .has_view = true},
    CallRule{
        .method = "GetTask", .permission = Permission("cloudtasks.tasks.get"), .has_view = true},
    CallRule{.method = "CreateTask",
             .permission = Permission("cloudtasks.tasks.create"),
             .has_view = true},
    CallRule{"BatchCreateTasks", Permission("cloudtasks.tasks.create")},
    CallRule{"DeleteTask", Permission("cloudtasks.tasks.delete")},
    CallRule{"BatchDeleteTasks", Permission("cloudtasks.tasks.delete")},
    CallRule{
        .method = "RunTask", .permission = Permission("cloudtasks.tasks.run"), .has_view = true},
    CallRule{"UpdateCmekConfig", Permission("cloudtasks.cmekConfig.update")},
    CallRule{"GetCmekConfig", Permission("cloudtasks.cmekConfig.get")},
    CallRule{"BufferTask", Permission("cloudtasks.tasks.create")},
};

inline constexpr std::array kLocationRules{
    CallRule{"ListLocations", Permission("cloudtasks.locations.list")},
    CallRule{"GetLocation", Permission("cloudtasks.locations.get")},
};

// Operations are those of batch calls, and name their tasks.
inline constexpr std::array kOperationRules{
    CallRule{"GetOperation", Permission("cloudtasks.tasks.fullView")},
    CallRule{"ListOperations", Permission("cloudtasks.tasks.fullView")},
    CallRule{"DeleteOperation", Permission("cloudtasks.tasks.fullView")},
    CallRule{"CancelOperation", Permission("cloudtasks.tasks.fullView")},
    CallRule{"WaitOperation", Permission("cloudtasks.tasks.fullView")},
};

// --- Cloud Scheduler ---

inline constexpr NamedResource kTopicOfJob{"job.pubsub_target.topic_name",
                                           Permission("pubsub.topics.publish")};

inline constexpr std::array kSchedulerRules{
    CallRule{"ListJobs", Permission("cloudscheduler.jobs.list")},
    CallRule{"GetJob", Permission("cloudscheduler.jobs.get")},
    CallRule{"CreateJob", Permission("cloudscheduler.jobs.create"), {kTopicOfJob}},
    CallRule{"UpdateJob", Permission("cloudscheduler.jobs.update"), {kTopicOfJob}},
    CallRule{"DeleteJob", Permission("cloudscheduler.jobs.delete")},
    CallRule{"PauseJob", Permission("cloudscheduler.jobs.pause")},
    CallRule{"ResumeJob", Permission("cloudscheduler.jobs.enable")},
    CallRule{"RunJob", Permission("cloudscheduler.jobs.run")},
};

// --- Pub/Sub ---

inline constexpr std::array kPublisherRules{
    CallRule{"CreateTopic",
             Permission("pubsub.topics.create"),
             {NamedResource{"schema_settings.schema", Permission("pubsub.schemas.attach")}}},
    CallRule{"UpdateTopic",
             Permission("pubsub.topics.update"),
             {NamedResource{"topic.schema_settings.schema", Permission("pubsub.schemas.attach")}}},
    CallRule{"Publish", Permission("pubsub.topics.publish")},
    CallRule{"GetTopic", Permission("pubsub.topics.get")},
    CallRule{"ListTopics", Permission("pubsub.topics.list")},
    CallRule{"ListTopicSubscriptions", Permission("pubsub.topics.get")},
    CallRule{"ListTopicSnapshots", Permission("pubsub.topics.get")},
    CallRule{"DeleteTopic", Permission("pubsub.topics.delete")},
    CallRule{"DetachSubscription", Permission("pubsub.topics.detachSubscription")},
};

// Google's service publishes dead letters with an account of its own; here the caller that sets the
// topic needs the right to publish to it.
inline constexpr std::array kSubscriberRules{
    CallRule{"CreateSubscription",
             Permission("pubsub.subscriptions.create"),
             {NamedResource{"topic", Permission("pubsub.topics.attachSubscription")},
              NamedResource{"dead_letter_policy.dead_letter_topic",
                            Permission("pubsub.topics.publish")}}},
    CallRule{"GetSubscription", Permission("pubsub.subscriptions.get")},
    CallRule{"UpdateSubscription",
             Permission("pubsub.subscriptions.update"),
             {NamedResource{"subscription.dead_letter_policy.dead_letter_topic",
                            Permission("pubsub.topics.publish")}}},
    CallRule{"ListSubscriptions", Permission("pubsub.subscriptions.list")},
    CallRule{"DeleteSubscription", Permission("pubsub.subscriptions.delete")},
    CallRule{"ModifyAckDeadline", Permission("pubsub.subscriptions.consume")},
    CallRule{"Acknowledge", Permission("pubsub.subscriptions.consume")},
    CallRule{"Pull", Permission("pubsub.subscriptions.consume")},
    CallRule{"StreamingPull", Permission("pubsub.subscriptions.consume")},
    CallRule{"ModifyPushConfig", Permission("pubsub.subscriptions.update")},
    CallRule{"GetSnapshot", Permission("pubsub.snapshots.get")},
    CallRule{"ListSnapshots", Permission("pubsub.snapshots.list")},
    CallRule{"CreateSnapshot",
             Permission("pubsub.snapshots.create"),
             {NamedResource{"subscription", Permission("pubsub.subscriptions.consume")}}},
    CallRule{"UpdateSnapshot", Permission("pubsub.snapshots.update")},
    CallRule{"DeleteSnapshot", Permission("pubsub.snapshots.delete")},
    CallRule{"Seek",
             Permission("pubsub.subscriptions.consume"),
             {NamedResource{"snapshot", Permission("pubsub.snapshots.seek")}}},
};

inline constexpr std::array kSchemaRules{
    CallRule{"CreateSchema", Permission("pubsub.schemas.create")},
    CallRule{"GetSchema", Permission("pubsub.schemas.get")},
    CallRule{"ListSchemas", Permission("pubsub.schemas.list")},
    CallRule{"ListSchemaRevisions", Permission("pubsub.schemas.listRevisions")},
    CallRule{"CommitSchema", Permission("pubsub.schemas.commit")},
    CallRule{"RollbackSchema", Permission("pubsub.schemas.rollback")},
    CallRule{"DeleteSchemaRevision", Permission("pubsub.schemas.delete")},
    CallRule{"DeleteSchema", Permission("pubsub.schemas.delete")},
    CallRule{"ValidateSchema", Permission("pubsub.schemas.validate")},
    CallRule{"ValidateMessage",
             Permission("pubsub.schemas.validate"),
             {NamedResource{"name", Permission("pubsub.schemas.get")}}},
};

inline constexpr std::array kPolicyRules{
    CallRule{.method = "GetIamPolicy",
             .permission = Permission("pubsub.topics.getIamPolicy"),
             .need = CallRule::Need::kPolicyOfKind},
    CallRule{.method = "SetIamPolicy",
             .permission = Permission("pubsub.topics.setIamPolicy"),
             .need = CallRule::Need::kPolicyOfKind},
    CallRule{.method = "TestIamPermissions", .need = CallRule::Need::kIdentity},
};

// --- Projects, over REST only. A response has nothing that does not follow from the request. ---

inline constexpr std::array kProjectRules{
    CallRule{.method = "GetProject", .need = CallRule::Need::kIdentity},
};
inline constexpr std::array kBillingRules{
    CallRule{.method = "GetProjectBillingInfo", .need = CallRule::Need::kIdentity},
};

// --- gRPC's own services ---

inline constexpr std::array kHealthRules{
    CallRule{.method = "Check", .need = CallRule::Need::kNothing},
    CallRule{.method = "List", .need = CallRule::Need::kNothing},
    CallRule{.method = "Watch", .need = CallRule::Need::kNothing},
};
inline constexpr std::array kReflectionRules{
    CallRule{.method = "ServerReflectionInfo", .need = CallRule::Need::kIdentity},
};

inline constexpr std::array kServiceRules{
    ServiceRules{"google.cloud.tasks.v2.CloudTasks", kTasksRules},
    ServiceRules{"google.cloud.tasks.v2beta3.CloudTasks", kTasksRules},
    ServiceRules{"google.cloud.location.Locations", kLocationRules},
    ServiceRules{"google.longrunning.Operations", kOperationRules},
    ServiceRules{"google.cloud.scheduler.v1.CloudScheduler", kSchedulerRules},
    ServiceRules{"google.pubsub.v1.Publisher", kPublisherRules},
    ServiceRules{"google.pubsub.v1.Subscriber", kSubscriberRules},
    ServiceRules{"google.pubsub.v1.SchemaService", kSchemaRules},
    ServiceRules{"google.iam.v1.IAMPolicy", kPolicyRules},
    ServiceRules{"google.cloudresourcemanager.v1.Projects", kProjectRules},
    ServiceRules{"google.cloud.billing.v1.CloudBilling", kBillingRules},
    ServiceRules{"grpc.health.v1.Health", kHealthRules},
    ServiceRules{"grpc.reflection.v1.ServerReflection", kReflectionRules},
    ServiceRules{"grpc.reflection.v1alpha.ServerReflection", kReflectionRules},
};

/// The row of a method. A method without one does not compile.
consteval const CallRule* RuleOf(std::string_view service, std::string_view method) {
  for (const ServiceRules& rules : kServiceRules) {
    if (rules.service != service) continue;
    for (const CallRule& rule : rules.calls) {
      if (rule.method == method) return &rule;
    }
  }
  throw "the method needs a row in the tables above";
}

}  // namespace sluice::access
