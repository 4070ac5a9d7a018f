// SPDX-License-Identifier: Apache-2.0
#include "config/plan/left_jobs.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <set>
#include <utility>

#include "base/text_digest.h"
#include "config/plan/kinds.h"

namespace sluice::config {
namespace {

/// Two jobs do the same work if these settings are equal.
constexpr std::array kWorkSettings = {"schedule", "time_zone", "target"};
using JobWork = std::array<std::uint64_t, kWorkSettings.size()>;

JobWork WorkOf(const SettingValues& values) {
  JobWork work{};
  std::ranges::transform(kWorkSettings, work.begin(),
                         [&](const char* name) { return DigestOf(ValueOf(values, name).exact); });
  return work;
}

JobWork WorkOf(const EntryRecord& record) {
  JobWork work{};
  std::ranges::transform(kWorkSettings, work.begin(), [&](const char* name) {
    const auto found = record.find(name);
    return found == record.end() || found->second.empty() ? DigestOf("") : *found->second.rbegin();
  });
  return work;
}

/// Returns the service and the path, without the query, of an App Engine job.
std::string HandlerOf(const core::JobDefinition& job) {
  const core::HttpRequest* const request = job.request();
  if (request == nullptr || !request->app_engine) return "";
  return request->app_engine->service + request->url.substr(0, request->url.find('?'));
}

/// Returns whether a crash has interrupted the edit that added this job to the list `jobs`.
bool IsHalfAdded(const core::Job& job, const DeclaredRecord& record) {
  const auto entry = record.entries.find(job.name);
  return entry != record.entries.end() && !entry->second.contains(kLeftMark) &&
         !record.job_times.contains(job.name) && !job.definition->settings.is_from_cron_file;
}

/// Returns whether the job was in the list `jobs`, and the file no longer has it.
bool HasLeftJobsList(const core::Job& job, const JobDeclarations& declared,
                     const DeclaredRecord& record) {
  // A file without the list may be the wrong file. Releases before 0.12.0, which have recorded no
  // entries, deleted nothing for an empty list either.
  const bool is_meant =
      !declared.names.empty() || (declared.has_list && record.entries.contains(job.name));
  const bool is_in_cron = declared.cron_names && declared.cron_names->contains(job.name);
  const bool was_listed = record.job_times.contains(job.name) || IsHalfAdded(job, record);
  return is_meant && was_listed && job.progress.was_declared &&
         !declared.names.contains(job.name) && !is_in_cron;
}

bool HasLeftCronList(const core::Job& job, const JobDeclarations& declared) {
  return job.definition->settings.is_from_cron_file && declared.cron_names &&
         !declared.cron_names->contains(job.name) && !declared.names.contains(job.name);
}

/// The jobs that an entry could replace. A job can be listed under several keys.
template <typename Key>
class Candidates {
 public:
  explicit Candidates(std::set<const core::Job*>* taken) : taken_(*taken) {}

  void Add(Key key, const core::Job* job) { jobs_.emplace(std::move(key), job); }
  /// Returns the first job with this key that no other entry has taken, or null.
  const core::Job* Take(const Key& key) {
    for (auto at = jobs_.lower_bound(key); at != jobs_.end() && at->first == key;) {
      const core::Job* const job = at->second;
      at = jobs_.erase(at);
      if (taken_.insert(job).second) return job;
    }
    return nullptr;
  }

 private:
  std::set<const core::Job*>& taken_;
  std::multimap<Key, const core::Job*> jobs_;
};

}  // namespace

LeftJobs FindLeftJobs(const JobDeclarations& declared, const DeclaredRecord& record,
                      const std::map<std::string, core::Job>& present) {
  std::set<const core::Job*> taken;
  Candidates<std::string> by_handler(&taken);
  Candidates<JobWork> unchanged(&taken);
  Candidates<JobWork> by_present_work(&taken);
  Candidates<JobWork> by_declared_work(&taken);
  Candidates<JobWork> running(&taken);
  LeftJobs left;
  for (const auto& [name, job] : present) {
    if (HasLeftJobsList(job, declared, record)) {
      const JobWork work = WorkOf(SettingsOfResource(job));
      const auto entry = record.entries.find(name);
      const JobWork declared_work = entry == record.entries.end() ? work : WorkOf(entry->second);
      (work == declared_work ? unchanged : by_present_work).Add(work, &job);
      by_declared_work.Add(declared_work, &job);
      if (!job.progress.is_paused) running.Add(work, &job);
      const auto time = record.job_times.find(name);
      const bool is_changed =
          time != record.job_times.end() && time->second != ToMicros(job.progress.user_update_time);
      // A paused job does no harm, and must still be paused if its entry returns.
      if (!job.progress.is_paused && !is_changed) left.deleted.push_back(&job);
    } else if (HasLeftCronList(job, declared)) {
      by_handler.Add(HandlerOf(*job.definition), &job);
      left.deleted.push_back(&job);
    }
  }

  std::vector<std::pair<std::string, JobWork>> added;
  for (const JobDeclaration& entry : declared.list) {
    const std::string name = entry.name.ToString();
    const bool is_cron = entry.definition.settings.is_from_cron_file;
    // A crash in the middle of a rename leaves both jobs.
    if (present.contains(name) && !IsHalfAdded(present.at(name), record)) continue;
    if (const core::Job* job = is_cron ? by_handler.Take(HandlerOf(entry.definition)) : nullptr)
      left.renamed[name] = job;
    added.emplace_back(name, WorkOf(SettingsOfEntry(entry).fresh));
  }
  // A change through the API must not hide a rename, which would leave two jobs running.
  for (Candidates<JobWork>* candidates : {&unchanged, &by_present_work, &by_declared_work}) {
    for (const auto& [name, work] : added) {
      if (left.renamed.contains(name)) continue;
      if (const core::Job* const job = candidates->Take(work)) left.renamed[name] = job;
    }
  }
  // If an entry replaced a paused job and left a running one behind, nothing would do their work
  // once that is deleted.
  for (const auto& [name, work] : added) {
    const auto renamed = left.renamed.find(name);
    if (renamed == left.renamed.end() || !renamed->second->progress.is_paused) continue;
    if (const core::Job* const job = running.Take(work)) renamed->second = job;
  }
  std::erase_if(left.deleted, [&taken](const core::Job* job) { return taken.contains(job); });
  return left;
}

}  // namespace sluice::config
