// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace sluice::fuzz {

/// The URL of a task, the location of a redirect, and a host pattern.
void FuzzUrl(std::string_view input);

}  // namespace sluice::fuzz
