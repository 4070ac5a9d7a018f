// SPDX-License-Identifier: Apache-2.0
#pragma once

// A standby's way to the owner. It reports to the owner twice a second, and the owner counts as
// reachable while these calls succeed. Each epoch has a channel of its own, so that the calls to an
// earlier owner end with UNAVAILABLE, also if that one is frozen.
//
// Calls that wait while their own node takes over reach it like those of any other node.
//
// Threading: any thread; it has a thread of its own.
// Ownership: the node outlives it.
// Failure: UNAVAILABLE with the reason why no owner is reached.

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <thread>

#include "absl/functional/any_invocable.h"
#include "engine/cluster/cluster_node.h"
#include "front/cluster/roster.h"
#include "front/cluster/route.h"
#include "sluice/env/mutex.h"

namespace sluice::front::cluster {

/// Further calls fail at once.
inline constexpr std::size_t kWaitingCallsMax = 10'000;

struct LinkOptions {
  NodeInfo self;
  net::MakeSecureStream secure = {};     // none: plain text
  Duration wait_max = absl::Seconds(5);  // for an owner
  /// Called every `wait_max` while this node is an owner without its lease. Must not block.
  std::function<void()> on_lease_overdue = [] {};
};

[[nodiscard]] Status NoLease();
/// UNAVAILABLE with the reason if the node is stranded, or the cluster needs a recovery.
Status CheckFollowing(const engine::ClusterView& view);

class OwnerLink {
 public:
  using Found = absl::AnyInvocable<void(const RouteOr&)>;

  /// `loop` runs the calls.
  OwnerLink(LinkOptions options, const engine::ClusterNode* node,
            std::shared_ptr<net::LoopThread> loop);
  OwnerLink(const OwnerLink&) = delete;
  OwnerLink& operator=(const OwnerLink&) = delete;
  ~OwnerLink();

  /// The view of the node has changed.
  void Wake();
  void OnLeaseLost();

  [[nodiscard]] RouteOr Find() const;
  /// Like Find, but waits up to `wait_max`. `found` is called once, perhaps before this returns,
  /// and must not block.
  void Await(Found found);
  /// The server stops: no call waits any more, and nothing is reported.
  void BeginDrain();

  [[nodiscard]] const NodeInfo& self() const { return options_.self; }

 private:
  struct Waiting {
    env::MonotonicTime until;
    Found found;
  };

  void Run();
  void Follow(const engine::ClusterView& view);
  void ReportIfDue(const engine::ClusterView& view);
  void OnReported(const Route* route, const Status& status);
  void ReleaseWaiting();

  const LinkOptions options_;
  const engine::ClusterNode& node_;
  const std::shared_ptr<net::LoopThread> loop_;

  mutable env::Mutex mutex_;
  env::CondVar woken_;
  std::shared_ptr<Route> route_
      ABSL_GUARDED_BY(mutex_);  // never released with the mutex, which its callbacks take
  Status reachability_ ABSL_GUARDED_BY(mutex_);
  env::MonotonicTime report_at_ ABSL_GUARDED_BY(mutex_);  // max() while a report is in flight
  std::deque<Waiting> waiting_ ABSL_GUARDED_BY(mutex_);
  bool is_woken_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_draining_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_ending_ ABSL_GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace sluice::front::cluster
