// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides whether a resource may be created in a project whose id has an underscore. Google's
// emulator allows such ids, and so does Sluice. Strict mode refuses them because Google's service
// does.
//
// Only commands that can create a resource are refused, so that stored work is still delivered
// after a restart in strict mode.
//
// Threading: any thread. Ownership: the wrapped engine must outlive the guard.

#include "base/compatibility.h"
#include "config/config.h"
#include "config/server_options.h"
#include "server/forwarding_engine.h"
#include "sluice/status.h"

namespace sluice::server {

class ProjectIdGuard final : public ForwardingEngine {
 public:
  ProjectIdGuard(engine::Engine* engine, Compatibility compatibility)
      : ForwardingEngine(engine), compatibility_(compatibility) {}

  /// Errors: besides the engine's errors, INVALID_ARGUMENT.
  void Submit(engine::Command command, engine::Done done) override;

 private:
  const Compatibility compatibility_;
};

/// Checks the declared resources as the guard will. Errors: INVALID_ARGUMENT.
Status CheckDeclaredProjectIds(const config::Config& config, const config::ServerOptions& options);

}  // namespace sluice::server
