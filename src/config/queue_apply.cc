// SPDX-License-Identifier: Apache-2.0
#include "config/queue_apply.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <set>
#include <span>
#include <utility>

#include "base/http_headers.h"
#include "base/sluice_headers.h"
#include "base/value_text.h"
#include "config/engine_call.h"
#include "config/header_options.h"
#include "config/queue_settings.h"
#include "config/target_changes.h"
#include "core/tasks/commands/queue_config.h"
#include "core/tasks/commands/signing.h"
#include "core/tasks/commands/target_config.h"
#include "core/tasks/flows/queue_options.h"

namespace sluice::config {
namespace {

/// Queues in one batch, for which each step waits once. Far below the size of the engine's inbox.
constexpr std::size_t kQueuesTogether = 1000;

std::string Show(const Duration& value) { return DurationText(value); }
template <class Number>
std::string Show(const Number& value) {
  return fmt::format("{}", value);
}

/// Calls `visit(name, declared, current)` for each setting of a queue.
template <class Patch, class Visit>
void ForEachSetting(Patch& patch, const core::QueueConfig& current, const Visit& visit) {
  // This binding stops compiling when a setting is added. The targets are compared as a whole.
  auto& [rate, burst, concurrency, attempts, retry_duration, min_backoff, max_backoff, doublings,
         sampling_ratio, task_ttl, tombstone_ttl, targets] = patch;
  visit("max_dispatches_per_second", rate, current.rate.max_dispatches_per_second);
  visit("max_burst_size", burst, current.rate.max_burst_size);
  visit("max_concurrent_dispatches", concurrency, current.rate.max_concurrent_dispatches);
  visit("max_attempts", attempts, current.retry.max_attempts);
  visit("max_retry_duration", retry_duration, current.retry.max_retry_duration);
  visit("min_backoff", min_backoff, current.retry.min_backoff);
  visit("max_backoff", max_backoff, current.retry.max_backoff);
  visit("max_doublings", doublings, current.retry.max_doublings);
  visit("log_sampling_ratio", sampling_ratio, current.log_sampling_ratio);
  visit("task_ttl", task_ttl, current.task_ttl);
  visit("tombstone_ttl", tombstone_ttl, current.tombstone_ttl);
}

/// A declared queue that is being applied.
struct Work {
  const QueueDeclaration* declaration = nullptr;
  QueueChange change;
  bool is_changed = false;
  bool is_failed = false;
};

/// Adds to the declared header overrides the current ones that are settings of the queue, such as
/// its signing secret, unless the entry names them.
std::vector<core::Header> WithUnnamedSettings(const std::vector<core::Header>& declared,
                                              const std::vector<core::Header>& current) {
  std::vector<core::Header> headers = declared;
  for (const core::Header& each : current) {
    const auto has_name = [&each](std::string_view name) { return IsSameHeader(each.name, name); };
    if (std::ranges::any_of(kQueueSettingHeaders, has_name) &&
        core::FindHeader(declared, each.name) == nullptr) {
      headers.push_back(each);
    }
  }
  return headers;
}

/// Order excludes a concurrency above 1, and a queue that is refused stops the server's start. So a
/// concurrency that is only stored, or comes from a preset, gives way to the order.
std::vector<core::Header> WithoutExcludedConcurrency(const QueueDeclaration& declaration,
                                                     std::vector<core::Header> headers) {
  constexpr std::string_view kKey = "flow_control.concurrency";
  const HeaderOption* const option = &*std::ranges::find(HeaderOptions(), kKey, &HeaderOption::key);
  const bool is_named = declaration.positions.contains(kKey) ||
                        ReadHeaderOptions(declaration.header_overrides()).contains(option);
  if (is_named || core::ParseQueueOptions(headers).ok()) return headers;
  return WithHeaderOptions(std::move(headers), {{option, ""}});
}

/// The declared settings, with the options as header overrides.
core::QueuePatch DeclaredPatch(const QueueDeclaration& declaration,
                               const core::QueueTargets& current) {
  core::QueuePatch patch = declaration.settings;
  core::TargetPatch targets = patch.targets == nullptr ? core::TargetPatch() : *patch.targets;
  if (declaration.options.empty() && !targets.headers) return patch;
  const std::vector<core::Header>& present = current.http().headers;
  targets.headers = WithoutExcludedConcurrency(
      declaration,
      WithHeaderOptions(targets.headers ? WithUnnamedSettings(*targets.headers, present) : present,
                        declaration.options));
  patch.targets = std::make_shared<const core::TargetPatch>(std::move(targets));
  return patch;
}

/// Targets are compared as a whole, not setting by setting.
void DropSameTargets(const QueueDeclaration& declaration, const core::QueueTargets& current,
                     core::QueuePatch* patch, Work* work) {
  if (patch->targets == nullptr) return;
  const StatusOr<core::QueueTargets> wanted =
      core::MergeTargets("", declaration.name.location, current, *patch->targets);
  if (wanted.ok() && *wanted == current) {
    patch->targets.reset();
    return;
  }
  // If they cannot be merged, the engine refuses the update with the reason.
  std::vector<std::string>& details = work->change.details;
  if (!wanted.ok()) return details.push_back("http_target");
  std::ranges::move(DescribeTargetChanges(current, *wanted), std::back_inserter(details));
}

std::string DescribeStateChange(core::QueueState before, core::QueueState after) {
  return fmt::format("state {} -> {}", StateName(before), StateName(after));
}

/// The necessary update, if any. Adds its changes to `work`.
std::optional<engine::UpdateQueue> Difference(const core::Queue& current, Work* work) {
  const QueueDeclaration& declaration = *work->declaration;
  core::QueuePatch patch = DeclaredPatch(declaration, current.config.targets);
  ForEachSetting(patch, current.config,
                 [&](std::string_view name, auto& declared, const auto& value) {
                   if (!declared.has_value()) return;
                   if (*declared == value) {
                     declared.reset();
                     return;
                   }
                   work->change.details.push_back(
                       fmt::format("{} {} -> {}", name, Show(value), Show(*declared)));
                 });
  DropSameTargets(declaration, current.config.targets, &patch, work);
  if (work->change.details.empty()) return std::nullopt;
  // Without a burst size, the engine would derive it from the rate again.
  patch.max_burst_size = declaration.settings.max_burst_size;
  return engine::UpdateQueue{declaration.name, std::move(patch)};
}

class QueueApplier {
 public:
  QueueApplier(engine::Engine& engine, ApplyReport* report) : engine_(engine), report_(report) {}

