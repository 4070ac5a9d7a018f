// SPDX-License-Identifier: Apache-2.0
#pragma once

// The values that `gcloud app deploy queue.yaml` gives to the settings that an entry omits. They
// differ from the defaults of Cloud Tasks.
//
// Threading: pure functions.

#include "config/queue_declaration.h"
#include "core/tasks/types.h"

namespace sluice::config {

/// Declares what `queue` omits, so that removing a key from the file restores its default. With
/// `resumes`, a queue that is not declared as paused is declared as running.
void AddAppEngineDefaults(const core::TaskLimits& limits, bool resumes, QueueDeclaration* queue);

}  // namespace sluice::config
