// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

namespace sluice::core {

/// A number that tells a resource apart from earlier and later resources of the same name. It is
/// never reused, so a resource that is deleted and created again gets a new incarnation.
using Incarnation = std::uint64_t;

}  // namespace sluice::core
