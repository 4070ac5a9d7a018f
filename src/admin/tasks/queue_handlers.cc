// SPDX-License-Identifier: Apache-2.0
#include "admin/tasks/queue_handlers.h"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "admin/audit.h"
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

AsyncResponse DeleteEmptyQueue(Context& /*api*/, const Request& request, Steps& steps) {
  requests::DeleteEmptyQueue fields;
  SLUICE_CO_RETURN_IF_ERROR(ParseRequest(request.body, &fields));
  SLUICE_CO_ASSIGN_OR_RETURN(const QueueName name, QueueName::Parse(fields.queue));
  SLUICE_CO_RETURN_IF_ERROR(
      (co_await steps.Run(engine::DeleteQueue{name, /*requires_empty=*/true})).status());
  co_return OkResponse(responses::QueueDeleted{name.ToString()});
}

AsyncResponse FreeDeadLetterName(Context& /*api*/, const Request& request, Steps& steps) {
  SLUICE_CO_ASSIGN_OR_RETURN(const auto command, ParseFreeName(request.body));
  SLUICE_CO_ASSIGN_OR_RETURN(const auto step, co_await steps.Run<core::DeadLetterStep>(command));
  if (!step.not_found.empty()) co_return NotFound("the dead letter is gone");
  if (!step.taken.empty()) co_return AlreadyExists("another task has its name now");
  co_return JsonResponse(200, nlohmann::json::object());
}

AsyncResponse PurgeQueue(Context& /*api*/, const Request& request, Steps& steps) {
  SLUICE_CO_ASSIGN_OR_RETURN(const auto purge, ParsePurgeQueue(request.body));
  SLUICE_CO_ASSIGN_OR_RETURN(const engine::Result result, co_await steps.Run(purge));
  const auto& queue = std::get<core::Queue>(result);
  co_return WithWorkCount(
      WorkChange::kRemoved, result.removed,
      OkResponse(responses::QueuePurged{.name = queue.name.ToString(),
                                        .purge_time = TimeText(*queue.purge_time)}));
}

}  // namespace sluice::admin::handlers
