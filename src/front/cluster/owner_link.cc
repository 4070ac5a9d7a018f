// SPDX-License-Identifier: Apache-2.0
#include "front/cluster/owner_link.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/hmac.h"
#include "env/thread_name.h"
#include "net/grpc_message.h"

namespace sluice::front::cluster {
namespace {

constexpr auto kReportInterval = std::chrono::milliseconds(500);
/// Short, since it adds to the gap of a hand-over.
constexpr auto kRetryInterval = std::chrono::milliseconds(25);
constexpr Duration kOwnerSilenceMax = absl::Seconds(2);
constexpr auto kPreviousRouteKept = std::chrono::milliseconds(750);

Status NoOwner() { return Unavailable("the cluster has no owner at the moment"); }

Status Unreachable(std::string_view owner, std::string_view reason) {
  return Unavailable("the owner of the cluster, {}, is not reached: {}", owner, reason);
}

net::GrpcChannelOptions ChannelTo(const std::string& owner, const LinkOptions& link) {
  return link.security.AppliedTo(
      {.target = owner,
       .message_bytes_max = net::LoopThread::kMemoryBytesMax / 2,
       .connect_timeout = kOwnerSilenceMax,
       .backoff = {absl::FromChrono(kRetryInterval), absl::FromChrono(kReportInterval)},
       .ping_after = kOwnerSilenceMax,
       .ping_timeout = link.wait_max});
}

}  // namespace

Status NoLease() { return Unavailable("the owner has no lease: its journal does not respond"); }

Status CheckFollowing(const engine::ClusterView& view) {
  if (view.replica_state == journal::ReplicaState::kNeedsCopy) {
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
  const std::shared_ptr<Route> previous = std::move(previous_);
  lock.Unlock();
}

void OwnerLink::Wake() {
  const env::MutexLock lock(mutex_);
  is_woken_ = true;
  woken_.NotifyOne();
}

void OwnerLink::OnOwnerUnavailable(Status reason) {
  const env::MutexLock lock(mutex_);
  reachability_ = std::move(reason);
}

void OwnerLink::CompareSettings(std::function<Settings()> read) {
  const env::MutexLock lock(mutex_);
  read_settings_ = std::move(read);
}

OwnerLink::Settings OwnerLink::SettingMacs() const {
  if (!read_settings_ || is_draining_) return {};
  thread_local Hmac hmac;
  const std::string secret = node_.view().secret;
  Settings settings = read_settings_();
  for (auto& [key, value] : settings) value = hmac.Of(secret, {"setting ", key, "=", value});
  return settings;
}

std::vector<std::string> OwnerLink::Differences(const wire::ReportRequest& report) const {
  const env::MutexLock lock(mutex_);
  std::vector<std::string> keys;
  for (const auto& [key, mac] : SettingMacs()) {
    const auto found = report.settings().find(key);
    if (found != report.settings().end() && found->second != mac) keys.push_back(key);
  }
  return keys;
}

RouteOr OwnerLink::Find() const {
  const env::MutexLock lock(mutex_);
  if (reachability_.ok()) return route_;
  SLUICE_RETURN_IF_ERROR(CheckFollowing(node_.view()));
  return reachability_;
}

Status OwnerLink::CheckUsable() const {
  SLUICE_RETURN_IF_ERROR(CheckFollowing(node_.view()));
  const env::MutexLock lock(mutex_);
  const bool may_wait =
      reached_at_ > std::chrono::steady_clock::now() - absl::ToChronoNanoseconds(options_.wait_max);
  return may_wait ? Status() : reachability_;
}

void OwnerLink::Await(const RouteWait& wait, FoundRoute found) {
  const env::MonotonicTime now = std::chrono::steady_clock::now();
  const env::MonotonicTime until = wait.Until(options_.wait_max);
  const bool is_first = wait.failure.ok();
  env::MutexLock lock(mutex_);
  const bool may_wait = !is_draining_ && waiting_.size() < kWaitingCallsMax && now < until;
  if (!may_wait || (is_first && reachability_.ok())) {
    lock.Unlock();
    return found(is_first ? Find() : wait.failure);
  }
  waiting_.push_back({is_first ? now : now + kRetryInterval, until, std::move(found)});
  if (waiting_.size() > 1) return;  // the thread is already polling
  lock.Unlock();
  Wake();
}

void OwnerLink::ReportSoon() {
  const env::MutexLock lock(mutex_);
  if (report_at_ != env::MonotonicTime::max())
    report_at_ = std::min(report_at_, std::chrono::steady_clock::now() + kRetryInterval);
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
    if (view.is_owner && !view.has_lease)
      OnOwnerUnavailable(NoLease());  // a report may have succeeded just before
    Follow(view);
    ReportIfDue(view);
    NoteSilence(view);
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
  std::vector<std::shared_ptr<Route>> closed;  // released after the mutex
  const env::MutexLock lock(mutex_);
  const env::MonotonicTime now = std::chrono::steady_clock::now();
  if (previous_ != nullptr && now >= previous_until_) closed.push_back(std::move(previous_));
  if (view.owner.empty()) {
    reachability_ = NoOwner();  // the route stays for the last responses of the one that has left
  } else if (route_ == nullptr || route_->key.epoch != view.epoch) {
    // An owner that has been silent for long is frozen or gone, and will not respond any more.
    const bool may_respond = reached_at_ > now - absl::ToChronoNanoseconds(kOwnerSilenceMax);
    closed.push_back(may_respond ? std::exchange(previous_, route_) : route_);
    previous_until_ = now + kPreviousRouteKept;
    route_ = std::make_shared<Route>(ProofKey{view.secret, view.epoch}, loop_,
                                     ChannelTo(view.owner, options_),
                                     Counterpart{.on_unavailable = [this] { ReportSoon(); }});
    reachability_ = Unreachable(view.owner, "it has not responded yet");
    report_at_ = {};
    silent_at_ = env::After(now, options_.wait_max);
  }
}

void OwnerLink::ReportIfDue(const engine::ClusterView& view) {
  const env::MutexLock lock(mutex_);
  const bool needs_owner =
      !is_draining_ && (!view.is_owner || (view.has_lease && !waiting_.empty()));
  if (!needs_owner || view.owner.empty() || std::chrono::steady_clock::now() < report_at_) return;
  report_at_ = env::MonotonicTime::max();
  wire::ReportRequest report;
  // The owner ignores a report with its own address.
  report.set_address(is_withdrawn_ ? view.owner : options_.self.address);
  for (const auto& [key, mac] : SettingMacs()) (*report.mutable_settings())[key] = mac;
  report.set_version(options_.self.version);
  report.set_format_max(options_.self.format_max);
  report.set_offset(view.offset);
  report.set_waits_for_space(view.waits_for_space);
  report.set_has_room(view.has_room);
  route_->channel.Call(
      route_->Request(kReportPath, {}, kOwnerSilenceMax), net::ToGrpcPayload(report),
      [this, route = route_.get(), owner = view.owner](const net::GrpcStatus& status) {
        const bool is_ok = status.code == absl::StatusCode::kOk;
        OnReported(route, is_ok ? Status() : Unreachable(owner, status.message));
      });
}

void OwnerLink::NoteSilence(const engine::ClusterView& view) {
  env::MutexLock lock(mutex_);
  const bool needs_owner = !is_draining_ && !view.is_owner && !view.owner.empty();
  if (!needs_owner || reachability_.ok() || std::chrono::steady_clock::now() < silent_at_) return;
  silent_at_ = env::MonotonicTime::max();
  const Status reason = reachability_;
  lock.Unlock();
  options_.on_owner_silent(reason);
}

void OwnerLink::OnReported(const Route* route, const Status& status) {
  {
    const env::MutexLock lock(mutex_);
    if (route != route_.get()) return;
    reachability_ = status;
    if (status.ok()) {
      reached_at_ = std::chrono::steady_clock::now();
      silent_at_ = env::After(reached_at_, options_.wait_max);
    }
    report_at_ =
        std::chrono::steady_clock::now() + (status.ok() ? kReportInterval : kRetryInterval);
  }
  Wake();
}

void OwnerLink::ReleaseWaiting() {
  const RouteOr route = Find();
  const env::MonotonicTime now = std::chrono::steady_clock::now();
  std::vector<FoundRoute> released;
  {
    const env::MutexLock lock(mutex_);
    for (Waiting& each : waiting_) {
      if ((route.ok() && each.from <= now) || is_draining_ || each.until <= now)
        released.push_back(std::exchange(each.found, nullptr));
    }
    std::erase_if(waiting_, [](const Waiting& each) { return each.found == nullptr; });
  }
  for (FoundRoute& found : released) found(route);
}

}  // namespace sluice::front::cluster
