// SPDX-License-Identifier: Apache-2.0
#pragma once

// The reasons why a message or a subscription waits, as text.
//
// Pure functions; any thread.

#include <string>
#include <string_view>

#include "core/messages/explain_types.h"
#include "sluice/time.h"

namespace sluice::admin {

/// The reason's code in responses, such as `NO_CREDIT`.
[[nodiscard]] std::string_view NameOf(core::MessageWait::Reason reason);
/// One reason as a sentence.
[[nodiscard]] std::string DescribeWait(const core::MessageWait& wait, Time now);

}  // namespace sluice::admin
