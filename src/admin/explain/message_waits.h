// SPDX-License-Identifier: Apache-2.0
#pragma once

// Turns the reasons why a message or a subscription is waiting into text.
//
// Threading: the functions are pure, so any thread may call them.

#include <string>
#include <string_view>

#include "core/messages/explain_types.h"
#include "sluice/time.h"

namespace sluice::admin {

/// Returns the code that responses use for the reason, such as `NO_CREDIT`.
[[nodiscard]] std::string_view NameOf(core::MessageWait::Reason reason);
/// Describes one reason in a sentence.
[[nodiscard]] std::string DescribeWait(const core::MessageWait& wait, Time now);

}  // namespace sluice::admin
