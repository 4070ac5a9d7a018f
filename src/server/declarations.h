// SPDX-License-Identifier: Apache-2.0
#pragma once

// Applies the resources that the settings declare, and logs the changes and the errors.
//
// Threading: any thread but the lane; blocks.

#include "admin/config.h"
#include "admin/logging.h"
#include "admin/queue_apply.h"
#include "admin/server_options.h"
#include "engine/engine.h"

namespace sluice::server {

admin::ApplyReport ApplyDeclaredQueues(const admin::Config& config, engine::Engine& engine,
                                       admin::Logger& log);
void ApplyDeclaredMessaging(const admin::Config& config, engine::Engine& engine,
                            admin::Logger& log);

/// Warns of declared service accounts that a non-empty tokens.service_accounts lacks. This is not
/// an error, since the same operator controls both.
void WarnOfUnlistedAccounts(const admin::Config& config, const admin::ServerOptions& options,
                            admin::Logger& log);

}  // namespace sluice::server
