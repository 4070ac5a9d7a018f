// SPDX-License-Identifier: Apache-2.0
#include "admin/queue_handlers.h"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "admin/audit.h"
#include "admin/explain/key.h"
#include "admin/submit_all.h"
#include "base/value_text.h"

namespace sluice::admin::handlers {
namespace {

constexpr std::size_t kKeyPageDefault = 50;
constexpr std::size_t kKeyPageMax = 1000;

StatusOr<engine::ListKeys> ParseListKeys(std::string_view body) {
  SLUICE_ASSIGN_OR_RETURN(const nlohmann::json json,
                          ParseObject(body, {"queue", "key", "page_size", "page_token"}));
  engine::ListKeys list;
  SLUICE_ASSIGN_OR_RETURN(list.queue, QueueIn(json));
  SLUICE_ASSIGN_OR_RETURN(list.selection.key, OptionalText(json, "key"));
  SLUICE_ASSIGN_OR_RETURN(list.selection.after, OptionalText(json, "page_token"));
  SLUICE_ASSIGN_OR_RETURN(list.selection.count_max, PageSize(json, kKeyPageDefault, kKeyPageMax));
  if (!list.selection.key.empty() && !list.selection.after.empty()) {
    return InvalidArgument("page_token cannot be combined with key");
  }
  return list;
}

StatusOr<engine::PurgeQueue> ParsePurgeQueue(std::string_view body) {
  SLUICE_ASSIGN_OR_RETURN(const nlohmann::json json,
                          ParseObject(body, {"queue", "cancel_attempts"}));
  engine::PurgeQueue purge;
  SLUICE_ASSIGN_OR_RETURN(purge.name, QueueIn(json));
  SLUICE_ASSIGN_OR_RETURN(purge.cancels_attempts, OptionalFlag(json, "cancel_attempts"));
  return purge;
}

responses::KeyPage KeyPageResponse(const core::KeyPage& page, const std::string& queue, Time now) {
  responses::KeyPage result{.now = TimeText(now), .flow_control = page.uses_flow_control};
  for (const core::KeyStatus& key : page.keys) result.keys.push_back(KeyResponse(key, queue, now));
  if (!page.next_after.empty()) result.next_page_token = page.next_after;
  return result;
}

}  // namespace

void ListKeys(Context& api, const Request& request, const Respond& respond) {
  const StatusOr<engine::ListKeys> list = ParseListKeys(request.body);
  if (!list.ok()) return respond(ErrorResponse(list.status()));
  engine::Engine& engine = *api.parts.engine;
  SubmitAll(engine, *api.parts.worker, Commands(*list),
            [&engine, respond,
             queue = list->queue.ToString()](const std::vector<engine::Reply>& replies) {
              if (!replies[0].ok()) return respond(ErrorResponse(replies[0].status()));
              respond(OkResponse(
                  KeyPageResponse(std::get<core::KeyPage>(*replies[0]), queue, engine.now())));
            });
}

void DeleteEmptyQueue(Context& api, const Request& request, const Respond& respond) {
  const StatusOr<nlohmann::json> json = ParseObject(request.body, {"queue"});
  const StatusOr<QueueName> name = json.ok() ? QueueIn(*json) : json.status();
  if (!name.ok()) return respond(ErrorResponse(name.status()));
  SubmitAll(*api.parts.engine, *api.parts.worker,
            Commands(engine::DeleteQueue{*name, /*requires_empty=*/true}),
            [respond, deleted = responses::QueueDeleted{name->ToString()}](
                const std::vector<engine::Reply>& replies) {
              respond(replies[0].ok() ? OkResponse(deleted) : ErrorResponse(replies[0].status()));
            });
}

void PurgeQueue(Context& api, const Request& request, const Respond& respond) {
  const StatusOr<engine::PurgeQueue> purge = ParsePurgeQueue(request.body);
  if (!purge.ok()) return respond(ErrorResponse(purge.status()));
  SubmitAll(*api.parts.engine, *api.parts.worker, Commands(*purge),
            [respond](const std::vector<engine::Reply>& replies) {
              if (!replies[0].ok()) return respond(ErrorResponse(replies[0].status()));
              const auto& queue = std::get<core::Queue>(*replies[0]);
              respond(WithWorkCount(
                  WorkChange::kRemoved, replies[0]->removed,
                  OkResponse(responses::QueuePurged{.name = queue.name.ToString(),
                                                    .purge_time = TimeText(*queue.purge_time)})));
            });
}

}  // namespace sluice::admin::handlers