  void Apply(std::span<const QueueDeclaration> declarations) {
    works_.clear();
    std::vector<engine::Command> commands;
    for (const QueueDeclaration& declaration : declarations) {
      works_.push_back({&declaration, {QueueChange::Kind::kUpdated, declaration.name, {}}});
      commands.emplace_back(engine::GetQueue{declaration.name});
    }
    std::vector<engine::Reply> found = CallAll(engine_, std::move(commands), kDeclarationWaitMax);

    // Create and update first: whether to pause or resume depends on the state afterwards.
    commands.clear();
    std::vector<std::size_t> owners;
    for (std::size_t i = 0; i < works_.size(); ++i) {
      Work& work = works_[i];
      if (absl::IsNotFound(found[i].status())) {
        work.change.kind = QueueChange::Kind::kCreated;
        commands.emplace_back(
            engine::CreateQueue{work.declaration->name, DeclaredPatch(*work.declaration, {})});
        owners.push_back(i);
      } else if (!found[i].ok()) {
        Fail(&work, found[i].status());
      } else if (work.declaration->is_implied || work.declaration->origin.only_creates) {
        continue;
      } else if (auto update = Difference(std::get<core::Queue>(*found[i]), &work)) {
        commands.emplace_back(*std::move(update));
        owners.push_back(i);
      }
    }
    std::vector<engine::Reply> stored = CallAll(engine_, std::move(commands), kDeclarationWaitMax);
    for (std::size_t i = 0; i < stored.size(); ++i) {
      Work& work = works_[owners[i]];
      if (stored[i].ok()) {
        work.is_changed = true;
        found[owners[i]] = std::move(stored[i]);
      } else {
        Fail(&work, stored[i].status());
      }
    }

    ApplyStates(found);
    for (Work& work : works_) Report(&work);
  }

