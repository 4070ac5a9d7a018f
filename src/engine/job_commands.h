// SPDX-License-Identifier: Apache-2.0
#pragma once

// The commands for recurring jobs; see core::JobMachine. ListJobs and SetDeclaredJobs return a
// vector of jobs, and the others the job.

#include <functional>
#include <limits>
#include <set>
#include <string>
#include <variant>

#include "core/jobs/machine.h"
#include "engine/message_commands.h"

namespace sluice::engine {

struct CreateJob {
  std::string name;
  core::JobDefinitionPtr definition;
  bool is_paused = false;
  bool is_declared = false;  // SetDeclaredJobs follows, so its warnings are not logged here
};
struct UpdateJob {
  std::string name;
  core::JobDefinitionPtr expected;
  core::JobDefinitionPtr definition;
  bool is_declared = false;
};
struct GetJob {
  std::string name;
  bool needs_warnings = false;
};
struct DeleteJob {
  std::string name;
  std::string successor = {};
};
struct SetJobPaused {
  std::string name;
  bool is_paused = false;
};
struct RunJob {
  std::string name;
  bool ignores_pause = false;
};
/// Names all jobs of the configuration file. Returns the jobs that have warnings, declared or not.
struct SetDeclaredJobs {
  std::set<std::string> names;
};
/// The jobs whose names begin with `prefix` and follow `after`.
struct ListJobs {
  std::string prefix = {};
  std::string after = {};
  std::size_t count_max = std::numeric_limits<std::size_t>::max();
  /// Runs on the lane, with its time. Empty: all jobs.
  std::function<bool(const core::Job&, core::JobTime)> filter = {};
};

/// Lists the first job of each location.
[[nodiscard]] inline ListJobs OneJobPerLocation(std::string prefix) {
  return {.prefix = std::move(prefix),
          .filter = [last = std::string()](const core::Job& job, core::JobTime) mutable {
            if (!last.empty() && job.name.starts_with(last)) return false;
            last = job.name.substr(0, job.name.rfind('/') + 1);
            return true;
          }};
}

using JobCommand = std::variant<CreateJob, UpdateJob, GetJob, DeleteJob, SetJobPaused, RunJob,
                                ListJobs, SetDeclaredJobs>;

struct JobOptions {
  core::JobMachine::Limits limits = {};
  /// Converts a job's message on the lane, and validates it unless the schema is null. Jobs with a
  /// topic need it.
  std::function<StatusOr<Publish>(const core::JobMessage&, const core::SchemaCheckNeeded*)>
      make_publish = {};
  /// Returns why the dispatcher is sure to send nothing for a request. It may be empty.
  std::function<Status(const core::HttpRequest&)> check_request = {};
};

}  // namespace sluice::engine
