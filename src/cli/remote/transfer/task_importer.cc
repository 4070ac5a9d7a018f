// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/transfer/task_importer.h"

#include <optional>
#include <string_view>
#include <utility>

#include "base/crc32c.h"
#include "base/names.h"
#include "cli/common/terminal.h"
#include "cli/remote/transfer/task_fields.h"

namespace sluice::cli {
namespace {

// These limit the unfinished jobs, and with them the calls in flight and the memory.
constexpr std::size_t kOpenJobsMax = 256;
constexpr std::size_t kOpenJobBytesMax = std::size_t{8} << 20;

/// How many of the tasks that are left out are reported with their lines.
constexpr std::uint64_t kLeftOutLinesShown = 10;

/// The result depends only on the arguments, so a repeated import chooses the same id.
std::string RenamedId(std::string_view id, std::string_view suffix) {
  std::string renamed = fmt::format("{}-{}", id, suffix);
  if (renamed.size() <= kTaskIdLengthMax) return renamed;
  // The checksum tells ids apart that differ only in the part that is cut off.
  const std::string ending = fmt::format("-{:08x}-{}", Crc32c(id), suffix);
  return fmt::format("{}{}", id.substr(0, kTaskIdLengthMax - ending.size()), ending);
}

}  // namespace

struct TaskImporter::Job {
  std::size_t line = 0;
  std::size_t bytes = 0;
  std::optional<std::string> group;
  std::string new_name;  // empty: the task may not be renamed
  TaskService::CreateRequest request;