 private:
  void ApplyStates(const std::vector<engine::Reply>& queues) {
    std::vector<engine::Command> commands;
    std::vector<std::size_t> owners;
    for (std::size_t i = 0; i < works_.size(); ++i) {
      Work& work = works_[i];
      const std::optional<core::QueueState> declared = work.declaration->state;
      if (work.is_failed || !declared.has_value()) continue;
      if (work.declaration->origin.only_creates && work.change.kind != QueueChange::Kind::kCreated)
        continue;
      const core::QueueState current = std::get<core::Queue>(*queues[i]).state;
      if (current == *declared) continue;
      const bool is_pause = *declared == core::QueueState::kPaused;
      commands.push_back(is_pause ? engine::Command(engine::PauseQueue{work.declaration->name})
                                  : engine::Command(engine::ResumeQueue{work.declaration->name}));
      owners.push_back(i);
      work.change.details.push_back(DescribeStateChange(current, *declared));
    }
    const std::vector<engine::Reply> replies =
        CallAll(engine_, std::move(commands), kDeclarationWaitMax);
    for (std::size_t i = 0; i < replies.size(); ++i) {
      Work& work = works_[owners[i]];
      if (replies[i].ok()) {
        work.is_changed = true;
      } else {
        Fail(&work, replies[i].status());
      }
    }
  }

  void Fail(Work* work, const Status& status) {
    work->is_failed = true;
    // Its name is reserved because a client deleted it, and the file does not ask for it.
    if (work->declaration->is_implied && absl::IsFailedPrecondition(status)) return;
    report_->failures.push_back(fmt::format("{}: queue {}: {}",
                                            work->declaration->position.ToString(),
                                            work->declaration->name.ToString(), Message(status)));
  }

  void Report(Work* work) {
    if (work->is_changed) {
      report_->changes.push_back(std::move(work->change));
    } else if (!work->is_failed) {
      ++report_->unchanged;
    }
  }

  engine::Engine& engine_;
  ApplyReport* report_;
  std::vector<Work> works_;
};

}  // namespace

ApplyReport ApplyQueues(const Config& config, engine::Engine& engine) {
  ApplyReport report;
  QueueApplier applier(engine, &report);
  std::span<const QueueDeclaration> rest = config.queues;
  while (!rest.empty()) {
    const std::size_t count = std::min(rest.size(), kQueuesTogether);
    applier.Apply(rest.first(count));
    rest = rest.subspan(count);
  }
  return report;
}

std::vector<std::string> PendingChanges(const QueueDeclaration& declared,
                                        const core::Queue& present) {
  if (declared.is_implied) return {};
  Work work{&declared, {}};
  Difference(present, &work);
  if (declared.state && *declared.state != present.state)
    work.change.details.push_back(DescribeStateChange(present.state, *declared.state));
  return std::move(work.change.details);
}

Status CheckDeclaredUpdate(const QueueDeclaration& declared, const core::Queue& present,
                           const core::TaskLimits& limits) {
  if (declared.is_implied || declared.origin.only_creates) return {};
  Work work{&declared, {}};
  const std::optional<engine::UpdateQueue> update = Difference(present, &work);
  if (!update) return {};
  core::Queue changed = present;
  SLUICE_ASSIGN_OR_RETURN(
      changed.config, core::MergeQueueConfig(declared.name, present.config, update->patch, limits,
                                             /*is_new=*/false));
  SLUICE_RETURN_IF_ERROR(core::CheckQueueSigning(limits, changed, present.config.targets));
  const std::vector<core::Header>& headers = changed.config.targets.http().headers;
  if (limits.compatibility.is_strict() || headers == present.config.targets.http().headers)
    return {};
  return core::ParseQueueOptions(headers).status();
}

void KeepPauses(const Config& previous, Config* config) {
  std::set<std::string> were_running;
  for (const QueueDeclaration& queue : previous.queues) {
    if (queue.state == core::QueueState::kRunning) were_running.insert(queue.name.ToString());
  }
  for (QueueDeclaration& queue : config->queues) {
    if (queue.state == core::QueueState::kRunning && !queue.always_resumes &&
        were_running.contains(queue.name.ToString())) {
      queue.state.reset();
    }
  }
  for (const JobDeclaration& job : previous.jobs.list) {
    if (job.is_paused == false) were_running.insert(job.name.ToString());
  }
  for (JobDeclaration& job : config->jobs.list) {
    if (job.is_paused == false && were_running.contains(job.name.ToString())) job.is_paused.reset();
  }
}

std::string Summary(const ApplyReport& report) {
  const auto created = std::count_if(
      report.changes.begin(), report.changes.end(),
      [](const QueueChange& change) { return change.kind == QueueChange::Kind::kCreated; });
  std::string text =
      fmt::format("{} created, {} updated, {} unchanged", created,
                  static_cast<std::ptrdiff_t>(report.changes.size()) - created, report.unchanged);
  if (!report.failures.empty()) text += fmt::format(", {} failed", report.failures.size());
  return text;
}

}  // namespace sluice::config
