// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides what becomes of the jobs whose entries have left the file: a new entry renames a job that
// does the same work, and most other jobs are deleted. Other kinds of resources always stay.
//
// Threading: a pure function.

#include <map>
#include <string>
#include <vector>

#include "config/job_declarations.h"
#include "config/plan/setting_edits.h"
#include "core/jobs/job.h"

namespace sluice::config {

/// Among the settings of a record, this name says that the entry has left the file, and that its
/// resource has stayed.
inline constexpr char kLeftMark[] = "left";

struct LeftJobs {
  /// The job that an entry replaces, by the name of the entry.
  std::map<std::string, const core::Job*> renamed;
  std::vector<const core::Job*> deleted;
};

/// `present` has all jobs by name. The result points into it.
[[nodiscard]] LeftJobs FindLeftJobs(const JobDeclarations& declared, const DeclaredRecord& record,
                                    const std::map<std::string, core::Job>& present);

}  // namespace sluice::config
