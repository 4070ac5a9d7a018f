// SPDX-License-Identifier: Apache-2.0
#pragma once

// Fuzz targets for the input of `sluice sink`.

#include <string_view>

namespace sluice::fuzz {

void FuzzCsv(std::string_view input);  // the content of a file

}  // namespace sluice::fuzz
