// SPDX-License-Identifier: Apache-2.0
#include "sim/sim_node.h"

#include <utility>

#include "engine/records/cluster_records.h"

namespace sluice::sim {
namespace {

// The fastest clock is 1.35 times as fast as the slowest; the protocol stands 1.5.
constexpr std::int64_t kClockRatePercentMin = 85;
constexpr std::int64_t kClockRatePercentMax = 115;
constexpr Duration kNodeSyncDelayMax = absl::Milliseconds(500);

}  // namespace

SimNode::SimNode(World& world, const ServerOptions& options, journal::MemberOptions member,
                 SimJournal& journal)
    : SimServer(world.loop(), world.random(), options, world.receivers()),
      world_(world),
      member_options_(std::move(member)),
      clock_rate_percent_(world.random().Pick(kClockRatePercentMin, 100, kClockRatePercentMax)),
      connection_(journal, process(), *this) {}

Time SimNode::Now() const { return FromMicros(ToMicros(world_.now()) * clock_rate_percent_ / 100); }

Duration SimNode::RealTimeUntil(Time deadline) const {
  if (deadline == absl::InfiniteFuture()) return absl::InfiniteDuration();
  return absl::Microseconds(ToMicros(deadline - Now()) * 100 / clock_rate_percent_ + 1);
}

Status SimNode::Start() {
  SLUICE_ASSIGN_OR_RETURN(engine::Recovered recovered, RecoverData());
  replica_.emplace(std::move(recovered), model_store(), options().reserve_bytes);
  SLUICE_ASSIGN_OR_RETURN(const journal::LocalData data, engine::ReadLocalData(store()));
  connection_.Open();
  member_.emplace(member_options_, journal::Member::Dependencies{connection_, *this, *this, *this});
  SLUICE_RETURN_IF_ERROR(member_->Start(data));
  member_->AllowClaims();
  Tick();
  return absl::OkStatus();
}

void SimNode::Kill(bool is_power_cut) {
  connection_.Open();  // no result reaches the next process
  member_.reset();
  replica_.reset();
  unsynced_.clear();
  sent_payload_.clear();
  tick_at_ = absl::InfiniteFuture();
  is_sync_planned_ = is_leaving_ = false;
  SimServer::Kill(is_power_cut);
}

void SimNode::HandOver(std::string successor) {
  is_leaving_ = true;
  member_->Leave(std::move(successor));
  Tick();
}

// --- The member ---

void SimNode::Tick() {
  if (replica_ && replica_->waits_for_space()) return;  // SyncAsStandby continues
  member_->Tick();
  const Time at = world_.now() + RealTimeUntil(absl::UnixEpoch() + member_->NextDeadline());
  if (at >= tick_at_) return;
  tick_at_ = at;
  process().At(at, [this, at] {
    if (tick_at_ != at) return;  // replaced by an earlier one
    tick_at_ = absl::InfiniteFuture();
    Tick();
  });
}

void SimNode::OnAppended(std::uint64_t tag, const StatusOr<journal::Offset>& offset) {
  member_->OnAppended(tag, offset);
  Tick();
}

void SimNode::OnRecord(journal::Offset offset, std::string_view record) {
  member_->OnRecord(offset, record);
  Tick();
}

void SimNode::OnAccepted(journal::Kind kind) {
  if (is_exiting()) return;
  if (kind == journal::Kind::kClaim) return TakeOver();
  if (kind == journal::Kind::kLeave) return Exit();
  if (kind == journal::Kind::kFrame) LogSentFrame();
  Round();
}

void SimNode::OnFailed(const Status& status) {
  world_.Trace("{} ends: {}", address(), Message(status));
  if (absl::IsAborted(status)) {
    ++world_.report().counts["owners deposed"];
  } else if (!is_exiting()) {
    world_.Fail(fmt::format("{} refuses the journal: {}", address(), Message(status)));
  }
  Exit();
}

// --- As a standby ---

Status SimNode::OnFrame(const journal::Position& position, std::string_view frame) {
  SyncLater();
  Status kept = replica_->AppendFrame(position, frame);
  if (!kept.ok() && !absl::IsDataLoss(kept)) Exit();  // a fault of the disk
  connection_.set_is_polled(!replica_->waits_for_space());
  return kept;
}

void SimNode::SyncLater() {
  if (std::exchange(is_sync_planned_, true)) return;
  process().At(world_.now() + world_.random().UpTo(kNodeSyncDelayMax), [this] {
    is_sync_planned_ = false;
    if (!(replica_ ? SyncAsStandby() : SyncAsOwner()).ok()) Exit();
  });
}

Status SimNode::SyncAsStandby() {
  const bool has_waited = replica_->waits_for_space();
  SLUICE_RETURN_IF_ERROR(replica_->Sync());
  if (has_waited) {
    ++world_.report().counts["syncs of a standby that waits for space"];
    connection_.set_is_polled(!replica_->waits_for_space());
    SyncLater();
    Tick();
  }
  return world_.random().OneIn(4) ? FlushAndCompact() : absl::OkStatus();
}

void SimNode::SyncReplica() {
  if (replica_ && !is_exiting() && !SyncAsStandby().ok()) Exit();
}

void SimNode::TakeOver() {
  const Status synced = replica_->SyncAll();
  SLUICE_CHECK(!absl::IsResourceExhausted(synced), kNoSpace);
  if (!synced.ok()) return Exit();
  connection_.set_is_polled(true);
  const Status started = StartLane(replica_->recovered().checkpoint);
  replica_.reset();
  if (!started.ok()) {
    return world_.Fail(fmt::format("{} cannot take over: {}", address(), Message(started)));
  }
  // It hears of decisions before they are durable, and those of a former owner never will be.
  lane().set_end_observer([this](const core::TaskEnded& ended) {
    if (&world_.server() == this) world_.receivers().on_end(ended);
  });
  on_elected_();
  Round();
}

// --- As the owner ---

bool SimNode::HasLease(Duration /*passed*/) const {
  if (is_leaving_) return false;
  return options().sabotage == Sabotage::kIgnoreLease || world_.now() < pretends_lease_until_ ||
         Now() - absl::UnixEpoch() < member_->lease_end();
}

void SimNode::AppendFrame(const engine::Frame& frame) {
  if (is_leaving_) return;
  sent_ = {frame};
  sent_payload_ = engine::EncodeFrame(frame, &sent_.places);
  member_->AppendFrame(sent_payload_);
  Tick();
}

void SimNode::LogSentFrame() {
  if (sent_.frame.journal_position.empty()) {
    sent_.frame.journal_position = journal::EncodePosition(member_->end());
    logged_payload_ =
        engine::WithJournalPosition(sent_.frame.journal_position, sent_payload_, &sent_.places);
  }
  const StatusOr<log::Position> position = local_log().Append(logged_payload_);
  if (absl::IsResourceExhausted(position.status())) {
    return AwaitSpace([this] {
      LogSentFrame();
      Round();
    });
  }
  if (!position.ok()) return Exit();
  sent_payload_.clear();
  sent_.position = *position;
  lane().OnCommitted(sent_.frame.number);
  unsynced_.push_back(std::move(sent_));
  SyncLater();
}

Status SimNode::SyncAsOwner() {
  SLUICE_RETURN_IF_ERROR(local_log().Seal());
  for (LoggedFrame& logged : std::exchange(unsynced_, {})) ApplyLater(std::move(logged));
  return absl::OkStatus();
}

}  // namespace sluice::sim
