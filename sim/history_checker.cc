// SPDX-License-Identifier: Apache-2.0
#include "sim/history_checker.h"

#include "base/url.h"

namespace sluice::sim {

void HistoryChecker::Succeeded(const core::StartAttempt& attempt) {
  const core::TaskBody& task = *attempt.task.body;
  const std::string key = fmt::format("{}:80", SplitUrl(task.request.url).Host());
  successes_[{attempt.queue, key}][task.task_id] = attempt.task.progress.dispatch_count;
}

void HistoryChecker::Check() {
  for (const auto& [flow, tasks] : successes_) CheckKey(flow.first, flow.second, tasks);
}

void HistoryChecker::CheckKey(const QueueName& queue, const std::string& key,
                              std::map<std::string, int> expected) {
  engine::HistoryQuery query{.queues = {queue}, .key = key, .count_max = 10};
  while (query.first != 0) {
    const std::optional<engine::Reply> reply = world_.Call("history", engine::ReadHistory{query});
    if (!reply || !reply->ok()) return world_.Fail("the history cannot be read");
    const auto& page = std::get<engine::HistoryPage>(**reply);
    for (const engine::HistoryRow& row : page.rows) {
      const core::HistoryEntry& entry = row.entry;
      const auto seen = expected.extract(entry.task_id);
      if (!seen || seen.mapped() != entry.dispatch_count || entry.end != core::TaskEnd::kDone ||
          entry.http_status != 200) {
        return world_.Fail(
            fmt::format("the history and {} disagree about task {}", key, entry.task_id));
      }
      ++world_.report().counts["history entries"];
    }
    query.first = page.next;
  }
  if (!expected.empty())
    world_.Fail(fmt::format("the history lacks task {}", expected.begin()->first));
}

}  // namespace sluice::sim
