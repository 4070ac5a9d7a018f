// SPDX-License-Identifier: Apache-2.0
#pragma once

// Rows of the option table for the requests to targets and their tokens.
//
// Threading: pure.

#include <vector>

#include "config/option_types.h"

namespace sluice::config {

void AddDispatchOptions(std::vector<Option>* table);

}  // namespace sluice::config
