// SPDX-License-Identifier: Apache-2.0
#pragma once

// The part of job_codec.h for a job's HTTP, App Engine or Pub/Sub target.

#include <google/cloud/scheduler/v1/job.pb.h>

#include "api/pubsub/message_codec.h"
#include "base/compatibility.h"
#include "base/names.h"
#include "core/jobs/job.h"

namespace sluice::api {

namespace scheduler = google::cloud::scheduler::v1;

/// INVALID_ARGUMENT with the text "FIELD RULE".
[[nodiscard]] Status InvalidJobField(std::string_view field, std::string_view rule);

/// Moves strings out of `job`.
Status DecodeJobTarget(scheduler::Job& job, const LocationName& location,
                       const Compatibility& compatibility, core::JobSettings* settings);
void EncodeJobTarget(const core::JobDefinition& job, scheduler::Job* out);

/// The messages of the request that publishes `message`.
[[nodiscard]] google::protobuf::RepeatedPtrField<pubsub::PubsubMessage> MessagesOfJob(
    const core::JobMessage& message);

}  // namespace sluice::api
