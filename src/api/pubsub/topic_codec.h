// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts topics to and from the model of the core.
//
// Threading: thread-safe. Failure: INVALID_ARGUMENT or UNIMPLEMENTED naming the field.

#include "api/pubsub/options.h"
#include "core/messages/machine.h"
#include "google/pubsub/v1/pubsub.pb.h"

namespace sluice::api {

namespace pubsub = google::pubsub::v1;

/// The schema name of a topic whose schema was deleted.
inline constexpr std::string_view kDeletedSchema = "_deleted-schema_";

void EncodeTopic(const core::Topic& topic, pubsub::Topic* out);
/// Decodes everything except the name. `present` is null for a new topic.
StatusOr<core::TopicConfig> DecodeTopic(const pubsub::Topic& topic,
                                        const PubsubOptions& options = {},
                                        const core::TopicConfig* present = nullptr);
/// Returns a function that applies the update to the current configuration.
core::TopicChange DecodeTopicUpdate(const pubsub::UpdateTopicRequest& request,
                                    const PubsubOptions& options = {});

}  // namespace sluice::api
