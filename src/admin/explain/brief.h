// SPDX-License-Identifier: Apache-2.0
#pragma once

// The short form of each reason why tasks wait, which the console shows as one line of a banner.
//
// Threading: the function is pure, so any thread may call it.

#include <string>

#include "core/tasks/types.h"

namespace sluice::admin {

/// Returns one short sentence without times, settings, commands or quoted responses. `key` is
/// needed only for reasons that concern a key.
[[nodiscard]] std::string BriefOf(const core::Wait& wait, const core::KeyStatus& key = {});

}  // namespace sluice::admin
