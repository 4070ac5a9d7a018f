// SPDX-License-Identifier: Apache-2.0
#pragma once

// The warnings of `sluice serve --check` about clients that the settings would refuse.
//
// Threading: any thread.

#include "server/settings.h"
#include "telemetry/logging.h"

namespace sluice::server {

/// Warns of members that lack the permission for a service account, and of refused browsers.
void WarnOfRefusedClients(const Settings& settings, telemetry::Logger& log);

}  // namespace sluice::server
