// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements POST /admin/v1/dead-letters:groups. It counts the dead letters of a queue by the cause
// of their failure, which is the error without its ids, numbers and times (see explain/failure.h).
// It then reads one example for each of the largest groups.
//
// Threading, ownership and failure: the rules in steps.h apply.

#include <cstddef>

#include "admin/dead_letters/dead_letter_request.h"
#include "admin/steps.h"

namespace sluice::admin {

/// The maximum number of groups in a response. Dead letters outside these groups are counted in
/// `other_count`.
inline constexpr std::size_t kDeadLetterGroupsMax = 50;
/// The maximum number of distinct causes that a request tracks. Dead letters with further causes
/// belong to no group.
inline constexpr std::size_t kCausesCountedMax = 20'000;

AsyncResponse GroupDeadLetters(Steps& steps, const DeadLetterRequest& request);

}  // namespace sluice::admin