  [[nodiscard]] const std::string& name() const { return request.task().name(); }
  [[nodiscard]] bool is_renamed() const { return name() == new_name; }
  [[nodiscard]] std::size_t group_hash() const { return std::hash<std::string>()(*group); }
};

TaskImporter::TaskImporter(TaskService* service, std::string queue, QueueRules rules,
                           std::string rename_suffix)
    : service_(*service),
      queue_(std::move(queue)),
      rules_(std::move(rules)),
      rename_suffix_(std::move(rename_suffix)) {}

bool TaskImporter::Add(std::size_t line, TaskService::Task task) {
  const auto job = std::make_shared<Job>();
  job->line = line;
  job->bytes = task.ByteSizeLong();
  job->group = rules_.OrderGroupOf(task);
  if (!rename_suffix_.empty()) {
    job->new_name = fmt::format("{}/tasks/{}", queue_, RenamedId(IdOfTask(task), rename_suffix_));
  }
  job->request.set_parent(queue_);
  *job->request.mutable_task() = std::move(task);

  WaitForRoom();
  {
    const env::MutexLock lock(mutex_);
    if (!error_.ok()) return false;
    ++open_jobs_;
    open_bytes_ += job->bytes;
    if (job->group) {
      const auto [group, is_first] = groups_.try_emplace(*job->group);
      if (!is_first) {
        group->second.push_back(job);
        return true;
      }
    }
  }
  service_.Cork();
  Start(job);
  return true;
}

void TaskImporter::WaitForRoom() {
  {
    const env::MutexLock lock(mutex_);
    if (open_jobs_ < kOpenJobsMax && open_bytes_ < kOpenJobBytesMax) return;
  }
  Flush();
  // Waiting for more than one free place lets the next calls leave together.
  const env::MutexLock lock(mutex_);
  while (open_jobs_ > kOpenJobsMax * 3 / 4 || open_bytes_ > kOpenJobBytesMax * 3 / 4) {
    job_ended_.Wait(mutex_);
  }
}

void TaskImporter::Flush() { service_.Uncork(); }

Status TaskImporter::Finish() {
  Flush();
  const env::MutexLock lock(mutex_);
  while (open_jobs_ > 0) job_ended_.Wait(mutex_);
  if (error_.ok()) return {};
  return WithPrefix(fmt::format("line {}", error_line_), error_);
}

ImportCounts TaskImporter::counts() const {
  const env::MutexLock lock(mutex_);
  return counts_;
}

bool TaskImporter::IsHeldBack(const Job& job) const {
  if (!job.group) return false;
  const env::MutexLock lock(mutex_);
  return blocked_groups_.contains(job.group_hash());
}

void TaskImporter::Start(const JobPtr& job) {
  const auto use_own_name = [this, job](bool /*is_taken*/) {
    if (!IsHeldBack(*job)) return Create(job);
    UnlessWaiting(job, job->name(), [this, job](bool) { End(job, &ImportCounts::held_back); });
  };
  if (job->new_name.empty()) return use_own_name(false);
  // An earlier run may have renamed the task, and its own name may have become free since then.
  UnlessWaiting(job, job->new_name, use_own_name);
}

void TaskImporter::Create(const JobPtr& job) {
  service_.CreateTask(&job->request, [this, job](const Status& status) {
    if (status.ok()) {
      return End(job, job->is_renamed() ? &ImportCounts::renamed : &ImportCounts::created);
    }
    if (!absl::IsAlreadyExists(status)) return End(job, status);
    UnlessWaiting(job, job->name(),
                  [this, job](bool is_taken) { OnNameUnavailable(job, is_taken); });
  });
}

void TaskImporter::OnNameUnavailable(const JobPtr& job, bool is_taken) {
  if (job->new_name.empty() || job->is_renamed()) {
    return End(job, is_taken ? &ImportCounts::name_taken : &ImportCounts::name_reserved);
  }
  job->request.mutable_task()->set_name(job->new_name);
  Create(job);
}

void TaskImporter::UnlessWaiting(const JobPtr& job, const std::string& name,
                                 std::function<void(bool is_taken)> next) {
  service_.GetTask(name, [this, job, next = std::move(next)](StatusOr<TaskService::Task> found) {
    if (absl::IsNotFound(found.status())) return next(false);
    if (!found.ok()) {
      return End(job,
                 WithPrefix("cannot check whether the task is already waiting", found.status()));
    }
    if (!HaveSameRequest(*found, job->request.task())) return next(true);
    End(job, &ImportCounts::already_waiting);
  });
}

void TaskImporter::End(const JobPtr& job, const StatusOr<Outcome>& outcome) {
  JobPtr next;
  {
    const env::MutexLock lock(mutex_);
    if (outcome.ok()) {
      Count(*job, *outcome);
    } else if (error_.ok() || job->line < error_line_) {
      error_ = outcome.status();
      error_line_ = job->line;
    }
    next = NextInGroup(*job, /*has_failed=*/!outcome.ok());
    Release(*job);
  }
  // Without a next job, Finish may have returned by now, and this object may be gone.
  if (next != nullptr) Start(next);
}

void TaskImporter::Count(const Job& job, Outcome outcome) {
  ++(counts_.*outcome);
  const bool is_taken = outcome == &ImportCounts::name_taken;
  if (!is_taken && outcome != &ImportCounts::name_reserved) return;
  if (job.group) blocked_groups_.insert(job.group_hash());
  if (counts_.name_taken + counts_.name_reserved > kLeftOutLinesShown) return;
  PrintError("line {}: the name {} {}", job.line, IdOfTask(job.request.task()),
             is_taken ? "belongs to a different task" : "is reserved");
}

TaskImporter::JobPtr TaskImporter::NextInGroup(const Job& job, bool has_failed) {
  if (!job.group) return nullptr;
  const auto group = groups_.find(*job.group);
  std::list<JobPtr>& behind = group->second;
  if (has_failed || behind.empty()) {
    for (const JobPtr& dropped : behind) Release(*dropped);
    groups_.erase(group);
    return nullptr;
  }
  JobPtr next = std::move(behind.front());
  behind.pop_front();
  return next;
}

void TaskImporter::Release(const Job& job) {
  --open_jobs_;
  open_bytes_ -= job.bytes;
  job_ended_.NotifyOne();
}

}  // namespace sluice::cli
