// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/transfer/task_export.h"

#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/counted.h"
#include "cli/common/output.h"
#include "cli/common/status_line.h"
#include "cli/common/terminal.h"
#include "cli/remote/transfer/export_admin.h"
#include "cli/remote/transfer/queue_rules.h"
#include "cli/remote/transfer/task_line.h"
#include "cli/remote/transfer/task_service.h"
#include "sluice/env/system.h"

namespace sluice::cli {
namespace {

class TaskExporter {
 public:
  TaskExporter(TaskService* service, std::string queue, std::string key, QueueRules rules)
      : service_(*service),
        queue_(std::move(queue)),
        key_(std::move(key)),
        rules_(std::move(rules)) {}

  /// Prints the warnings that can be known beforehand.
  void Inspect(const std::string& server) {
    // Google has no admin API, and neither dead letters, keys nor signatures.
    if (!service_.is_google()) admin_.emplace(server, queue_, key_, rules_);
    if (rules_.is_running() && !(admin_ && admin_->holds_deliveries())) {
      PrintError(
          "warning: the queue is running, so it may deliver tasks that are also in the "
          "export; pause it first");
    }
    if (rules_.overrides_requests()) {
      PrintError(
          "warning: the queue overrides the URL, method, headers or routing of its tasks, and the "
          "export does not include these overrides; give the other queue the same overrides");
    }
  }

  Status WritePages() {
    std::optional<StatusLine> progress;
    // Tasks that are printed to the terminal would run into the status line.
    if (::isatty(STDOUT_FILENO) == 0) {
      progress.emplace(StatusLine::Options{.text = [this] { return CountsText(); }});
    }
    std::string page_token;
    do {  // a page may be empty without being the last
      SLUICE_ASSIGN_OR_RETURN(TaskService::Page page, service_.ListTasks(queue_, page_token));
      SLUICE_RETURN_IF_ERROR(WritePage(&page));
      page_token = page.next_page_token();
    } while (!page_token.empty());

    if (admin_) admin_->WarnOfMissingWebhookIds();
    if (exported_ == 0 && of_other_keys_ > 0) {
      PrintError("warning: no task has the key \"{}\"; check its spelling, because case matters",
                 key_);
    }
    return {};
  }

  [[nodiscard]] std::string CountsText() const {
    std::string text = Counted(exported_.load(), "task") + " exported";
    if (!key_.empty()) text += fmt::format(", {} of other keys skipped", of_other_keys_.load());
    return text;
  }

 private:
  Status WritePage(TaskService::Page* page) {
    std::vector<TaskService::Task*> selected;
    for (TaskService::Task& task : *page->mutable_tasks()) {
      if (key_.empty() || rules_.KeyOf(task) == key_) {
        selected.push_back(&task);
      } else {
        ++of_other_keys_;
      }
    }
    if (admin_) admin_->AddWebhookIds(selected);
    std::string lines;
    for (TaskService::Task* const task : selected) {
      SLUICE_ASSIGN_OR_RETURN(const std::string line, FormatTaskLine(std::move(*task)));
      lines.append(line).push_back('\n');
    }
    fmt::print("{}", lines);
    FlushOutput();
    exported_ += selected.size();
    return {};
  }

  TaskService& service_;
  const std::string queue_;
  const std::string key_;
  const QueueRules rules_;
  std::optional<ExportAdmin> admin_;
  // The status line reads these on its own thread.
  std::atomic<std::uint64_t> exported_ = 0;
  std::atomic<std::uint64_t> of_other_keys_ = 0;
};

}  // namespace

CommandResult ExportTasks(const std::string& server, const std::string& queue,
                          const std::string& key) {
  const env::SteadyClock clock;
  const env::MonotonicTime began = clock.Now();
  SLUICE_ASSIGN_OR_RETURN(const std::unique_ptr<TaskService> service, TaskService::Connect(server));
  SLUICE_ASSIGN_OR_RETURN(const TaskService::Queue settings, service->GetQueue(queue));
  TaskExporter exporter(service.get(), queue, key, QueueRules(settings));
  exporter.Inspect(server);
  const Status status = exporter.WritePages();
  if (!status.ok()) PrintError("the export is incomplete: {}", Message(status));
  PrintSummary(status.ok() ? "finished" : "failed", absl::FromChrono(clock.Now() - began),
               exporter.CountsText());
  return status.ok() ? ExitCode::kOk : ExitCode::kFailure;
}

}  // namespace sluice::cli
