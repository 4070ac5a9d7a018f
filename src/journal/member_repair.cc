// SPDX-License-Identifier: Apache-2.0
// The part of a member that deals with nodes which cannot follow the chain (README.md, "Repair").

#include <algorithm>
#include <utility>

#include "journal/member.h"
#include "journal/refusals.h"
#include "sluice/status.h"

namespace sluice::journal {

// --- While this node is out of sync ---

Status Member::MarkOutOfSync(ReplicaState replica_state, Status cause, const Recoveries& known,
                             Offset from) {
  const Bounds bounds = deps_.journal.bounds();
  if (role_ == Role::kJoining && bounds.first == bounds.end) return refusal::NoCluster(cause);
  from = std::max({from, bounds.first, bounds.end - TailScan::kRecords});
  tail_scan_.emplace(cluster_id(), from, known);
  out_of_sync_state_ = replica_state;
  activity_ = Message(cause);
  out_of_sync_cause_ = std::move(cause);
  if (role_ != Role::kJoining) role_ = Role::kOutOfSync;
  outgoing_.reset();
  unconfirmed_.reset();
  board_.Expedite();
  ReadFrom(from);
  return {};
}

Status Member::ScanRecord(Offset offset, const Record& record) {
  SLUICE_ASSIGN_OR_RETURN(const bool is_regular, tail_scan_->Identify(offset, record.header));
  if (!is_regular) return {};
  const Header& header = record.header;
  if (IsStatusRecord(record)) return ReadStatusRecord(offset, record);
  if (header.kind == Kind::kFrame && header.part == 0) {
    last_frame_ = {{header.id, offset}, deps_.host.TimeOf(record.body)};
  } else if (header.kind == Kind::kClaim || header.kind == Kind::kHeartbeat) {
    SLUICE_ASSIGN_OR_RETURN(const ClusterConfig config, DecodeClusterConfig(record.body));
    return CheckConfig(config);
  } else if (header.kind == Kind::kRecovery) {
    SLUICE_ASSIGN_OR_RETURN(const Recovery recovery, DecodeRecovery(record.body));
    board_.Expedite();
    if (tail_scan_->Learn(offset, recovery) && recovery.base_id != 0 &&
        recovery.base_id == data_.position.link.id) {
      chain_ = Chain({header.cluster_id,
                      {header.id, offset},
                      data_.position.config,
                      tail_scan_->recoveries()});
      tail_scan_.reset();
      activity_.clear();
      WaitForOwner();
    }
  }
  return {};
}

// A node writes nothing until it knows that the journal belongs to its cluster.
Status Member::FinishTailScanIfDue() {
  if (!tail_scan_ || role_ != Role::kJoining || !has_caught_up()) return {};
  if (!tail_scan_->is_identified()) return refusal::NoCluster(out_of_sync_cause_);
  role_ = Role::kOutOfSync;
  return {};
}

// --- Status records ---

Status Member::ReadStatusRecord(Offset offset, const Record& record) {
  SLUICE_ASSIGN_OR_RETURN(StatusRecord status_record, DecodeStatusRecord(record.body));
  if (tail_scan_) {
    if (FollowsJournal(status_record.replica_state) && status_record.cluster != options_.cluster) {
      return refusal::OtherName(status_record.cluster, options_.cluster);
    }
    tail_scan_->Learn(status_record.recoveries);
    if (status_record.journal.time > last_frame_.time) last_frame_ = status_record.journal;
  }
  if (offset >= deps_.journal.bounds().end && status_record.address != options_.address) {
    board_.Add(std::move(status_record), Now());
  }
  return {};
}

ReplicaState Member::replica_state() const {
  if (!tail_scan_) return role_ == Role::kOwner ? ReplicaState::kOwner : ReplicaState::kStandby;
  const bool is_overruled = tail_scan_->recoveries().count > data_.position.recoveries.count;
  return is_overruled ? ReplicaState::kNeedsCopy : out_of_sync_state_;
}

StatusRecord Member::OwnStatusRecord() const {
  return {.replica_state = replica_state(),
          .address = options_.address,
          .cluster = options_.cluster,
          .data = {data_.position.link, data_.time, data_.position.recoveries.count},
          .journal = last_frame_,
          .recoveries = tail_scan_ ? tail_scan_->recoveries() : end().recoveries,
          .grant = grant_,
          .activity = activity_};
}

RepairState Member::repair_state() const {
  return {cluster_id(), !tail_scan_ && chain_.is_held() && has_caught_up(), OwnStatusRecord(),
          board_.StatusRecords(Now())};
}

Duration Member::NextPost() const {
  if (role_ == Role::kJoining || role_ == Role::kEnded) return absl::InfiniteDuration();
  if (board_.outgoing()) return board_.outgoing()->NextDeadline();
  const bool has_reason = tail_scan_ || chain_.is_held() || board_.is_requested(Now());
  return has_reason && has_caught_up() ? board_.next_post_at() : absl::InfiniteDuration();
}

void Member::PostIfDue() {
  if (NextPost() > Now()) return;
  if (!board_.outgoing()) {
    // Each link ends a hold, so it is renewed before a standby can claim after the last one.
    const Duration interval = replica_state() == ReplicaState::kAhead
                                  ? std::min(options_.lease / 2, StatusBoard::kInterval)
                                  : StatusBoard::kInterval;
    board_.Post({.cluster_id = cluster_id(), .id = NewId()}, OwnStatusRecord(), Now(), interval);
  }
  board_.Send(deps_.journal, Now());
}

void Member::Announce(std::string activity, std::string grant) {
  if (!tail_scan_) return;
  if (grant != grant_) board_.Expedite();
  activity_ = std::move(activity);
  grant_ = std::move(grant);
}

StatusOr<std::uint64_t> Member::Recover(std::string_view from) {
  if (role_ == Role::kEnded || !has_caught_up()) {
    return Unavailable("this node has not read to the end of the journal");
  }
  SLUICE_ASSIGN_OR_RETURN(Recovery recovery, repair_state().Choose(from));
  recovery.read_to = next_to_read_.value_or(end().link.offset + 1);
  board_.Post({.cluster_id = cluster_id(), .id = NewId()}, recovery, Now());
  return recovery.count;
}

}  // namespace sluice::journal
