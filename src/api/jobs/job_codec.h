// SPDX-License-Identifier: Apache-2.0
#pragma once

// Validates the jobs of the Cloud Scheduler API, and converts them to and from the model of the
// core.
//
// Threading: thread-safe. Decoding may read a time zone from the disk.
// Failure: INVALID_ARGUMENT naming the field.

#include <google/cloud/scheduler/v1/job.pb.h>
#include <google/protobuf/field_mask.pb.h>

#include "base/compatibility.h"
#include "base/names.h"
#include "core/jobs/job.h"

namespace sluice::api {

namespace scheduler = google::cloud::scheduler::v1;

/// Parses the schedule and loads the zone that the settings of `job` name.
Status DecodeJobSchedule(Time now, const Compatibility& compatibility, core::JobDefinition* job);

/// Ignores the name and the output fields.
StatusOr<core::JobDefinition> DecodeJob(scheduler::Job job, const LocationName& location, Time now,
                                        const Compatibility& compatibility = {});

void EncodeJob(const core::Job& job, scheduler::Job* out);

/// Returns `present` with the fields of `update` that `mask` selects. The result is not validated.
StatusOr<scheduler::Job> MergeJob(const core::Job& present, const scheduler::Job& update,
                                  const google::protobuf::FieldMask& mask);

}  // namespace sluice::api
