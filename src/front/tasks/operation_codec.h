// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts operations of batch calls to google.longrunning.Operation.
//
// Threading: thread-safe.

#include <vector>

#include "base/compatibility.h"
#include "core/tasks/operation.h"
#include "front/tasks/api.h"
#include "google/longrunning/operations.pb.h"

namespace sluice::front {

/// `created`: the tasks of operation.created; if empty, the operation has only their names and
/// times.
template <typename Api>
void EncodeOperation(const core::Operation& operation, std::vector<typename Api::Task> created,
                     const Compatibility& compatibility, google::longrunning::Operation* out);

/// For the API version that created the operation.
void EncodeOperation(const core::Operation& operation, const Compatibility& compatibility,
                     google::longrunning::Operation* out);

}  // namespace sluice::front
