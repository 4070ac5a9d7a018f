// SPDX-License-Identifier: Apache-2.0
#pragma once

// The name of RetryingStore in earlier releases.

#include "sluice/workqueue/retrying_store.h"  // IWYU pragma: export

namespace sluice::workqueue {

using RepeatingStore = RetryingStore;

}  // namespace sluice::workqueue
