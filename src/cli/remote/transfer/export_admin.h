// SPDX-License-Identifier: Apache-2.0
#pragma once

// What an export asks the admin API of a Sluice server: what the export leaves out, and the
// `webhook-id` of signed tasks. An export works without this API, so its failures are warnings.
//
// Threading: blocks the calling thread.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cli/remote/transfer/queue_rules.h"
#include "google/cloud/tasks/v2/task.pb.h"
#include "sluice/status.h"

namespace sluice::cli {

class ExportAdmin {
 public:
  using Task = google::cloud::tasks::v2::Task;

  /// Inspects the queue, or only `key` unless that is empty, and prints the warnings.
  ExportAdmin(std::string server, std::string queue, const std::string& key,
              const QueueRules& rules);

  /// Whether the server sends nothing although the queue is running, as with `--hold-deliveries`.
  [[nodiscard]] bool holds_deliveries() const { return holds_deliveries_; }

  /// Gives each signed task the header `webhook-id`, with the value that its attempts have. A copy
  /// would otherwise get another value, because the default depends on the time of creation.
  void AddWebhookIds(const std::vector<Task*>& tasks);
  /// Warns if AddWebhookIds has failed for any task.
  void WarnOfMissingWebhookIds() const;

 private:
  /// Returns the number of dead letters of `key` if the server counts them by key.
  StatusOr<std::optional<std::uint64_t>> InspectKeys(const std::string& key);
  Status InspectQueue(std::optional<std::uint64_t> dead_letters_of_key);
  Status FetchWebhookIds(std::span<Task* const> tasks) const;

  const std::string server_;
  const std::string queue_;
  bool holds_deliveries_ = false;
  /// The queue or one of its keys may sign a task that does not ask for a signature itself.
  bool may_sign_any_task_;
  Status webhook_ids_error_;  // after the first, the server is not asked again
  std::uint64_t missing_webhook_ids_ = 0;
};

}  // namespace sluice::cli
