// SPDX-License-Identifier: Apache-2.0
#pragma once

// Rows of the option table for access control.
//
// Threading: pure.

#include <vector>

#include "admin/option_types.h"

namespace sluice::admin {

void AddAccessOptions(std::vector<Option>* table);

}  // namespace sluice::admin
