// SPDX-License-Identifier: Apache-2.0
#pragma once

// The commands for recurring jobs; see core::JobMachine. ListJobs and SetDeclaredJobs return a
// vector of jobs. Every other command returns the job that it acts on.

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
  /// Whether the job comes from the configuration file. Its warnings are then not logged, because
  /// the SetDeclaredJobs that follows returns them.
  bool is_declared = false;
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
/// Tells the engine which jobs the configuration file declares. Returns all jobs that have
/// warnings, whether they are declared or not.
struct SetDeclaredJobs {
  std::set<std::string> names;
};
/// Lists the jobs whose names begin with `prefix` and sort after `after`.
struct ListJobs {
  std::string prefix = {};
  std::string after = {};
  std::size_t count_max = std::numeric_limits<std::size_t>::max();
  /// Selects the jobs to list. It runs on the lane's thread and gets the lane's current time. If it
  /// is empty, all jobs are listed.
  std::function<bool(const core::Job&, core::JobTime)> filter = {};
};

/// Returns a command that lists the first job of each location.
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
  /// Converts a job's message into a Publish command. If the second argument is not null, it also
  /// validates the message against that schema. It runs on the lane's thread. Jobs that publish to
  /// a topic require it.
  std::function<StatusOr<Publish>(const core::JobMessage&, const core::SchemaCheckNeeded*)>
      make_publish = {};
  /// Returns an error if the dispatcher is certain to refuse the request. The function may be
  /// empty.
  std::function<Status(const core::HttpRequest&)> check_request = {};
};

}  // namespace sluice::engine
