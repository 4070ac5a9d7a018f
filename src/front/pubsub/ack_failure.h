// SPDX-License-Identifier: Apache-2.0
#pragma once

// The errors of Acknowledge and ModifyAckDeadline.
//
// Threading: a pure function, any thread.

#include <string>

#include "api/pubsub/options.h"
#include "core/messages/delivery_types.h"
#include "google/protobuf/repeated_ptr_field.h"
#include "sluice/status.h"

namespace sluice::front {

/// The status of an acknowledgement or a change of deadlines with exactly-once delivery. The error
/// details contain each failed id. `ids`: as in the request.
Status AckFailure(const api::PubsubOptions& options, const core::AckReport& report,
                  const google::protobuf::RepeatedPtrField<std::string>& ids);

}  // namespace sluice::front
