// SPDX-License-Identifier: Apache-2.0
#include "engine/cluster/member_thread.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "engine/lane/lane.h"
#include "env/sleep.h"
#include "env/thread_name.h"
#include "journal/refusals.h"

namespace sluice::engine {
namespace {

using Role = journal::Member::Role;

constexpr std::chrono::seconds kJoinTimeMax{30};
constexpr Duration kLastSealWaitMax = absl::Seconds(5);
/// Nodes store their position with frames only, and the journal must not outrun it. So an idle
/// engine is asked for a frame after this many heartbeats: 10 s with the default lease.
constexpr int kHeartbeatsUntilFrame = 20;
/// If none comes, its disk hangs, and the heartbeats only keep a healthy node from taking over.
constexpr int kHeartbeatsWithoutFrameMax = 120;

}  // namespace

MemberThread::MemberThread(const journal::MemberOptions& options, const Dependencies& dependencies,
                           std::unique_ptr<Standby> standby)
    : deps_(dependencies),
      linger_(options.linger),
      member_(options, {deps_.journal, deps_.clock, deps_.random, *this}),
      standby_(std::move(standby)) {}

Status MemberThread::Start(const journal::LocalData& data) {
  env::MutexLock lock(mutex_);
  SLUICE_RETURN_IF_ERROR(member_.Start(data));
  thread_ = std::thread([this] { Run(); });
  if (!changed_.WaitFor(mutex_, absl::FromChrono(kJoinTimeMax),
                        [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
                          return member_.role() != Role::kJoining;
                        })) {
    return Unavailable("no record of the journal could be read within {} s", kJoinTimeMax.count());
  }
  has_joined_ = failure_.ok();
  if (has_joined_) Publish();
  return failure_;
}

void MemberThread::Stop() {
  if (!thread_.joinable()) return;
  is_stopping_ = true;
  deps_.journal.Wake();
  thread_.join();
}

// --- The thread ---

void MemberThread::Run() {
  env::NameThisThread("journal");
  while (!is_stopping_) {
    env::MutexLock lock(mutex_);
    if (failure_.ok()) {
      if (const Status status = Tick(); !status.ok()) OnFailed(status);
    }
    if (!failure_.ok()) {
      lock.Unlock();
      return ReportFailure();
    }
    if (member_.role() != Role::kJoining) Publish();
    const Duration wait = member_.NextDeadline() - Now();
    const bool waits_for_space = WaitsForSpace();
    lock.Unlock();
    changed_.NotifyAll();
    if (waits_for_space) {
      env::SleepFor(kReplicaSyncInterval);
    } else {
      deps_.journal.Poll(std::clamp(wait, absl::ZeroDuration(), kReplicaSyncInterval), *this);
    }
  }
}

// The store's writes would block this thread while a flush waits, so that counts too.
bool MemberThread::WaitsForSpace() const {
  return member_.role() == Role::kStandby && standby_ != nullptr &&
         (standby_->replica().waits_for_space() || deps_.space_reserve.is_awaited());
}

// The journal may have lost the last acknowledged frames, so they are written to this disk first.
void MemberThread::ReportFailure() {
  env::MutexLock lock(mutex_);
  if (!has_joined_) return;  // Start returns the error
  const Status failure = failure_;
  if (journal::refusal::IsMissingRecord(failure)) {
    if (standby_ != nullptr) IgnoreError(standby_->Sync(), "the process ends in any case");
    changed_.WaitFor(mutex_, kLastSealWaitMax, [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
      return !has_unsealed_frames_;
    });
  }
  lock.Unlock();
  deps_.listener.OnFailed(failure);
}

Status MemberThread::Tick() {
  if (std::exchange(is_watch_due_, false)) member_.Watch();
  if (!WaitsForSpace()) member_.Tick();  // it would take the owner's silence for a failure
  if (is_engine_stopping_ && !HasLease(Now() - kJournalWaitMax) && !has_left_) {
    return Unavailable("the journal is away, so this node stops without handing over");
  }
  // An owner that waits for space hands over only if a standby has room (server/membership.h).
  if (deps_.space_reserve.is_awaited()) heartbeats_since_frame_ = 0;
  if (heartbeats_since_frame_ >= kHeartbeatsWithoutFrameMax) {
    return Internal("the engine writes no frames any more: check the disk of this node");
  }
  return standby_ != nullptr ? standby_->Tick(deps_.clock) : absl::OkStatus();
}

void MemberThread::Publish() {
  const journal::ClusterConfig& config = member_.end().config;
  const bool is_owner = member_.role() == Role::kOwner;
  journal::RepairState repair = member_.repair_state();
  // An owner can read its raise from the journal before the append is confirmed. Listeners must not
  // hear of the new format until the engine uses it.
  const ClusterView view{
      .secret = config.secret,
      .format = is_owner ? format_.load() : config.format,
      .epoch = config.epoch,
      .owner = member_.role() == Role::kOutOfSync ? "" : config.owner,
      .is_owner = is_owner,
      .has_lease = is_owner && HasLease(Now()),
      .offset = member_.end().link.offset,
      .foreign_records = member_.foreign_records(),
      .cluster_id = member_.data().position.cluster_id,
      .replica_state = repair.own.replica_state,
      .has_caught_up = member_.has_caught_up(),
      .needs_recovery = repair.NeedsRecovery(),
      .waits_for_space = WaitsForSpace(),
      .has_room = standby_ != nullptr && standby_->replica().disk_level() == DiskLevel::kAmple};
  {
    const env::MutexLock lock(view_mutex_);
    repair_state_ = std::move(repair);
    view_.offset = view.offset;
    if (view_ == view) return;
    view_ = view;
  }
  deps_.listener.OnChanged(view);
}

void MemberThread::OnAppended(std::uint64_t tag, const StatusOr<journal::Offset>& offset) {
  const env::MutexLock lock(mutex_);
  member_.OnAppended(tag, offset);
}

void MemberThread::OnRecord(journal::Offset offset, std::string_view record) {
  const env::MutexLock lock(mutex_);
  member_.OnRecord(offset, record);
}

void MemberThread::OnReadFailed(const Status& status) {
  const env::MutexLock lock(mutex_);
  member_.OnReadFailed(status);
}

Status MemberThread::OnFrame(const journal::Position& position, std::string_view frame) {
  return standby_->AppendFrame(position, frame);
}

void MemberThread::OnAccepted(journal::Kind kind) {
  lease_end_us_ = ToMicros(member_.lease_end());
  format_ = member_.end().config.format;
  if (kind == journal::Kind::kFrame) {
    accepted_ = member_.end();
    has_unsealed_frames_ = true;
    heartbeats_since_frame_ = 0;
  } else if (kind == journal::Kind::kClaim) {
    deps_.journal.BeginTrimming();
  } else if (kind == journal::Kind::kLeave) {
    has_left_ = true;
  } else if (inbox_ != nullptr) {
    inbox_->Wake();  // replies may have waited for the lease
    if (++heartbeats_since_frame_ == kHeartbeatsUntilFrame) {
      inbox_->PutEvent(LaneCall{[](Lane& lane) { lane.RequestFrame(); }});
    }
  }
}

void MemberThread::OnFailed(const Status& status) {
  lease_end_us_ = INT64_MIN;
  failure_ = status;
  changed_.NotifyAll();
}

// --- Calls of the node ---

ClusterView MemberThread::view() const {
  const env::MutexLock lock(view_mutex_);
  return view_;
}

journal::RepairState MemberThread::repair_state() const {
  const env::MutexLock lock(view_mutex_);
  return repair_state_;
}

std::unique_ptr<Standby> MemberThread::TakeStandby() {
  const env::MutexLock lock(mutex_);
  return std::move(standby_);
}

void MemberThread::AllowClaims() {
  const env::MutexLock lock(mutex_);
  member_.AllowClaims();
  deps_.journal.Wake();
}

void MemberThread::SetSuccessor(std::string address) {
  const env::MutexLock lock(mutex_);
  successor_ = std::move(address);
}

Status MemberThread::RaiseFormat(std::uint32_t format) {
  env::MutexLock lock(mutex_);
  SLUICE_RETURN_IF_ERROR(member_.RaiseFormat(format));
  member_.Tick();
  if (changed_.WaitFor(mutex_, kJournalWaitMax,
                       [&] { return format_ >= format && view().format >= format; })) {
    return absl::OkStatus();
  }
  return Unavailable("the journal is away; the format may be raised when it is back");
}

bool MemberThread::CallLane(LaneCall call) {
  const env::MutexLock lock(mutex_);
  if (inbox_ != nullptr) inbox_->PutEvent(std::move(call));
  return inbox_ != nullptr;
}

// --- Calls of the engine ---

void MemberThread::OnStarted(Inbox& inbox) {
  const env::MutexLock lock(mutex_);
  inbox_ = &inbox;
}

void MemberThread::Send(std::string_view frame) {
  const env::MutexLock lock(mutex_);
  member_.AppendFrame(frame);
  member_.Tick();
}

std::optional<journal::Position> MemberThread::AwaitAccepted(Duration timeout) {
  const env::MutexLock lock(mutex_);
  changed_.WaitFor(mutex_, timeout, [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return accepted_.has_value();
  });
  return std::exchange(accepted_, std::nullopt);
}

void MemberThread::OnSealed() {
  const env::MutexLock lock(mutex_);
  has_unsealed_frames_ = accepted_.has_value();
  changed_.NotifyAll();
}

void MemberThread::OnStopping() {
  const env::MutexLock lock(mutex_);
  is_engine_stopping_ = true;
}

void MemberThread::Leave() {
  env::MutexLock lock(mutex_);
  inbox_ = nullptr;
  member_.Leave(successor_);
  member_.Tick();
  while (!has_left_) changed_.Wait(mutex_);
  is_watch_due_ = true;
  deps_.journal.Wake();
}

}  // namespace sluice::engine
