// SPDX-License-Identifier: Apache-2.0
#include "front/cluster/owner_link.h"

#include <algorithm>
#include <chrono>
#include <string>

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

transport::GrpcChannelOptions ChannelTo(const std::string& owner, const LinkOptions& link) {
  return {.target = owner,
          .secure = link.secure,
          .message_bytes_max = transport::LoopThread::kMemoryBytesMax / 2,
          .connect_timeout = kOwnerSilenceMax,
          .backoff = {absl::FromChrono(kRetryInterval), absl::FromChrono(kReportInterval)},
          .silence_max = kOwnerSilenceMax,
          .answer_within = link.wait_max};
}

}  // namespace

transport::GrpcRequest Route::Request(std::string_view path, const transport::PeerInfo& client,
                                      Duration timeout,
                                      std::vector<transport::HttpHeader> metadata) const {
  metadata.push_back({std::string(kProofHeader), MakeProof(key, path, client)});
  return {std::string(path), timeout, std::move(metadata)};
}

OwnerLink::OwnerLink(LinkOptions options, const engine::ClusterNode* node,
                     std::shared_ptr<transport::LoopThread> loop)
    : options_(std::move(options)),
      node_(*node),
      loop_(std::move(loop)),
      reachability_(NoOwner()),
      thread_([this] { Run(); }) {}

OwnerLink::~OwnerLink() {
  std::unique_lock lock(mutex_);
  is_draining_ = is_ending_ = true;
  lock.unlock();
  Wake();
  thread_.join();
  ReleaseWaiting();
  lock.lock();
  const std::shared_ptr<Route> last = std::move(route_);
  lock.unlock();
}

void OwnerLink::Wake() {
  const std::lock_guard lock(mutex_);
  is_woken_ = true;
  woken_.notify_one();
}

RouteOr OwnerLink::Find() const {
  const std::lock_guard lock(mutex_);
  if (!reachability_.ok()) return reachability_;
  return route_;
}

void OwnerLink::Await(Found found) {
  std::unique_lock lock(mutex_);
  if (reachability_.ok() || is_draining_ || waiting_.size() >= kWaitingCallsMax) {
    lock.unlock();
    return found(Find());
  }
  waiting_.push_back(
      {env::After(std::chrono::steady_clock::now(), options_.wait_max), std::move(found)});
  lock.unlock();
  Wake();
}

void OwnerLink::BeginDrain() {
  {
    const std::lock_guard lock(mutex_);
    is_draining_ = true;
  }
  ReleaseWaiting();
}

void OwnerLink::Run() {
  env::NameThisThread("owner-link");
  while (true) {
    const engine::ClusterView view = node_.view();
    Follow(view);
    ReportIfDue(view);
    ReleaseWaiting();
    std::unique_lock lock(mutex_);
    const bool is_calm = waiting_.empty() && (reachability_.ok() || view.is_owner);
    woken_.wait_for(lock, is_calm ? kReportInterval : kRetryInterval, [this] { return is_woken_; });
    is_woken_ = false;
    if (is_ending_) return;
  }
}

void OwnerLink::Follow(const engine::ClusterView& view) {
  std::shared_ptr<Route> earlier;  // released after the mutex
  const std::lock_guard lock(mutex_);
  if (view.owner.empty()) {
    reachability_ = NoOwner();  // the route stays for the last responses of the one that has left
  } else if (route_ == nullptr || route_->key.epoch != view.epoch) {
    earlier =
        std::exchange(route_, std::make_shared<Route>(ProofKey{view.secret, view.epoch}, loop_,
                                                      ChannelTo(view.owner, options_)));
    reachability_ = Unreachable(view.owner, "it has not answered yet");
    report_at_ = {};
  }
}

void OwnerLink::ReportIfDue(const engine::ClusterView& view) {
  const std::lock_guard lock(mutex_);
  const bool needs_owner = !is_draining_ && (!view.is_owner || !waiting_.empty());
  if (!needs_owner || view.owner.empty() || std::chrono::steady_clock::now() < report_at_) return;
  report_at_ = env::MonotonicTime::max();
  wire::ReportRequest report;
  report.set_address(options_.self.address);
  report.set_version(options_.self.version);
  report.set_format_max(options_.self.format_max);
  report.set_offset(view.offset);
  route_->channel.Call(
      route_->Request(kReportPath, {}, kOwnerSilenceMax), transport::ToGrpcPayload(report),
      [this, route = route_.get(), owner = view.owner](const transport::GrpcStatus& status) {
        const bool is_ok = status.code == absl::StatusCode::kOk;
        OnReported(route, is_ok ? Status() : Unreachable(owner, status.message));
      });
}

void OwnerLink::OnReported(const Route* route, const Status& status) {
  {
    const std::lock_guard lock(mutex_);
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
    const std::lock_guard lock(mutex_);
    while (!waiting_.empty() && (route.ok() || is_draining_ || waiting_.front().until <= now)) {
      released.push_back(std::move(waiting_.front().found));
      waiting_.pop_front();
    }
  }
  for (Found& found : released) found(route);
}

}  // namespace sluice::front::cluster
