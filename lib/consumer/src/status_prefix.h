// SPDX-License-Identifier: Apache-2.0
#pragma once

// Adds the name of a resource to an error of the service.

#include <fmt/format.h>

#include <string_view>

#include "sluice/status.h"

namespace sluice::consumer {

inline Status WithPrefix(std::string_view prefix, const Status& status) {
  return {status.code(), fmt::format("{}: {}", prefix, sluice::Message(status))};
}

}  // namespace sluice::consumer
