// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/transfer/export_admin.h"

#include <algorithm>
#include <utility>

#include "admin/bulk/batch.h"
#include "base/counted.h"
#include "base/sluice_headers.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"
#include "cli/remote/explain.h"
#include "cli/remote/queue_keys.h"
#include "cli/remote/transfer/call_retries.h"
#include "cli/remote/transfer/task_fields.h"
#include "responses/tasks.h"

namespace sluice::cli {
namespace {

bool HasKeySettings(const responses::Key& key) {
  const responses::KeySettings& settings = key.settings;
  return settings.paused || settings.url || settings.sign || settings.rate || settings.burst ||
         settings.concurrency;
}

/// How many of the first tasks have ids that fit into one request.
std::size_t IdBatchSize(std::span<ExportAdmin::Task* const> tasks) {
  std::size_t count = 0;
  for (std::size_t bytes = 0; count < std::min(tasks.size(), admin::kBatchIdsMax); ++count) {
    if (bytes > admin::kBatchIdBytesMax) break;
    bytes += IdOfTask(*tasks[count]).size();
  }
  return count;
}

}  // namespace

ExportAdmin::ExportAdmin(std::string server, std::string queue, const std::string& key,
                         const QueueRules& rules)
    : server_(std::move(server)),
      queue_(std::move(queue)),
      may_sign_any_task_(rules.signs_tasks()) {
  const StatusOr<std::optional<std::uint64_t>> dead_letters_of_key = InspectKeys(key);
  if (!dead_letters_of_key.ok()) {
    webhook_ids_error_ = dead_letters_of_key.status();
    PrintError(
        "warning: cannot check for dead letters and key settings, which are not exported: {}",
        Message(webhook_ids_error_));
  } else if (const Status status = InspectQueue(*dead_letters_of_key); !status.ok()) {
    // This call needs another permission than the others.
    PrintError("warning: cannot check for dead letters, which are not exported: {}",
               Message(status));
  }
}

StatusOr<std::optional<std::uint64_t>> ExportAdmin::InspectKeys(const std::string& key) {
  requests::ListKeys request{.queue = queue_, .idle = true, .page_size = kListKeys.page_size_max};
  if (!key.empty()) request.key = key;
  for (Duration patience = kFirstCallPatience;; patience = kOutagePatience) {
    SLUICE_ASSIGN_OR_RETURN(const responses::KeyPage page, CallWithRetries(patience, [&] {
                              return PostAdmin<responses::KeyPage>(server_, kListKeys.method,
                                                                   request);
                            }));
    const auto configured = std::ranges::find_if(page.keys, &HasKeySettings);
    if (configured != page.keys.end()) {
      may_sign_any_task_ = true;
      PrintError(
          "warning: the settings of keys, such as those of {}, are not exported; `sluice keys "
          "list` shows them",
          configured->key);
    }
    if (!key.empty() && page.flow_control) {
      return page.keys.empty() ? 0 : page.keys.front().dead_letters;
    }
    if (configured != page.keys.end() || !page.next_page_token) return std::nullopt;
    request.page_token = *page.next_page_token;
  }
}

Status ExportAdmin::InspectQueue(std::optional<std::uint64_t> dead_letters_of_key) {
  SLUICE_ASSIGN_OR_RETURN(const auto queue,
                          CallAdmin<responses::Queue>(ExplainRequest(server_, queue_)));
  const bool is_paused = queue.status == "PAUSED";
  holds_deliveries_ = is_paused && queue.state == "RUNNING";
  if (const std::uint64_t count = dead_letters_of_key.value_or(queue.dead_letters); count > 0) {
    PrintError(
        "warning: leaving out {}; to include dead letters, redrive them while the queue is "
        "paused",
        Counted(count, "dead letter"));
  }
  if (is_paused && queue.in_flight > 0) {
    PrintError(
        "warning: the queue still has {} in flight; a task that succeeds now may also be in "
        "the export",
        Counted(queue.in_flight, "attempt"));
  }
  return {};
}

void ExportAdmin::AddWebhookIds(const std::vector<Task*>& tasks) {
  std::vector<Task*> candidates;
  for (Task* const task : tasks) {
    const bool may_be_signed = may_sign_any_task_ || FindTaskHeader(*task, kSignHeader) != nullptr;
    if (may_be_signed && FindTaskHeader(*task, kWebhookIdHeader) == nullptr) {
      candidates.push_back(task);
    }
  }
  std::span<Task* const> left = candidates;
  while (!left.empty() && webhook_ids_error_.ok()) {
    const std::size_t count = IdBatchSize(left);
    webhook_ids_error_ = FetchWebhookIds(left.first(count));
    if (webhook_ids_error_.ok()) left = left.subspan(count);
  }
  missing_webhook_ids_ += left.size();
}

Status ExportAdmin::FetchWebhookIds(std::span<Task* const> tasks) const {
  std::vector<std::string> ids;
  for (const Task* const task : tasks) ids.emplace_back(IdOfTask(*task));
  const requests::GetWebhookIds request{.queue = queue_, .ids = ids};
  const auto call = [&] {
    return PostAdmin<responses::WebhookIds>(server_, "tasks:webhook-ids", request);
  };
  SLUICE_ASSIGN_OR_RETURN(const responses::WebhookIds found,
                          CallWithRetries(kOutagePatience, call));
  for (Task* const task : tasks) {
    const auto id = found.webhook_ids.find(std::string(IdOfTask(*task)));
    if (id == found.webhook_ids.end()) continue;
    auto& headers = task->has_http_request()
                        ? *task->mutable_http_request()->mutable_headers()
                        : *task->mutable_app_engine_http_request()->mutable_headers();
    headers[std::string(kWebhookIdHeader)] = id->second;
  }
  return {};
}

void ExportAdmin::WarnOfMissingWebhookIds() const {
  if (missing_webhook_ids_ == 0) return;
  PrintError("warning: cannot read the webhook-id of {}, so signed tasks will get a new one: {}",
             Counted(missing_webhook_ids_, "task"), Message(webhook_ids_error_));
}

}  // namespace sluice::cli
