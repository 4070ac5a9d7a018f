// SPDX-License-Identifier: Apache-2.0
#pragma once

// The two steps of Engine::Open. Between them, the node of a cluster is a standby.

#include <memory>

#include "engine/cluster/replication.h"
#include "engine/engine.h"
#include "engine/recovery/recovery.h"

namespace sluice::engine {

StatusOr<Recovered> RecoverData(const Options& options, const Engine::Dependencies& dependencies,
                                log::RecoveryReport* report);

/// `store`: taken from `dependencies`. `replication`: null on one machine; outlives the engine.
StatusOr<std::unique_ptr<Engine>> StartEngine(const Options& options,
                                              const Engine::Dependencies& dependencies,
                                              std::shared_ptr<store::Store> store,
                                              const Recovered& recovered, Replication* replication);

}  // namespace sluice::engine
