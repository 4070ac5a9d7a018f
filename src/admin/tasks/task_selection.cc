// SPDX-License-Identifier: Apache-2.0
#include "admin/tasks/task_selection.h"

#include "admin/explain/ended_task.h"
#include "admin/json_response.h"
#include "base/text.h"
#include "base/value_text.h"
#include "core/error_field.h"
#include "core/tasks/flows/task_key.h"

namespace sluice::admin {
namespace {

template <typename Fields>
StatusOr<TaskSelection> ReadTaskSelection(const Fields& fields) {
  TaskSelection selection;
  SLUICE_ASSIGN_OR_RETURN(selection.queue, QueueName::Parse(fields.queue));
  selection.key = fields.key.value_or("");
  selection.page_token = fields.page_token.value_or("");
  SLUICE_ASSIGN_OR_RETURN(const std::optional<Time> from, OptionalTime("from", fields.from));
  SLUICE_ASSIGN_OR_RETURN(const std::optional<Time> before, OptionalTime("before", fields.before));
  selection.from = from.value_or(selection.from);
  selection.before = before.value_or(selection.before);
  if (selection.from > selection.before) {
    return core::WithField(
        InvalidArgument("the time range ends at {}, which is before its start at {}",
                        TimeText(selection.before), TimeText(selection.from)),
        "before");
  }
  const std::string outcome = fields.outcome.value_or("");
  if (outcome.empty()) return selection;
  const StatusOr<std::size_t> index = ParseChoice(outcome, kTaskOutcomes);
  if (!index.ok())
    return core::WithField(InvalidArgument("outcome: {}", Message(index.status())), "outcome");
  selection.outcome = static_cast<core::TaskEnd>(*index);
  return selection;
}

}  // namespace

StatusOr<TaskSelection> TaskSelection::Parse(const requests::ListHistory& fields) {
  return ReadTaskSelection(fields);
}

StatusOr<TaskSelection> TaskSelection::Parse(const requests::SelectTasks& fields) {
  return ReadTaskSelection(fields);
}

bool TaskSelection::Selects(const core::TaskBody& task, const core::QueueTargets& targets,
                            Time time) const {
  if (time < from || time >= before) return false;
  return key.empty() || core::NamedKeyOf(task.request, targets) == key;
}

StatusOr<std::uint64_t> TaskSelection::Position(std::uint64_t initial) const {
  if (page_token.empty()) return initial;
  if (const auto position = ParseNumber<std::uint64_t>(page_token)) return *position;
  return InvalidArgument("page_token: \"{}\" was not issued by this server", page_token);
}

StatusOr<engine::HistoryQuery> TaskSelection::ToHistoryQuery(std::size_t count_max) const {
  SLUICE_ASSIGN_OR_RETURN(const engine::HistoryNumber first, Position(engine::kHistoryNumberMax));
  return engine::HistoryQuery{.queues = {queue},
                              .key = key,
                              .end = outcome,
                              .from = from,
                              .before = before,
                              .first = first,
                              .count_max = count_max};
}

}  // namespace sluice::admin
