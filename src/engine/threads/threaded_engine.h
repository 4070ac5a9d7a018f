// SPDX-License-Identifier: Apache-2.0
#pragma once

// The two steps of Engine::Open, as separate functions. A cluster's node needs them separately,
// because it runs as a standby between the two.

#include <memory>

#include "engine/cluster/replication.h"
#include "engine/engine.h"
#include "engine/recovery/recovery.h"

namespace sluice::engine {

StatusOr<Recovered> RecoverData(const Options& options, const Engine::Dependencies& dependencies,
                                log::RecoveryReport* report);

/// `store` is the store that the caller has moved out of `dependencies`. `replication` is null
/// outside a cluster, and otherwise must outlive the engine.
StatusOr<std::unique_ptr<Engine>> StartEngine(const Options& options,
                                              const Engine::Dependencies& dependencies,
                                              std::shared_ptr<store::Store> store,
                                              const Recovered& recovered, Replication* replication);

}  // namespace sluice::engine
