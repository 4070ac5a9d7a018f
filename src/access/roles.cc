// SPDX-License-Identifier: Apache-2.0
#include "access/roles.h"

#include <algorithm>
#include <array>

namespace sluice::access {
namespace {

constexpr PermissionSet kAll{"*"};
constexpr PermissionSet kPolicies{
    "cloudtasks.queues.getIamPolicy",    "cloudtasks.queues.setIamPolicy",
    "pubsub.schemas.getIamPolicy",       "pubsub.schemas.setIamPolicy",
    "pubsub.snapshots.getIamPolicy",     "pubsub.snapshots.setIamPolicy",
    "pubsub.subscriptions.getIamPolicy", "pubsub.subscriptions.setIamPolicy",
    "pubsub.topics.getIamPolicy",        "pubsub.topics.setIamPolicy"};

// --- Cloud Tasks ---
constexpr PermissionSet kKeyAdmin{"sluice.keys.list", "sluice.keys.pause", "sluice.keys.update"};
constexpr PermissionSet kTasksViewer{"cloudtasks.locations.*", "cloudtasks.queues.get",
                                     "cloudtasks.queues.list", "cloudtasks.tasks.fullView",
                                     "cloudtasks.tasks.get",   "cloudtasks.tasks.list",
                                     "sluice.keys.list"};
constexpr PermissionSet kEnqueuer{"cloudtasks.tasks.create", "cloudtasks.tasks.fullView"};

// --- Pub/Sub ---
constexpr PermissionSet kPubsubViewer{
    "pubsub.schemas.get",       "pubsub.schemas.list",       "pubsub.schemas.listRevisions",
    "pubsub.schemas.validate",  "pubsub.snapshots.get",      "pubsub.snapshots.list",
    "pubsub.subscriptions.get", "pubsub.subscriptions.list", "pubsub.topics.get",
    "pubsub.topics.list"};
constexpr PermissionSet kPublisher{"pubsub.topics.publish"};
constexpr PermissionSet kSubscriber{"pubsub.snapshots.seek", "pubsub.subscriptions.consume",
                                    "pubsub.topics.attachSubscription"};

// --- Cloud Scheduler, which shares the list of locations with Cloud Tasks ---
constexpr PermissionSet kJobsViewer{"cloudscheduler.jobs.get", "cloudscheduler.jobs.list",
                                    "cloudtasks.locations.*"};

// --- Sluice ---
constexpr PermissionSet kReader =
    kTasksViewer | kPubsubViewer | kJobsViewer |
    PermissionSet{"cloudtasks.cmekConfig.get", "sluice.cluster.get",   "sluice.deadLetters.list",
                  "sluice.faults.get",         "sluice.messages.peek", "sluice.metrics.get",
                  "sluice.resources.*",        "sluice.responses.get", "sluice.time.get"};

// It lacks cloudtasks.tasks.run, which sends future tasks early and ignores a pause.
constexpr PermissionSet kSupport =
    kTasksViewer | PermissionSet{"sluice.deadLetters.list", "sluice.deadLetters.redrive",
                                 "sluice.history.replay",   "sluice.keys.pause",
                                 "sluice.resources.*",      "sluice.responses.get",
                                 "sluice.time.get"};

constexpr PermissionSet kProjectOwner =
    kKeyAdmin | PermissionSet{"cloudscheduler.*", "cloudtasks.*", "iam.*", "pubsub.*"};
constexpr PermissionSet kProjectViewer =
    kTasksViewer | kPubsubViewer | kJobsViewer | PermissionSet{"cloudtasks.cmekConfig.get"};

constexpr std::array kRoles{
    Role{"reader",
         "reads everything, including the content of tasks and messages, and changes nothing",
         kReader},
    Role{"monitor", "reads only metrics and health", PermissionSet{"sluice.metrics.get"}},
    Role{"sender", "creates tasks and publishes messages",
         kEnqueuer | kPublisher |
             PermissionSet{"cloudtasks.queues.get", "pubsub.schemas.get", "pubsub.topics.get"}},
    Role{"receiver", "receives and acknowledges messages, and seeks",
         kSubscriber | PermissionSet{"pubsub.subscriptions.get"}},
    Role{"support", "reads, searches and resends tasks, and pauses keys; deletes nothing",
         kSupport},
    Role{"keyAdmin", "lists keys, pauses them, and changes their URLs, secrets and limits",
         kKeyAdmin},
    Role{"operator",
         "everything except access policies, encryption keys, backups, reset and shutdown",
         kAll - kPolicies -
             PermissionSet{"cloudtasks.cmekConfig.update", "sluice.backups.create",
                           "sluice.server.*"}},
    Role{"admin", "everything", kAll},

    Role{"roles/cloudtasks.admin", "queues and tasks", kKeyAdmin | PermissionSet{"cloudtasks.*"}},
    Role{"roles/cloudtasks.enqueuer", "creates tasks", kEnqueuer},
    Role{"roles/cloudtasks.queueAdmin", "queues, but not their tasks",
         PermissionSet{"cloudtasks.locations.*", "cloudtasks.queues.*", "sluice.keys.pause",
                       "sluice.keys.update"}},
    Role{"roles/cloudtasks.taskDeleter", "deletes tasks", PermissionSet{"cloudtasks.tasks.delete"}},
    Role{"roles/cloudtasks.taskRunner", "runs tasks now",
         PermissionSet{"cloudtasks.tasks.fullView", "cloudtasks.tasks.run"}},
    Role{"roles/cloudtasks.viewer", "reads queues and tasks", kTasksViewer},

    Role{"roles/cloudscheduler.admin", "manages jobs",
         kJobsViewer | PermissionSet{"cloudscheduler.*"}},
    Role{"roles/cloudscheduler.jobRunner", "runs jobs now",
         PermissionSet{"cloudscheduler.jobs.run"}},
    Role{"roles/cloudscheduler.viewer", "reads jobs", kJobsViewer},
    Role{"roles/pubsub.admin", "all of Pub/Sub", PermissionSet{"pubsub.*"}},
    Role{"roles/pubsub.editor", "all of Pub/Sub except access policies",
         PermissionSet{"pubsub.*"} - kPolicies},
    Role{"roles/pubsub.publisher", "publishes messages", kPublisher},
    Role{"roles/pubsub.subscriber", "receives messages, attaches subscriptions, seeks",
         kSubscriber},
    Role{"roles/pubsub.viewer", "reads topics, subscriptions, snapshots and schemas",
         kPubsubViewer},

    Role{"roles/iam.serviceAccountUser", "attaches tokens of service accounts to tasks and pushes",
         PermissionSet{"iam.serviceAccounts.actAs"}},

    Role{"roles/viewer", "reads everything in Google's APIs", kProjectViewer},
    Role{"roles/editor", "Google's APIs except access policies and encryption keys",
         kProjectOwner - kPolicies - PermissionSet{"cloudtasks.cmekConfig.update"}},
    Role{"roles/owner", "all of Google's APIs", kProjectOwner},
};

}  // namespace

std::span<const Role> Roles() { return kRoles; }

const Role* FindRole(std::string_view name) {
  const auto found = std::ranges::find(kRoles, name, &Role::name);
  return found == kRoles.end() ? nullptr : &*found;
}

}  // namespace sluice::access
