// SPDX-License-Identifier: Apache-2.0
#pragma once

// Applies the resources that the settings declare, and logs the changes and the errors.
//
// Threading: any thread but the lane; blocks.

#include "config/config.h"
#include "config/queue_apply.h"
#include "config/server_options.h"
#include "config/undone_changes.h"
#include "engine/engine.h"
#include "server/settings.h"
#include "telemetry/logging.h"

namespace sluice::server {

config::ApplyReport ApplyDeclaredQueues(const config::Config& config, engine::Engine& engine,
                                        telemetry::Logger& log);
/// Applies everything except queues. Returns the refusals.
std::vector<std::string> ApplyDeclaredResources(const config::Config& config,
                                                engine::Engine& engine, telemetry::Logger& log);

/// Whether one of the `failures` of these two functions is about the resource `name`.
[[nodiscard]] bool IsRefused(const std::string& name, const std::vector<std::string>& failures);

/// Skips the resources that `failures` name. If this reload has refused a declaration, it has
/// undone nothing. If the previous one has, the resource differed from its declaration for that
/// reason.
void WarnOfUndoneChanges(const std::vector<config::UndoneChanges>& undone,
                         const std::vector<std::string>& failures, telemetry::Logger& log);

/// Warns of declared service accounts that a non-empty tokens.service_accounts lacks. This is not
/// an error, since the same operator controls both.
void WarnOfUnlistedAccounts(const config::Config& config, const config::ServerOptions& options,
                            telemetry::Logger& log);

/// Logs a limited number of each kind.
void LogJobWarnings(const std::vector<core::JobWarning>& warnings, telemetry::Logger& log);

[[nodiscard]] engine::JobOptions JobOptionsOf(const Settings& settings);

}  // namespace sluice::server
