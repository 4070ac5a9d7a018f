// SPDX-License-Identifier: Apache-2.0
#pragma once

// A standby's way to the owner. It reports to the owner twice a second, and the owner counts as
// reachable while these calls succeed. Each epoch has a channel of its own, so that the calls to an
// earlier owner end with UNAVAILABLE, also if that one is frozen.
//
// Calls that wait while their own node takes over reach it like those of any other node. An owner
// that hands over uses the link, too, for the calls of its own clients.
//
// Threading: any thread; it has a thread of its own.
// Ownership: the node outlives it.
// Failure: UNAVAILABLE with the reason why no owner is reached.

#include <atomic>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "engine/cluster/cluster_node.h"
#include "front/cluster/node_security.h"
#include "front/cluster/roster.h"
#include "front/cluster/route.h"
#include "sluice/env/mutex.h"

namespace sluice::front::cluster {

/// Further calls fail at once.
inline constexpr std::size_t kWaitingCallsMax = 10'000;

struct LinkOptions {
  NodeInfo self;
  NodeSecurity security = {};
  Duration wait_max = absl::Seconds(5);  // for an owner
  /// Called every `wait_max` while this node is an owner without its lease. Must not block.
  std::function<void()> on_lease_overdue = [] {};
  /// Called when this standby has not reached the owner for `wait_max`, so that calls begin to
  /// fail. It is called again only after an owner was reached or has changed. Must not block.
  std::function<void(const Status& reason)> on_owner_silent = [](const Status&) {};
};

[[nodiscard]] Status NoLease();
/// UNAVAILABLE with the reason if the node is out of sync, or the cluster needs a recovery.
Status CheckFollowing(const engine::ClusterView& view);

class OwnerLink {
 public:
  /// By key, a value or digest of each setting that all nodes should share.
  using Settings = std::map<std::string, std::string>;

  /// `loop` runs the calls.
  OwnerLink(LinkOptions options, const engine::ClusterNode* node,
            std::shared_ptr<net::LoopThread> loop);
  OwnerLink(const OwnerLink&) = delete;
  OwnerLink& operator=(const OwnerLink&) = delete;
  ~OwnerLink();

  /// The view of the node has changed.
  void Wake();
  /// This node is the owner, but takes no calls.
  void OnOwnerUnavailable(Status reason);
  /// `read` is called until BeginDrain, and must not block.
  void CompareSettings(std::function<Settings()> read);
  /// The keys of the settings in `report` that this node has with another value.
  [[nodiscard]] std::vector<std::string> Differences(const wire::ReportRequest& report) const;

  [[nodiscard]] RouteOr Find() const;
  /// The same, but also OK for `wait_max` after the owner was last reached, since calls can wait.
  Status CheckUsable() const;
  /// Waits up to `wait_max`.
  [[nodiscard]] FindRoute finder() { return std::bind_front(&OwnerLink::Await, this); }
  /// The server is about to stop, so the owner must no longer count it as a standby.
  void Withdraw() { is_withdrawn_ = true; }
  /// The server stops: no call waits any more, and nothing is reported.
  void BeginDrain();

  [[nodiscard]] const NodeInfo& self() const { return options_.self; }
  [[nodiscard]] Duration wait_max() const { return options_.wait_max; }

 private:
  struct Waiting {
    env::MonotonicTime from;  // a call that has failed does not try again at once
    env::MonotonicTime until;
    FoundRoute found;
  };

  void Await(const RouteWait& wait, FoundRoute found);
  void ReportSoon();
  [[nodiscard]] Settings SettingMacs() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Run();
  void Follow(const engine::ClusterView& view);
  void ReportIfDue(const engine::ClusterView& view);
  void NoteSilence(const engine::ClusterView& view);
  void OnReported(const Route* route, const Status& status);
  void ReleaseWaiting();

  const LinkOptions options_;
  const engine::ClusterNode& node_;
  const std::shared_ptr<net::LoopThread> loop_;

  mutable env::Mutex mutex_;
  env::CondVar woken_;
  std::shared_ptr<Route> route_
      ABSL_GUARDED_BY(mutex_);  // never released with the mutex, which its callbacks take
  /// The route to the previous owner stays for a moment, for its last responses and refusals.
  std::shared_ptr<Route> previous_ ABSL_GUARDED_BY(mutex_);
  env::MonotonicTime previous_until_ ABSL_GUARDED_BY(mutex_);
  env::MonotonicTime reached_at_ ABSL_GUARDED_BY(mutex_) = env::MonotonicTime::min();
  /// When the current owner counts as silent, unless it responds before.
  env::MonotonicTime silent_at_ ABSL_GUARDED_BY(mutex_) = env::MonotonicTime::max();
  std::function<Settings()> read_settings_ ABSL_GUARDED_BY(mutex_);
  Status reachability_ ABSL_GUARDED_BY(mutex_);
  env::MonotonicTime report_at_ ABSL_GUARDED_BY(mutex_);  // max() while a report is in flight
  std::deque<Waiting> waiting_ ABSL_GUARDED_BY(mutex_);
  bool is_woken_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_draining_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_ending_ ABSL_GUARDED_BY(mutex_) = false;
  std::atomic<bool> is_withdrawn_ = false;
  std::thread thread_;
};

}  // namespace sluice::front::cluster
