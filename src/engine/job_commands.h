// SPDX-License-Identifier: Apache-2.0
#pragma once

// The commands for recurring jobs; see core::JobMachine. ListJobs returns a vector of jobs, and the
// others the job.

#include <functional>
#include <limits>
#include <string>
#include <variant>

#include "core/jobs/job.h"
#include "engine/message_commands.h"

namespace sluice::engine {

struct CreateJob {
  std::string name;
  core::JobDefinitionPtr definition;
  bool is_paused = false;
};
struct UpdateJob {
  std::string name;
  core::JobDefinitionPtr expected;
  core::JobDefinitionPtr definition;
};
struct GetJob {
  std::string name;
};
struct DeleteJob {
  std::string name;
};
struct SetJobPaused {
  std::string name;
  bool is_paused = false;
};
struct RunJob {
  std::string name;
};
/// The jobs whose names begin with `prefix` and follow `after`.
struct ListJobs {
  std::string prefix = {};
  std::string after = {};
  std::size_t count_max = std::numeric_limits<std::size_t>::max();
  /// Runs on the lane, with its time. Empty: all jobs.
  std::function<bool(const core::Job&, Time)> filter = {};
};

/// Lists the first job of each location.
[[nodiscard]] inline ListJobs OneJobPerLocation(std::string prefix) {
  return {.prefix = std::move(prefix),
          .filter = [last = std::string()](const core::Job& job, Time) mutable {
            if (!last.empty() && job.name.starts_with(last)) return false;
            last = job.name.substr(0, job.name.rfind('/') + 1);
            return true;
          }};
}

using JobCommand =
    std::variant<CreateJob, UpdateJob, GetJob, DeleteJob, SetJobPaused, RunJob, ListJobs>;

struct JobOptions {
  std::size_t jobs_max = 10'000;
  /// Converts a job's message on the lane, and validates it unless the schema is null. Jobs with a
  /// topic need it.
  std::function<StatusOr<Publish>(const core::JobMessage&, const core::SchemaCheckNeeded*)>
      make_publish = {};
};

}  // namespace sluice::engine
