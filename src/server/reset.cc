// SPDX-License-Identifier: Apache-2.0
#include "server/reset.h"

#include <utility>

#include "config/messaging_declarations.h"
#include "config/queue_apply.h"
#include "server/memory_engine.h"
#include "sluice/env/mutex.h"
#include "telemetry/logging.h"

namespace sluice::server {

StatusOr<std::vector<std::string>> ResetServer(Context& context) {
  const env::MutexLock lock(context.declarations_mutex);
  // First, so that no call which a rule delays reaches the new engine.
  if (context.faults != nullptr) context.faults->Reset();
  std::vector<std::string> failures;
  SLUICE_RETURN_IF_ERROR(context.memory_engine->Reset([&](engine::Engine& empty) {
    const config::Config declared = OwnDeclarations(context);
    failures = config::ApplyQueues(declared, empty).failures;
    config::MessagingReport messaging = config::ApplyMessaging(declared.messaging, empty);
    for (std::string& failure : messaging.failures) failures.push_back(std::move(failure));
    if (context.access != nullptr) context.access->ForgetResources();
  }));
  context.host.log->Info("reset");
  for (const std::string& failure : failures) {
    context.host.log->Error("resource_refused", {{"reason", failure}});
  }
  return failures;
}

}  // namespace sluice::server
