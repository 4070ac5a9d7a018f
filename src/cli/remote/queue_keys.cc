// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/queue_keys.h"

#include <string_view>

#include "cli/common/display.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"
#include "responses/tasks.h"

namespace sluice::cli {
namespace {

constexpr std::string_view kKeyRow = "{:>9} {:>9} {:>12}  {:<16}  {:<27}  {}";

bool IsOutage(const Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
}

void PrintKeyRow(const responses::Key& key) {
  const responses::Reason wait = key.waits.empty() ? responses::Reason{"-", ""} : key.waits.front();
  PrintLine(kKeyRow, key.tasks, key.in_flight, RateText(key.effective_rate, key.configured_rate),
            wait.reason, wait.until.value_or("-"), key.key);
}

void PrintKeyWithReason(const responses::Key& key) {
  PrintKeyRow(key);
  const responses::KeyHealth& health = key.health;
  if (health.failing_since && health.last_error)
    PrintLine("  every attempt has failed since {} ({})", *health.failing_since,
              health.last_error->text);
  for (const responses::Reason& wait : key.waits) PrintLine("  {}", WaitText(wait.text));
}

}  // namespace

Status PrintQueueKeys(const std::string& server, const std::string& queue, const std::string& key,
                      std::uint64_t limit, bool is_json) {
  Listing listing(is_json,
                  fmt::format(kKeyRow, "TASKS", "IN FLIGHT", "RATE/S", "WAITS FOR", "UNTIL", "KEY"),
                  key.empty() ? &PrintKeyRow : &PrintKeyWithReason);
  std::uint64_t left = limit;
  requests::ListKeys request{.queue = queue};
  if (!key.empty()) request.key = key;
  SLUICE_RETURN_IF_ERROR(ListAdmin(server, kListKeys, request, &left,
                                   [&listing](const responses::Key& row) { listing.Add(row); }));
  if (!key.empty() && left == limit)
    return NotFound("queue {} has no tasks with the key \"{}\"", queue, key);
  return listing.End({});
}

StatusOr<bool> HasKey(const std::string& server, const std::string& queue, const std::string& key) {
  if (key.empty()) return false;
  const auto page = PostAdmin<responses::KeyPage>(
      server, kListKeys.method, requests::ListKeys{.queue = queue, .key = key, .idle = true});
  if (IsOutage(page.status())) return page.status();
  if (page.ok() && !page->keys.empty()) return true;
  // A key whose tasks have all ended may be known only to the history.
  const auto history = PostAdmin<responses::TaskHistory>(
      server, "tasks:history", requests::ListHistory{.queue = queue, .key = key, .page_size = 1});
  if (IsOutage(history.status())) return history.status();
  return history.ok() && !history->tasks.empty();
}

}  // namespace sluice::cli
