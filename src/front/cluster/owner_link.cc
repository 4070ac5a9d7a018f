// SPDX-License-Identifier: Apache-2.0
#include "front/cluster/owner_link.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "env/thread_name.h"
#include "net/grpc_message.h"

namespace sluice::front::cluster {
namespace {

constexpr auto kReportInterval = std::chrono::milliseconds(500);
/// Short, since it adds to the gap of a hand-over.
constexpr auto kRetryInterval = std::chrono::milliseconds(25);
constexpr Duration kOwnerSilenceMax = absl::Seconds(2);

Status NoOwner() { return Unavailable("the cluster has no owner at the moment"); }

Status Unreachable(std::string_view owner, std::string_view reason) {
  return Unavailable("the owner of the cluster, {}, is not reached: {}", owner, reason);
}

net::GrpcChannelOptions ChannelTo(const std::string& owner, const LinkOptions& link) {
  return {.target = owner,
          .secure = link.secure,
          .message_bytes_max = net::LoopThread::kMemoryBytesMax / 2,
          .connect_timeout = kOwnerSilenceMax,
          .backoff = {absl::FromChrono(kRetryInterval), absl::FromChrono(kReportInterval)},
          .ping_after = kOwnerSilenceMax,
          .ping_timeout = link.wait_max};
}

}  // namespace

Status NoLease() { return Unavailable("the owner has no lease: its journal does not respond"); }

Status CheckFollowing(const engine::ClusterView& view) {
  if (view.standing == journal::Standing::kNeedsCopy) {
    return Unavailable("this node needs a copy of the data; `sluice cluster` shows its progress");
  }
  if (!view.needs_recovery) return {};
  return Unavailable("the journal has lost confirmed records; run `sluice cluster recover`");
}

OwnerLink::OwnerLink(LinkOptions options, const engine::ClusterNode* node,
                     std::shared_ptr<net::LoopThread> loop)
    : options_(std::move(options)),
      node_(*node),
      loop_(std::move(loop)),
      reachability_(NoOwner()),
      thread_([this] { Run(); }) {}

OwnerLink::~OwnerLink() {
  env::MutexLock lock(mutex_);
  is_draining_ = is_ending_ = true;
  lock.Unlock();
  Wake();
  thread_.join();
  ReleaseWaiting();
  lock.Lock();
  const std::shared_ptr<Route> last = std::move(route_);
  lock.Unlock();
}

void OwnerLink::Wake() {
  const env::MutexLock lock(mutex_);
  is_woken_ = true;
  woken_.NotifyOne();
}

void OwnerLink::OnLeaseLost() {
  const env::MutexLock lock(mutex_);
  reachability_ = NoLease();
}

RouteOr OwnerLink::Find() const {
  const env::MutexLock lock(mutex_);
  if (reachability_.ok()) return route_;
  SLUICE_RETURN_IF_ERROR(CheckFollowing(node_.view()));
  return reachability_;
}

void OwnerLink::Await(Found found) {
  env::MutexLock lock(mutex_);
  if (reachability_.ok() || is_draining_ || waiting_.size() >= kWaitingCallsMax) {
    lock.Unlock();
    return found(Find());
  }
  waiting_.push_back(
      {env::After(std::chrono::steady_clock::now(), options_.wait_max), std::move(found)});
  lock.Unlock();
  Wake();
}

void OwnerLink::BeginDrain() {
  {
    const env::MutexLock lock(mutex_);
    is_draining_ = true;
  }
  ReleaseWaiting();
}

void OwnerLink::Run() {
  env::NameThisThread("owner-link");
  env::MonotonicTime overdue_at = env::MonotonicTime::max();
  while (true) {
    const engine::ClusterView view = node_.view();
    const env::MonotonicTime now = std::chrono::steady_clock::now();
    if (!view.is_owner || view.has_lease) {
      overdue_at = env::MonotonicTime::max();
    } else if (now >= overdue_at || overdue_at == env::MonotonicTime::max()) {
      if (now >= overdue_at) options_.on_lease_overdue();
      overdue_at = env::After(now, options_.wait_max);
    }
    if (view.is_owner && !view.has_lease) OnLeaseLost();  // a report may have succeeded just before
    Follow(view);
    ReportIfDue(view);
    ReleaseWaiting();
    env::MutexLock lock(mutex_);
    const bool is_calm = waiting_.empty() && (reachability_.ok() || view.is_owner);
    woken_.WaitFor(mutex_, absl::FromChrono(is_calm ? kReportInterval : kRetryInterval),
                   [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return is_woken_; });
    is_woken_ = false;
    if (is_ending_) return;
  }
}

void OwnerLink::Follow(const engine::ClusterView& view) {
  std::shared_ptr<Route> earlier;  // released after the mutex
  const env::MutexLock lock(mutex_);
  if (view.owner.empty()) {
    reachability_ = NoOwner();  // the route stays for the last responses of the one that has left
  } else if (route_ == nullptr || route_->key.epoch != view.epoch) {
    earlier =
        std::exchange(route_, std::make_shared<Route>(ProofKey{view.secret, view.epoch}, loop_,
                                                      ChannelTo(view.owner, options_)));
    reachability_ = Unreachable(view.owner, "it has not responded yet");
    report_at_ = {};
  }
}

void OwnerLink::ReportIfDue(const engine::ClusterView& view) {
  const env::MutexLock lock(mutex_);
  const bool needs_owner =
      !is_draining_ && (!view.is_owner || (view.has_lease && !waiting_.empty()));
  if (!needs_owner || view.owner.empty() || std::chrono::steady_clock::now() < report_at_) return;
  report_at_ = env::MonotonicTime::max();
  wire::ReportRequest report;
  report.set_address(options_.self.address);
  report.set_version(options_.self.version);
  report.set_format_max(options_.self.format_max);
  report.set_offset(view.offset);
  route_->channel.Call(
      route_->Request(kReportPath, {}, kOwnerSilenceMax), net::ToGrpcPayload(report),
      [this, route = route_.get(), owner = view.owner](const net::GrpcStatus& status) {
        const bool is_ok = status.code == absl::StatusCode::kOk;
        OnReported(route, is_ok ? Status() : Unreachable(owner, status.message));
      });
}

void OwnerLink::OnReported(const Route* route, const Status& status) {
  {
    const env::MutexLock lock(mutex_);
    if (route != route_.get()) return;
    reachability_ = status;
    report_at_ =
        std::chrono::steady_clock::now() + (status.ok() ? kReportInterval : kRetryInterval);
  }
  Wake();
}

void OwnerLink::ReleaseWaiting() {
  const RouteOr route = Find();
  const env::MonotonicTime now = std::chrono::steady_clock::now();
  std::vector<Found> released;
  {
    const env::MutexLock lock(mutex_);
    while (!waiting_.empty() && (route.ok() || is_draining_ || waiting_.front().until <= now)) {
      released.push_back(std::move(waiting_.front().found));
      waiting_.pop_front();
    }
  }
  for (Found& found : released) found(route);
}

}  // namespace sluice::front::cluster
