// SPDX-License-Identifier: Apache-2.0
#pragma once

// Helps an application that looks for a queue, topic or subscription in the wrong project or
// location. If the engine does not find the resource, and the settings declare one with the same
// id, this wrapper names the declared resource. It knows only the declarations, so it needs neither
// the engine nor another shard for that.
//
// Threading: the same as Engine; any thread may call Declare.
// Ownership: the engine, the log and the writer must outlive this object.

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "config/config.h"
#include "env/executor.h"
#include "server/forwarding_engine.h"
#include "sluice/env/mutex.h"
#include "telemetry/logging.h"
#include "telemetry/warning_limiter.h"

namespace sluice::server {

class NearMisses final : public ForwardingEngine {
 public:
  /// The hint always goes to the log. With `tells_callers`, it is also added to the error.
  NearMisses(engine::Engine* engine, bool tells_callers, telemetry::Logger* log,
             env::Executor* writer)
      : ForwardingEngine(engine),
        tells_callers_(tells_callers),
        warnings_("near_misses", "declared", log, writer) {}

  /// Replaces the declarations that the hints come from.
  void Declare(const config::Config& config);

  void Submit(engine::Command command, engine::Done done) override;

 private:
  /// Full names, by their collection and id, such as `queues/mail`.
  using Index = std::map<std::string, std::set<std::string>, std::less<>>;

  [[nodiscard]] std::string DeclaredInsteadOf(const std::string& name);
  [[nodiscard]] Status Explain(const Status& error);

  const bool tells_callers_;
  telemetry::WarningLimiter warnings_;
  env::Mutex mutex_;
  Index declared_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::server
