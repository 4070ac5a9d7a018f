// SPDX-License-Identifier: Apache-2.0
#include "admin/bulk/redriven_entries.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "admin/submit_all.h"

namespace sluice::admin::handlers {
namespace {

/// Identifies a task across its redrives.
std::pair<std::string, Time> FirstCreation(const core::HistoryEntry& entry) {
  if (entry.origin) return {entry.origin->task_id, entry.origin->create_time};
  return {entry.task_id, entry.create_time};
}

void EraseSuperseded(const engine::HistoryPage& others, engine::HistoryPage* page) {
  std::map<std::pair<std::string, Time>, engine::HistoryNumber> latest;
  for (const auto* rows : {&others.rows, &std::as_const(page->rows)}) {
    for (const engine::HistoryRow& row : *rows) {
      engine::HistoryNumber& number = latest[FirstCreation(row.entry)];
      if (row.entry.body != nullptr) number = std::max(number, row.number);
    }
  }
  std::erase_if(page->rows, [&latest](const engine::HistoryRow& row) {
    return row.number < latest.at(FirstCreation(row.entry));
  });
}

}  // namespace

void KeepLatestEntries(const Context& api, const engine::HistoryQuery& query,
                       engine::HistoryPage page, const Respond& respond,
                       const std::function<void(const engine::HistoryPage&)>& then) {
  // A redrive keeps the name of a task, but replaces a generated id, and records that as a copy.
  std::set<std::string> ids;
  std::vector<engine::Command> searches;
  for (const engine::HistoryRow& row : page.rows) {
    if (row.entry.body == nullptr) continue;
    const auto [id, is_new] = ids.insert(FirstCreation(row.entry).first);
    if (!is_new || !row.entry.body->is_generated_id) continue;
    searches.emplace_back(
        engine::ReadHistory{{.queues = query.queues, .task_ids = {*id}, .finds_copies = true}});
  }
  if (ids.empty()) return then(page);
  const auto kept = std::make_shared<engine::HistoryPage>(std::move(page));
  const auto on_copies = [=, &api](const std::vector<engine::Reply>& replies) {
    engine::HistoryQuery others{.queues = query.queues,
                                .task_ids = {ids.begin(), ids.end()},
                                .end = query.end,
                                .from = query.from,
                                .before = query.before};
    for (const engine::Reply& reply : replies) {
      if (!reply.ok()) return respond(ErrorResponse(reply.status()));
      for (const TaskName& copy : std::get<engine::HistoryPage>(*reply).copies) {
        if (core::IdBeforeMark(copy.task_id) == copy.task_id)
          others.task_ids.push_back(copy.task_id);
      }
    }
    SubmitOne<engine::HistoryPage>(api, engine::ReadHistory{std::move(others)}, respond,
                                   [kept, then](const engine::HistoryPage& found) {
                                     EraseSuperseded(found, kept.get());
                                     then(*kept);
                                   });
  };
  SubmitAll(*api.parts.engine, *api.parts.worker, std::move(searches), on_copies);
}

}  // namespace sluice::admin::handlers
