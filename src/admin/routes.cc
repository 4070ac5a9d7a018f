// SPDX-License-Identifier: Apache-2.0
#include "admin/routes.h"

#include "access/permission.h"
#include "admin/bulk/bulk_handlers.h"
#include "admin/erasure/erasure_handlers.h"
#include "admin/job_handlers.h"
#include "admin/keys/key_handlers.h"
#include "admin/messages/message_handlers.h"
#include "admin/shards/shard_check.h"
#include "admin/tasks/history_handlers.h"
#include "admin/tasks/id_search.h"
#include "admin/tasks/queue_handlers.h"
#include "admin/tasks/queue_search.h"
#include "admin/tasks/webhook_ids.h"

namespace sluice::admin {

std::span<const Route> Routes() {
  using namespace handlers;
  using enum access::RouteRule::Resource;
  using enum Route::Flags;
  using P = access::Permission;
  // clang-format off
  static constexpr Route kRoutes[] = {
      // Open to all. The pages contain no data: they call the routes below and the public APIs.
      {"Returns 200 while the process runs. Use it as a liveness probe.",
       {"GET",    "/"}},                                  // served by the server itself,
      {"Describes the server as the issuer of the tokens that it sends.",
       {"GET",    "/.well-known/openid-configuration"}},  // by IssuerApi
      {"Returns the public keys of these tokens, in JWKS format.",
       {"GET",    "/jwks"}},
      {"Returns the same keys as certificates, for Google's libraries.",
       {"GET",    "/certs"}},
      {"Serves the console's static files.",
       {"GET",    "/ui*"}},                               // and by console::Pages
      {"Returns 200 if this node accepts new work itself.",
       {"GET",    "/healthz"}, &GetHealth, kNodeLocal | kAnyPhase},
      {"Returns 200 if this node takes calls. Use it for load balancers.",
       {"GET",    "/readyz"},  &GetReadiness, kNodeLocal | kAnyPhase},

      {"Says who the caller is and what it may do.",
       {"GET",    "/admin/v1/whoami",               {}, kCaller},                                         &GetCaller, kNone, &ShardApi::ShowCaller},
      {"Returns the OpenAPI document.",
       {"GET",    "/admin/v1/openapi.json",         {}, kCaller},                                         &GetOpenApiDocument, kNodeLocal},
      {"Returns the settings that each preset gives a new queue.",
       {"GET",    "/admin/v1/presets",              {}, kCaller},                                         &GetQueuePresets, kNodeLocal},
      {"Returns Prometheus metrics.",
       {"GET",    "/metrics",                       P("sluice.metrics.get")},                             &GetMetrics, kNodeLocal},
      {"Explains what the task, message, queue, subscription, topic or job with this full name is waiting for.",
       {"GET",    "/admin/v1/explain/*",            P("sluice.resources.explain"), kPath},                &GetExplanation},
      {"Lists queues or subscriptions with their statistics.",
       {"POST",   "/admin/v1/overview",             P("sluice.resources.overview"), kProject, "project"}, &GetOverview, kNone, &ShardApi::ShowOverview},
      {"Returns counts of the server's recent activity, for charts.",
       {"GET",    "/admin/v1/history",              P("sluice.resources.overview")},                      &GetHistory, kNone, &ShardApi::ShowHistory},
      {"Returns such counts for one queue or subscription.",
       {"POST",   "/admin/v1/history",              P("sluice.resources.explain"), kBody, "name"},        &GetResourceHistory},
      {"Lists the waiting tasks of a queue, or of one key.",
       {"POST",   "/admin/v1/tasks:list",           P("cloudtasks.tasks.list"), kBody, "queue"},          &GetTasks},
      {"Returns the webhook-id headers of up to 500 tasks that are waiting and signed.",
       {"POST",   "/admin/v1/tasks:webhook-ids",    P("cloudtasks.tasks.list"), kBody, "queue"},          &GetWebhookIds},
      {"Lists the finished tasks of a queue.",
       {"POST",   "/admin/v1/tasks:history",        P("cloudtasks.tasks.list"), kBody, "queue"},          &ListHistory},
      {"Looks up a task id in all queues.",
       {"POST",   "/admin/v1/tasks:find",           {}, kCaller},                                         &FindTasks, kNone, &ShardApi::FindTasks},
      {"Searches the waiting tasks, dead letters and history of a queue for a text.",
       {"POST",   "/admin/v1/tasks:search",         P("cloudtasks.tasks.list"), kBody, "queue"},          &SearchTasks},
      {"Returns the ids of the tasks that a bulk action would change, up to 500 at a time.",
       {"POST",   "/admin/v1/tasks:select",         P("cloudtasks.tasks.list"), kBody, "queue"},          &SelectTasks},
      {"Deletes waiting tasks.",
       {"POST",   "/admin/v1/tasks:delete",         P("cloudtasks.tasks.delete"), kBody, "queue"},        &DeleteTasks, kAudited},
      {"Erases up to 40,000 tasks, with their copies, dead letters and history.",
       {"POST",   "/admin/v1/tasks:erase",          P("sluice.tasks.erase"), kBody, "queue"},             &EraseTask, kAudited | kLargeBody},
      {"Says how far the erasures in a queue have got.",
       {"POST",   "/admin/v1/tasks:erase-progress", P("sluice.tasks.erase"), kBody, "queue"},             &GetTaskErasureProgress},
      {"Makes waiting tasks due now.",
       {"POST",   "/admin/v1/tasks:expedite",       P("cloudtasks.tasks.run"), kBody, "queue"},           &ExpediteTasks, kAudited},
      {"Sends the requests of finished tasks again, except for dead letters and redriven tasks.",
       {"POST",   "/admin/v1/tasks:replay",         P("sluice.history.replay"), kBody, "queue"},          &ReplayTasks, kAudited},
      {"Lists the keys of a queue with their backlog, health and settings.",
       {"POST",   "/admin/v1/keys:list",            P("sluice.keys.list"), kBody, "queue"},               &ListKeys},
      {"Changes the settings of a key, such as its URL or rate limit.",
       {"POST",   "/admin/v1/keys:update",          P("sluice.keys.update"), kBody, "queue"},             &ActOnKey, kAudited},
      {"Stops sending the tasks of a key.",
       {"POST",   "/admin/v1/keys:pause",           P("sluice.keys.pause"), kBody, "queue"},              &ActOnKey, kAudited},
      {"Resumes a paused key.",
       {"POST",   "/admin/v1/keys:resume",          P("sluice.keys.pause"), kBody, "queue"},              &ActOnKey, kAudited},
      {"Redrives the dead letters of a key, and retries its failed tasks now.",
       {"POST",   "/admin/v1/keys:retry",           P("sluice.deadLetters.redrive"), kBody, "queue"},     &ActOnKey, kAudited},
      {"Erases the tasks, dead letters, history and settings of a key.",
       {"POST",   "/admin/v1/keys:erase",           P("cloudtasks.tasks.delete"), kBody, "queue"},       &ActOnKey, kAudited},
      {"Lists recurring jobs with their status.",
       {"POST",   "/admin/v1/jobs:list",            P("cloudscheduler.jobs.list"), kProject, "project"},  &ListJobs, kNone, &ShardApi::ListJobs},
      {"Returns the next times at which a schedule would run.",
       {"POST",   "/admin/v1/jobs:preview",         {}, kCaller},                                         &PreviewJob},
      {"Runs a job now, even if it is paused.",
       {"POST",   "/admin/v1/jobs:run",             P("cloudscheduler.jobs.run"), kBody, "job"},          &RunJobOnce, kAudited},
      {"Deletes all tasks of a queue. With `cancel_attempts`, it also aborts their requests in flight.",
       {"POST",   "/admin/v1/queues:purge",         P("cloudtasks.queues.purge"), kBody, "queue"},        &PurgeQueue, kAudited},
      {"Deletes a queue, but only if it has no tasks and no dead letters.",
       {"POST",   "/admin/v1/queues:delete-empty",  P("cloudtasks.queues.delete"), kBody, "queue"},       &DeleteEmptyQueue, kAudited},
      {"Reads a subscription's backlog without consuming it.",
       {"POST",   "/admin/v1/messages:peek",        P("sluice.messages.peek"), kBody, "subscription"},    &PeekMessages},
      {"Reads the latest messages of a topic.",
       {"POST",   "/admin/v1/messages:tail",        P("sluice.messages.peek"), kBody, "topic"},           &TailMessages},
      {"Counts dead-lettered messages by the subscription in which they failed.",
       {"POST",   "/admin/v1/messages:groups",      P("sluice.messages.peek"), kBody, "subscription"},    &GroupMessages},
      {"Returns dead-lettered messages to the subscription in which they failed.",
       {"POST",   "/admin/v1/messages:redrive",     P("sluice.deadLetters.redrive"), kBody, "subscription"}, &RedriveMessages, kAudited},
      {"Deletes messages from a subscription's backlog.",
       {"POST",   "/admin/v1/messages:delete",      P("sluice.deadLetters.delete"), kBody, "subscription"},  &DeleteMessages, kAudited},
      {"Erases up to 40,000 messages of a topic, with their copies.",
       {"POST",   "/admin/v1/messages:erase",       P("sluice.messages.erase"), kBody, "topic"},          &EraseMessage, kAudited | kLargeBody},
      {"Says how far the erasures in a topic have got.",
       {"POST",   "/admin/v1/messages:erase-progress", P("sluice.messages.erase"), kBody, "topic"},       &GetMessageErasureProgress},
      {"Makes messages dead letters now.",
       {"POST",   "/admin/v1/messages:set-aside",   P("sluice.deadLetters.delete"), kBody, "subscription"},  &SetAsideMessages, kAudited},
      {"Ends the backoff of failed messages.",
       {"POST",   "/admin/v1/messages:retry",       P("pubsub.subscriptions.consume"), kBody, "subscription"}, &RetryMessages, kAudited},
      {"Counts the messages that a seek would discard and replay.",
       {"POST",   "/admin/v1/messages:preview-seek", P("pubsub.subscriptions.consume"), kBody, "subscription"}, &PreviewSeek},
      {"Lists the dead letters of a queue.",
       {"POST",   "/admin/v1/dead-letters:list",    P("sluice.deadLetters.list"), kBody, "queue"},        &HandleDeadLetters},
      {"Counts dead letters by the cause of their failure.",
       {"POST",   "/admin/v1/dead-letters:groups",  P("sluice.deadLetters.list"), kBody, "queue"},        &HandleDeadLetters},
      {"Puts dead letters back in their queue, or one with an edited request.",
       {"POST",   "/admin/v1/dead-letters:redrive", P("sluice.deadLetters.redrive"), kBody, "queue"},     &HandleDeadLetters, kAudited | kLargeBody},
      {"Deletes dead letters.",
       {"POST",   "/admin/v1/dead-letters:delete",  P("sluice.deadLetters.delete"), kBody, "queue"},      &HandleDeadLetters, kAudited},
      {"Frees the name of a dead letter's task, so that you can create a corrected task with that name.",
       {"POST",   "/admin/v1/dead-letters:unlock",  P("sluice.deadLetters.delete"), kBody, "queue"},      &FreeDeadLetterName, kAudited},
      {"Waits until queues and subscriptions have no work left.",
       {"POST",   "/admin/v1/wait",                 P("sluice.resources.overview"), kProject, "project"}, &WaitUntilIdle, kNone, &ShardApi::WaitUntilIdle},
      {"Reads the server's clock.",
       {"GET",    "/admin/v1/time",                 P("sluice.time.get")},                                &GetTime},
      {"Makes a virtual clock jump forward.",
       {"POST",   "/admin/v1/time:advance",         P("sluice.time.advance")},                            &AdvanceClock, kAudited, &ShardApi::Broadcast},
      {"Lets virtual time pass, and does all work when it is due.",
       {"POST",   "/admin/v1/time:run",             P("sluice.time.advance")},                            &RunClock, kAudited, &ShardApi::RunClock},
      {"Lists the fault rules, and how many calls each has affected.",
       {"GET",    "/admin/v1/faults",               P("sluice.faults.get")},                              &ListFaults},
      {"Adds a rule that makes calls fail.",
       {"POST",   "/admin/v1/faults",               P("sluice.faults.update")},                           &AddFault, kChecksBody | kAudited},
      {"Removes all fault rules.",
       {"DELETE", "/admin/v1/faults",               P("sluice.faults.update")},                           &RemoveAllFaults, kAudited},
      {"Removes the fault rule with this id.",
       {"DELETE", "/admin/v1/faults/*",             P("sluice.faults.update")},                           &RemoveFault, kAudited},
      {"With `disable-queue` or `idle-queue`, puts a queue into one of Google's states.",
       {"POST",   "/admin/v1/faults:*",             P("sluice.faults.update"), kBody, "queue"},           &AddQueueFault, kAudited},
      {"Writes a backup.",
       {"POST",   "/admin/v1/backup",               P("sluice.backups.create")},                          &WriteBackup, kNodeLocal | kAudited},
      {"Lists the nodes of a cluster.",
       {"GET",    "/admin/v1/cluster",              P("sluice.cluster.get")},                             &GetCluster},
      {"Makes a standby the owner.",
       {"POST",   "/admin/v1/cluster:hand-over",    P("sluice.cluster.update")},                          &HandOver, kAudited},
      {"Turns on the features of a new release, after all nodes have been upgraded.",
       {"POST",   "/admin/v1/cluster:raise-format", P("sluice.cluster.update")},                          &RaiseFormat, kAudited},
      {"After the journal has lost records, lists the copies of the data from which the cluster could continue.",
       {"GET",    "/admin/v1/cluster:recover",      P("sluice.cluster.get")},                             &RecoverCluster, kNodeLocal},
      {"Makes the cluster continue from the copy that you choose.",
       {"POST",   "/admin/v1/cluster:recover",      P("sluice.cluster.update")},                          &RecoverCluster, kNodeLocal | kAudited},
      {"Lists the shards.",
       {"GET",    "/admin/v1/shards",               P("sluice.cluster.get")},                             &GetShards, kNodeLocal},
      {"Checks a new assignment of resources to shards, without applying it.",
       {"POST",   "/admin/v1/shards:check",         P("sluice.cluster.update")},                          &CheckShardList, kNone, &ShardApi::Broadcast},
      {"Lists the nodes and the age of the last backup, for all shards.",
       {"GET",    "/admin/v1/nodes",                P("sluice.cluster.get")},                             &GetNodes, kNone, &ShardApi::ShowNodes},

      // The paths of Google's emulator.
      {"Empties an in-memory server.",
       {"POST",   "/reset",                         P("sluice.server.reset")},                            &ResetData, kNodeLocal | kChecksBody | kAudited},
      {"Stops an in-memory server.",
       {"POST",   "/shutdown",                      P("sluice.server.shutdown")},                         &ShutDown, kNodeLocal | kChecksBody | kAudited},

      // Unknown custom verbs, which end in 404.
      {"Responds with 404 to an unknown call about the cluster.",
       {"POST",   "/admin/v1/cluster:*",            P("sluice.cluster.update")}, {}, kCatchAll},
      {"Refuses an unknown call about dead letters.",
       {"POST",   "/admin/v1/dead-letters:*"}, &HandleDeadLetters, kAlwaysDenied | kCatchAll},
  };
  // clang-format on
  return kRoutes;
}

const access::RouteRule* FindRouteRule(std::string_view verb, std::string_view path) {
  for (const Route& route : Routes()) {
    if (!route.rule.MatchesVerb(verb) || !route.rule.MatchesPath(path)) continue;
    return route.has(Route::kAlwaysDenied) ? nullptr : &route.rule;
  }
  return nullptr;
}

}  // namespace sluice::admin
