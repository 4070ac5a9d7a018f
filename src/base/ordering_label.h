// SPDX-License-Identifier: Apache-2.0
#pragma once

// The label with which an ordered subscription asks for only one message of a key at a time. It is
// a label so that Google's clients and Terraform can set it.

#include <string_view>

namespace sluice {

inline constexpr std::string_view kOrderingLabel = "sluice-ordering";
inline constexpr std::string_view kOneAtATime = "one-at-a-time";

}  // namespace sluice
