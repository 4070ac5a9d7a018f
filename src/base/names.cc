// SPDX-License-Identifier: Apache-2.0
#include "base/names.h"

#include <array>

#include "base/name_pattern.h"
#include "base/resource_kinds.h"

namespace sluice {
namespace {

constexpr ResourceKind kQueueKind = ResourceKindOf("queues");
constexpr IdRule kQueueRule{kQueueKind.collection(), kQueueKind.id_noun, "-", kQueueIdLengthMax};
constexpr ResourceKind kJobKind = ResourceKindOf("jobs");
constexpr IdRule kJobRule{kJobKind.collection(), kJobKind.id_noun, "-_", 500};
constexpr IdRule kTaskRule{"tasks", "task id", "-_", kTaskIdLengthMax};

}  // namespace

StatusOr<LocationName> LocationName::Parse(std::string_view name) {
  static constexpr std::array kRules{kProjectRule, kLocationRule};
  std::array<std::string_view, kRules.size()> ids;
  SLUICE_RETURN_IF_ERROR(MatchName(name, kRules, ids));
  return LocationName{std::string(ids[0]), std::string(ids[1])};
}

StatusOr<QueueName> QueueName::Parse(std::string_view name) {
  static constexpr std::array kRules{kProjectRule, kLocationRule, kQueueRule};
  std::array<std::string_view, kRules.size()> ids;
  SLUICE_RETURN_IF_ERROR(MatchName(name, kRules, ids));
  return QueueName{{std::string(ids[0]), std::string(ids[1])}, std::string(ids[2])};
}

StatusOr<JobName> JobName::Parse(std::string_view name) {
  static constexpr std::array kRules{kProjectRule, kLocationRule, kJobRule};
  std::array<std::string_view, kRules.size()> ids;
  SLUICE_RETURN_IF_ERROR(MatchName(name, kRules, ids));
  return JobName{{std::string(ids[0]), std::string(ids[1])}, std::string(ids[2])};
}

StatusOr<TaskName> TaskName::Parse(std::string_view name) {
  static constexpr std::array kRules{kProjectRule, kLocationRule, kQueueRule, kTaskRule};
  std::array<std::string_view, kRules.size()> ids;
  SLUICE_RETURN_IF_ERROR(MatchName(name, kRules, ids));
  return TaskName{{{std::string(ids[0]), std::string(ids[1])}, std::string(ids[2])},
                  std::string(ids[3])};
}

std::string LocationName::ToString() const {
  return fmt::format("projects/{}/locations/{}", project, location);
}

std::string QueueName::ToString() const {
  return fmt::format("{}/queues/{}", location.ToString(), queue_id);
}

std::string TaskName::ToString() const {
  return fmt::format("{}/tasks/{}", queue.ToString(), task_id);
}

}  // namespace sluice
