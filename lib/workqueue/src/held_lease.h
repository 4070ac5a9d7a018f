// SPDX-License-Identifier: Apache-2.0
#pragma once

// The state of a Claim.

#include <memory>

#include "lease_keeper.h"

namespace sluice::workqueue {

struct HeldLease {
  Context& context;
  LeaseKeeper& keeper;
  const Object object;  // in in-progress/, as it was claimed
  const std::shared_ptr<LeaseKeeper::Lease> lease;
  bool is_counted = false;  // the outcome, in the metrics; a settlement may be retried
};

}  // namespace sluice::workqueue
