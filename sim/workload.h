// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "sluice/time.h"

namespace sluice::sim {

/// The simulated clients of one API, with its targets. Called between events only.
class Workload {
 public:
  virtual ~Workload() = default;
  /// After the first start of the server.
  virtual void Begin() = 0;
  virtual void ServerCrashed() = 0;
  /// After each restart.
  virtual void ServerStarted() {}
  /// After the machine was suspended for `span`.
  virtual void MachineSuspended(Duration /*span*/) {}
  /// The owner of a cluster has noticed that its journal is away, and will be without it for at
  /// least `span` from now.
  virtual void JournalAway(Duration /*span*/) {}
  /// The journal is about to return after an outage of `span`, or a node after a stall.
  virtual void StallEnded(Duration /*span*/) {}
  /// No more faults and no more new requests: everything must drain.
  virtual void FaultsStopped() = 0;
  /// Polled while draining; returns true when nothing is pending.
  virtual bool IsDrained() = 0;
  /// After draining.
  virtual void CheckFinalState() = 0;
};

}  // namespace sluice::sim
