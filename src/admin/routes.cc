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
      {{"GET",    "/"}},                                  // served by the server itself,
      {{"GET",    "/.well-known/openid-configuration"}},  // by IssuerApi
      {{"GET",    "/jwks"}},
      {{"GET",    "/certs"}},
      {{"GET",    "/ui*"}},                               // and by console::Pages
      {{"GET",    "/healthz"}, &GetHealth, kNodeLocal | kAnyPhase},
      {{"GET",    "/readyz"},  &GetReadiness, kNodeLocal | kAnyPhase},

      {{"GET",    "/admin/v1/whoami",               {}, kCaller},                                         &GetCaller, kNone, &ShardApi::ShowCaller},
      {{"GET",    "/admin/v1/openapi.json",         {}, kCaller},                                         &GetOpenApiDocument, kNodeLocal},
      {{"GET",    "/admin/v1/presets",              {}, kCaller},                                         &GetQueuePresets, kNodeLocal},
      {{"GET",    "/metrics",                       P("sluice.metrics.get")},                             &GetMetrics, kNodeLocal},
      {{"GET",    "/admin/v1/explain/*",            P("sluice.resources.explain"), kPath},                &GetExplanation},
      {{"POST",   "/admin/v1/overview",             P("sluice.resources.overview"), kProject, "project"}, &GetOverview, kNone, &ShardApi::ShowOverview},
      {{"GET",    "/admin/v1/history",              P("sluice.resources.overview")},                      &GetHistory, kNone, &ShardApi::ShowHistory},
      {{"POST",   "/admin/v1/history",              P("sluice.resources.explain"), kBody, "name"},        &GetResourceHistory},
      {{"POST",   "/admin/v1/tasks:list",           P("cloudtasks.tasks.list"), kBody, "queue"},          &GetTasks},
      {{"POST",   "/admin/v1/tasks:webhook-ids",    P("cloudtasks.tasks.list"), kBody, "queue"},          &GetWebhookIds},
      {{"POST",   "/admin/v1/tasks:history",        P("cloudtasks.tasks.list"), kBody, "queue"},          &ListHistory},
      {{"POST",   "/admin/v1/tasks:find",           {}, kCaller},                                         &FindTasks, kNone, &ShardApi::FindTasks},
      {{"POST",   "/admin/v1/tasks:search",         P("cloudtasks.tasks.list"), kBody, "queue"},          &SearchTasks},
      {{"POST",   "/admin/v1/tasks:select",         P("cloudtasks.tasks.list"), kBody, "queue"},          &SelectTasks},
      {{"POST",   "/admin/v1/tasks:delete",         P("cloudtasks.tasks.delete"), kBody, "queue"},        &DeleteTasks, kAudited},
      {{"POST",   "/admin/v1/tasks:erase",          P("sluice.tasks.erase"), kBody, "queue"},             &EraseTask, kAudited | kLargeBody},
      {{"POST",   "/admin/v1/tasks:erase-progress", P("sluice.tasks.erase"), kBody, "queue"},             &GetTaskErasureProgress},
      {{"POST",   "/admin/v1/tasks:expedite",       P("cloudtasks.tasks.run"), kBody, "queue"},           &ExpediteTasks, kAudited},
      {{"POST",   "/admin/v1/tasks:replay",         P("sluice.history.replay"), kBody, "queue"},          &ReplayTasks, kAudited},
      {{"POST",   "/admin/v1/keys:list",            P("sluice.keys.list"), kBody, "queue"},               &ListKeys},
      {{"POST",   "/admin/v1/keys:update",          P("sluice.keys.update"), kBody, "queue"},             &ActOnKey, kAudited},
      {{"POST",   "/admin/v1/keys:pause",           P("sluice.keys.pause"), kBody, "queue"},              &ActOnKey, kAudited},
      {{"POST",   "/admin/v1/keys:resume",          P("sluice.keys.pause"), kBody, "queue"},              &ActOnKey, kAudited},
      {{"POST",   "/admin/v1/keys:retry",           P("sluice.deadLetters.redrive"), kBody, "queue"},     &ActOnKey, kAudited},
      {{"POST",   "/admin/v1/keys:erase",           P("cloudtasks.tasks.delete"), kBody, "queue"},       &ActOnKey, kAudited},
      {{"POST",   "/admin/v1/jobs:list",            P("cloudscheduler.jobs.list"), kProject, "project"},  &ListJobs, kNone, &ShardApi::ListJobs},
      {{"POST",   "/admin/v1/jobs:preview",         {}, kCaller},                                         &PreviewJob},
      {{"POST",   "/admin/v1/jobs:run",             P("cloudscheduler.jobs.run"), kBody, "job"},          &RunJobOnce, kAudited},
      {{"POST",   "/admin/v1/queues:purge",         P("cloudtasks.queues.purge"), kBody, "queue"},        &PurgeQueue, kAudited},
      {{"POST",   "/admin/v1/queues:delete-empty",  P("cloudtasks.queues.delete"), kBody, "queue"},       &DeleteEmptyQueue, kAudited},
      {{"POST",   "/admin/v1/messages:peek",        P("sluice.messages.peek"), kBody, "subscription"},    &PeekMessages},
      {{"POST",   "/admin/v1/messages:tail",        P("sluice.messages.peek"), kBody, "topic"},           &TailMessages},
      {{"POST",   "/admin/v1/messages:groups",      P("sluice.messages.peek"), kBody, "subscription"},    &GroupMessages},
      {{"POST",   "/admin/v1/messages:redrive",     P("sluice.deadLetters.redrive"), kBody, "subscription"}, &RedriveMessages, kAudited},
      {{"POST",   "/admin/v1/messages:delete",      P("sluice.deadLetters.delete"), kBody, "subscription"},  &DeleteMessages, kAudited},
      {{"POST",   "/admin/v1/messages:erase",       P("sluice.messages.erase"), kBody, "topic"},          &EraseMessage, kAudited | kLargeBody},
      {{"POST",   "/admin/v1/messages:erase-progress", P("sluice.messages.erase"), kBody, "topic"},       &GetMessageErasureProgress},
      {{"POST",   "/admin/v1/messages:set-aside",   P("sluice.deadLetters.delete"), kBody, "subscription"},  &SetAsideMessages, kAudited},
      {{"POST",   "/admin/v1/messages:retry",       P("pubsub.subscriptions.consume"), kBody, "subscription"}, &RetryMessages, kAudited},
      {{"POST",   "/admin/v1/messages:preview-seek", P("pubsub.subscriptions.consume"), kBody, "subscription"}, &PreviewSeek},
      {{"POST",   "/admin/v1/dead-letters:list",    P("sluice.deadLetters.list"), kBody, "queue"},        &HandleDeadLetters},
      {{"POST",   "/admin/v1/dead-letters:groups",  P("sluice.deadLetters.list"), kBody, "queue"},        &HandleDeadLetters},
      {{"POST",   "/admin/v1/dead-letters:redrive", P("sluice.deadLetters.redrive"), kBody, "queue"},     &HandleDeadLetters, kAudited | kLargeBody},
      {{"POST",   "/admin/v1/dead-letters:delete",  P("sluice.deadLetters.delete"), kBody, "queue"},      &HandleDeadLetters, kAudited},
      {{"POST",   "/admin/v1/dead-letters:unlock",  P("sluice.deadLetters.delete"), kBody, "queue"},      &FreeDeadLetterName, kAudited},
      {{"POST",   "/admin/v1/wait",                 P("sluice.resources.overview"), kProject, "project"}, &WaitUntilIdle, kNone, &ShardApi::WaitUntilIdle},
      {{"GET",    "/admin/v1/time",                 P("sluice.time.get")},                                &GetTime},
      {{"POST",   "/admin/v1/time:advance",         P("sluice.time.advance")},                            &AdvanceClock, kAudited, &ShardApi::Broadcast},
      {{"POST",   "/admin/v1/time:run",             P("sluice.time.advance")},                            &RunClock, kAudited, &ShardApi::RunClock},
      {{"GET",    "/admin/v1/faults",               P("sluice.faults.get")},                              &ListFaults},
      {{"POST",   "/admin/v1/faults",               P("sluice.faults.update")},                           &AddFault, kChecksBody | kAudited},
      {{"DELETE", "/admin/v1/faults",               P("sluice.faults.update")},                           &RemoveAllFaults, kAudited},
      {{"DELETE", "/admin/v1/faults/*",             P("sluice.faults.update")},                           &RemoveFault, kAudited},
      {{"POST",   "/admin/v1/faults:*",             P("sluice.faults.update"), kBody, "queue"},           &AddQueueFault, kAudited},
      {{"POST",   "/admin/v1/backup",               P("sluice.backups.create")},                          &WriteBackup, kNodeLocal | kAudited},
      {{"GET",    "/admin/v1/cluster",              P("sluice.cluster.get")},                             &GetCluster},
      {{"POST",   "/admin/v1/cluster:hand-over",    P("sluice.cluster.update")},                          &HandOver, kAudited},
      {{"POST",   "/admin/v1/cluster:raise-format", P("sluice.cluster.update")},                          &RaiseFormat, kAudited},
      {{"GET",    "/admin/v1/cluster:recover",      P("sluice.cluster.get")},                             &RecoverCluster, kNodeLocal},
      {{"POST",   "/admin/v1/cluster:recover",      P("sluice.cluster.update")},                          &RecoverCluster, kNodeLocal | kAudited},
      {{"GET",    "/admin/v1/shards",               P("sluice.cluster.get")},                             &GetShards, kNodeLocal},
      {{"POST",   "/admin/v1/shards:check",         P("sluice.cluster.update")},                          &CheckShardList, kNone, &ShardApi::Broadcast},
      {{"GET",    "/admin/v1/nodes",                P("sluice.cluster.get")},                             &GetNodes, kNone, &ShardApi::ShowNodes},

      // The paths of Google's emulator.
      {{"POST",   "/reset",                         P("sluice.server.reset")},                            &ResetData, kNodeLocal | kChecksBody | kAudited},
      {{"POST",   "/shutdown",                      P("sluice.server.shutdown")},                         &ShutDown, kNodeLocal | kChecksBody | kAudited},

      // Unknown custom verbs, which end in 404.
      {{"POST",   "/admin/v1/cluster:*",            P("sluice.cluster.update")}},
      {{"POST",   "/admin/v1/dead-letters:*"}, &HandleDeadLetters, kAlwaysDenied},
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
