// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides whether a resource may be created in a project whose id has an underscore. Google's
// emulator allows such ids, and so does a single server. Strict mode refuses them because Google's
// service does. A cluster refuses them because its nodes may run older versions, which cannot parse
// these names.
//
// Only commands that can create a resource are refused, so that stored work is still delivered
// after a restart in strict mode. A reference to such a project is harmless, because every version
// treats it as a missing resource.
//
// Threading: any thread. Ownership: the wrapped engine must outlive the guard.

#include "base/compatibility.h"
#include "config/config.h"
#include "config/server_options.h"
#include "server/forwarding_engine.h"
#include "sluice/status.h"
#include "store/store.h"

namespace sluice::server {

class ProjectIdGuard final : public ForwardingEngine {
 public:
  ProjectIdGuard(engine::Engine* engine, Compatibility compatibility, bool is_cluster)
      : ForwardingEngine(engine), compatibility_(compatibility), is_cluster_(is_cluster) {}

  /// Errors: besides the engine's errors, INVALID_ARGUMENT.
  void Submit(engine::Command command, engine::Done done) override;

 private:
  const Compatibility compatibility_;
  const bool is_cluster_;
};

/// Checks the declared resources as the guard will. Errors: INVALID_ARGUMENT.
Status CheckDeclaredProjectIds(const config::Config& config, const config::ServerOptions& options);

/// Checks that a cluster may adopt a single server's data. Errors: FAILED_PRECONDITION, and those
/// of the store.
Status CheckStoredProjectIds(const store::Store& store);

}  // namespace sluice::server
