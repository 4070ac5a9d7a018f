// SPDX-License-Identifier: Apache-2.0
#pragma once

// Loads a time zone by its IANA name: from $TZDIR, the system, or the copy in Sluice's packages.
//
// Threading: any thread. It looks at the disk, and reads each zone once.

#include <absl/time/time.h>

#include <string_view>

#include "sluice/status.h"

namespace sluice::env {

/// An empty name means UTC, which needs no files. Errors: INVALID_ARGUMENT.
StatusOr<absl::TimeZone> LoadTimeZone(std::string_view name);

}  // namespace sluice::env
