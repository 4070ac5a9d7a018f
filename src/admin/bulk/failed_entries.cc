// SPDX-License-Identifier: Apache-2.0
#include "admin/bulk/failed_entries.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/tasks/names/task_id.h"

namespace sluice::admin::handlers {
namespace {

struct FailedEntry {
  engine::HistoryNumber number = 0;
  core::Sequence sequence = 0;
  std::vector<std::string> ids;  // its own, and those that redrives have given it
};

/// A redrive replaces only a generated id, and records the new id as a copy of the old one.
AsyncStatus AddRedrivenIds(Steps& steps, const QueueName& queue,
                           std::vector<FailedEntry>& failures) {
  std::vector<FailedEntry*> renamable;
  std::vector<engine::Command> searches;
  for (FailedEntry& failure : failures) {
    if (failure.ids.front().size() != core::kGeneratedIdLength) continue;
    renamable.push_back(&failure);
    searches.emplace_back(
        engine::ReadHistory{{.queues = {queue}, .task_ids = failure.ids, .finds_copies = true}});
  }
  const Replies replies = co_await steps.RunAll(std::move(searches));
  for (const auto& [failure, reply] : std::views::zip(renamable, replies)) {
    SLUICE_CO_RETURN_IF_ERROR(reply.status());
    for (const TaskName& copy : std::get<engine::HistoryPage>(*reply).copies) {
      if (!copy.task_id.contains(core::kReplayMark)) failure->ids.push_back(copy.task_id);
    }
  }
  co_return Status();
}

/// Returns the last task that has had each id of the failures, whether it waits or has ended.
AsyncOr<std::map<std::string, core::Sequence>> FindLatestTasks(
    Steps& steps, const QueueName& queue, const std::vector<FailedEntry>& failures) {
  std::set<std::string> ids;
  for (const FailedEntry& failure : failures) ids.insert_range(failure.ids);
  std::vector<engine::Command> lookups;
  lookups.reserve(ids.size());
  for (const std::string& id : ids) lookups.emplace_back(engine::GetTask{{queue, id}});
  const Replies waiting = co_await steps.RunAll(std::move(lookups));
  SLUICE_CO_RETURN_IF_ERROR(FirstErrorExceptNotFound(waiting));
  std::map<std::string, core::Sequence> latest;
  for (const engine::Reply& reply : waiting) {
    if (!reply.ok()) continue;
    const core::TaskBody& task = *std::get<core::Task>(*reply).body;
    latest[task.task_id] = task.sequence;
  }
  const engine::ReadHistory read{{.queues = {queue}, .task_ids = {ids.begin(), ids.end()}}};
  SLUICE_CO_ASSIGN_OR_RETURN(const auto finished, co_await steps.Run<engine::HistoryPage>(read));
  for (const engine::HistoryRow& row : finished.rows)
    latest.try_emplace(row.entry.task_id, row.entry.sequence);
  co_return latest;
}

}  // namespace

// Looks at the dead letters, the queue and the history in the order in which a redriven task moves
// through them, so that it misses no task that moves meanwhile.
AsyncOr<UnreplayedFailures> FindUnreplayedFailures(Steps& steps, const engine::HistoryPage& page) {
  UnreplayedFailures result;
  std::vector<FailedEntry> failures;
  core::DeadLetterSelection letters{.only_finds_missing = true};
  for (const engine::HistoryRow& row : page.rows) {
    const core::HistoryEntry& entry = row.entry;
    if (entry.end != core::TaskEnd::kExhausted && entry.end != core::TaskEnd::kExpired) continue;
    letters.sequences.push_back(entry.sequence);
    failures.push_back({row.number, entry.sequence, {entry.task_id}});
  }
  if (failures.empty()) co_return result;

  const QueueName& queue = page.rows.front().queue;
  SLUICE_CO_ASSIGN_OR_RETURN(
      const auto step,
      co_await steps.Run<core::DeadLetterStep>(engine::ListDeadLetters{queue, std::move(letters)}));
  const std::set<core::Sequence> gone(step.not_found.begin(), step.not_found.end());
  for (const FailedEntry& failure : failures) {
    if (!gone.contains(failure.sequence))
      result.emplace(failure.number, WhyNotReplayed::kIsDeadLetter);
  }
  std::erase_if(failures,
                [&result](const FailedEntry& each) { return result.contains(each.number); });
  if (failures.empty()) co_return result;

  SLUICE_CO_RETURN_IF_ERROR(co_await AddRedrivenIds(steps, queue, failures));
  SLUICE_CO_ASSIGN_OR_RETURN(auto latest, co_await FindLatestTasks(steps, queue, failures));
  for (const FailedEntry& failure : failures) {
    const auto is_later = [&](const std::string& id) { return latest[id] > failure.sequence; };
    if (std::ranges::any_of(failure.ids, is_later))
      result.emplace(failure.number, WhyNotReplayed::kWasRedriven);
  }
  co_return result;
}

}  // namespace sluice::admin::handlers
