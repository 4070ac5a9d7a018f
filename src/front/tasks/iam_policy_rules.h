// SPDX-License-Identifier: Apache-2.0
#pragma once

// The roles, members, conditions and permissions that Google's IAM refuses, and Sluice in strict
// mode. Only their form is checked, not whether an account or a role exists.
//
// Threading: thread-safe.

#include <string_view>

#include "base/compatibility.h"
#include "google/iam/v1/iam_policy.pb.h"
#include "sluice/status.h"

namespace sluice::front {

/// Checks what `changed` has and `stored` does not, so that a stored policy can always be edited.
/// Errors, in strict mode: INVALID_ARGUMENT for a malformed role or member, and for a condition.
Status CheckAdditions(const google::iam::v1::Policy& stored, const google::iam::v1::Policy& changed,
                      const Compatibility& compatibility);

/// Whether `name` is a permission on queues or tasks.
[[nodiscard]] bool IsQueuePermission(std::string_view name);
/// Whether `name` has the form pubsub.COLLECTION.VERB.
[[nodiscard]] bool IsPubsubPermission(std::string_view name);

/// `applies`: one of the two functions above. Errors: INVALID_ARGUMENT for a wildcard; in strict
/// mode also for an empty list and for a permission that does not apply.
Status CheckTestedPermissions(const google::iam::v1::TestIamPermissionsRequest& request,
                              bool (*applies)(std::string_view),
                              const Compatibility& compatibility);

}  // namespace sluice::front
