// SPDX-License-Identifier: Apache-2.0
#pragma once

// The result of putting a key in progress back into the queue.
//
// Threading: the result is a plain value.

#include <optional>

#include "sluice/workqueue/object_store.h"

namespace sluice::workqueue {

struct Requeued {
  /// Whether this call put the key back. It is false if the process that ran the key has finished
  /// the run or refreshed its lease, or if another process has taken the key.
  bool is_done = false;
  std::optional<Object> queued;  // the key's object in queued/, if the key was put back
};

}  // namespace sluice::workqueue
