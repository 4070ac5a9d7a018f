// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

namespace sluice::core {

/// Identity of one life of a name: never used again, also not after the resource
/// is deleted and created again.
using Incarnation = std::uint64_t;

}  // namespace sluice::core
