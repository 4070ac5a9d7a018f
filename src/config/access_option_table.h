// SPDX-License-Identifier: Apache-2.0
#pragma once

// Rows of the option table for access control.
//
// Threading: pure.

#include <vector>

#include "config/option_types.h"

namespace sluice::config {

void AddAccessOptions(std::vector<Option>* table);

}  // namespace sluice::config
