// SPDX-License-Identifier: Apache-2.0
#pragma once

// Changes and presents the access policies of queues, topics and the like.
//
// A client that knows only version 1 drops conditions when it writes a policy back, which would
// make their bindings unconditional. As in Google's IAM, such a client sees the role of a
// conditional binding as ROLE_withcond_HASH, which allows nothing. If it writes that role back, the
// binding keeps its condition.
//
// Threading: thread-safe.

#include <cstddef>

#include "base/compatibility.h"
#include "google/iam/v1/iam_policy.pb.h"
#include "sluice/status.h"

namespace sluice::front {

inline constexpr int kPolicyMembersMax = 1500;  // all bindings together
inline constexpr std::size_t kPolicyBytesMax = 1u << 16;

/// Errors: INVALID_ARGUMENT for a version other than 0, 1 and 3.
Status CheckRequestedVersion(const google::iam::v1::GetPolicyOptions& options);

/// Returns `stored` with the fields that `request` sets: those in its mask, or the bindings if
/// there is no mask. Bindings with the same role and condition are merged, those without members
/// dropped, and roles and members sorted.
/// Errors: INVALID_ARGUMENT for an unknown path, a version other than 0, 1 and 3, members without a
/// role, a condition below version 3, too many members or bytes, and as CheckAdditions.
StatusOr<google::iam::v1::Policy> ChangePolicy(const google::iam::v1::Policy& stored,
                                               const google::iam::v1::SetIamPolicyRequest& request,
                                               const Compatibility& compatibility);

/// Returns `stored`, without an etag, as a client of `version` sees it. Version 0 means 1 under
/// access control. Otherwise it means 3, since Terraform's provider sets conditions and then looks
/// for them without naming a version.
[[nodiscard]] google::iam::v1::Policy ViewOfPolicy(google::iam::v1::Policy stored, int version,
                                                   bool has_access_control);

}  // namespace sluice::front
