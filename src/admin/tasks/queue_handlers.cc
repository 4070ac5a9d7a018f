// SPDX-License-Identifier: Apache-2.0
#include "admin/tasks/queue_handlers.h"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "admin/audit.h"
#include "admin/submit_all.h"
#include "base/text.h"
#include "base/value_text.h"
#include "config/queue_preset.h"
#include "responses/server.h"

namespace sluice::admin::handlers {
namespace {

StatusOr<engine::PurgeQueue> ParsePurgeQueue(std::string_view body) {
  requests::PurgeQueue fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  engine::PurgeQueue purge;
  SLUICE_ASSIGN_OR_RETURN(purge.name, QueueName::Parse(fields.queue));
  purge.cancels_attempts = fields.cancel_attempts.value_or(false);
  return purge;
}

StatusOr<engine::RedriveDeadLetters> ParseFreeName(std::string_view body) {
  requests::UnlockDeadLetter fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  SLUICE_ASSIGN_OR_RETURN(const QueueName queue, QueueName::Parse(fields.queue));
  const auto sequence = ParseNumber<core::Sequence>(fields.id);
  if (!sequence) return InvalidArgument("id: must be the id of a dead letter");
  return engine::RedriveDeadLetters{queue, {.sequences = {*sequence}, .only_frees_names = true}};
}

}  // namespace

Response GetQueuePresets(Context& /*api*/, const Request& /*request*/) {
  const auto seconds = [](Duration span) {
    return fmt::format("{}s", absl::ToDoubleSeconds(span));
  };
  responses::QueuePresets result;
  for (const config::QueuePreset& preset : config::QueuePresets()) {
    responses::QueuePreset& shown = result.presets.emplace_back();
    shown.name = preset.name;
    shown.description = preset.description;
    shown.max_attempts = preset.max_attempts;
    shown.min_backoff = seconds(preset.min_backoff);
    shown.max_backoff = seconds(preset.max_backoff);
    for (const core::Header& header : config::WithHeaderOptions({}, preset.OptionsToAdd({}, {}))) {
      shown.header_overrides[header.name] = header.value;
    }
  }
  return OkResponse(result);
}

void DeleteEmptyQueue(Context& api, const Request& request, const Respond& respond) {
  requests::DeleteEmptyQueue fields;
  const Status status = ParseRequest(request.body, &fields);
  const StatusOr<QueueName> name = status.ok() ? QueueName::Parse(fields.queue) : status;
  if (!name.ok()) return respond(ErrorResponse(name.status()));
  SubmitAll(*api.parts.engine, *api.parts.worker,
            Commands(engine::DeleteQueue{*name, /*requires_empty=*/true}),
            [respond, deleted = responses::QueueDeleted{name->ToString()}](
                const std::vector<engine::Reply>& replies) {
              respond(replies[0].ok() ? OkResponse(deleted) : ErrorResponse(replies[0].status()));
            });
}

void FreeDeadLetterName(Context& api, const Request& request, const Respond& respond) {
  const StatusOr<engine::RedriveDeadLetters> command = ParseFreeName(request.body);
  if (!command.ok()) return respond(ErrorResponse(command.status()));
  SubmitOne<core::DeadLetterStep>(
      api, *command, respond, [respond](const core::DeadLetterStep& step) {
        if (!step.not_found.empty())
          return respond(ErrorResponse(NotFound("the dead letter is gone")));
        respond(step.taken.empty() ? JsonResponse(200, nlohmann::json::object())
                                   : ErrorResponse(AlreadyExists("another task has its name now")));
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
