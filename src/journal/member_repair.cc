// SPDX-License-Identifier: Apache-2.0
// The part of a member that deals with nodes which cannot follow the chain (README.md, "Repair").

#include <algorithm>
#include <utility>

#include "base/status.h"
#include "journal/member.h"
#include "journal/refusals.h"

namespace sluice::journal {

// --- While this node is stranded ---

Status Member::Strand(Standing standing, Status cause, const Recoveries& known, Offset from) {
  const Bounds bounds = deps_.journal.bounds();
  if (role_ == Role::kJoining && bounds.first == bounds.end) return refusal::NoCluster(cause);
  from = std::max({from, bounds.first, bounds.end - Survey::kRecords});
  survey_.emplace(cluster_id(), from, known);
  stranded_as_ = standing;
  activity_ = Message(cause);
  stranding_cause_ = std::move(cause);
  if (role_ != Role::kJoining) role_ = Role::kStranded;
  outgoing_.reset();
  unconfirmed_.reset();
  board_.Expedite();
  ReadFrom(from);
  return {};
}

Status Member::SurveyRecord(Offset offset, const Record& record) {
  SLUICE_ASSIGN_OR_RETURN(const bool is_regular, survey_->Identify(offset, record.header));
  if (!is_regular) return {};
  const Header& header = record.header;
  if (IsNotice(record)) return ReadNotice(offset, record);
  if (header.kind == Kind::kFrame && header.part == 0) {
    last_frame_ = {{header.id, offset}, deps_.host.TimeOf(record.body)};
  } else if (header.kind == Kind::kClaim || header.kind == Kind::kHeartbeat) {
    SLUICE_ASSIGN_OR_RETURN(const Terms terms, DecodeTerms(record.body));
    return CheckTerms(terms);
  } else if (header.kind == Kind::kRecovery) {
    SLUICE_ASSIGN_OR_RETURN(const Recovery recovery, DecodeRecovery(record.body));
    board_.Expedite();
    if (survey_->Learn(offset, recovery) && recovery.base_id != 0 &&
        recovery.base_id == data_.position.link.id) {
      chain_ = Chain(
          {header.cluster_id, {header.id, offset}, data_.position.terms, survey_->recoveries()});
      survey_.reset();
      activity_.clear();
      WaitForOwner();
    }
  }
  return {};
}

// A node writes nothing until it knows that the journal belongs to its cluster.
Status Member::FinishSurveyIfDue() {
  if (!survey_ || role_ != Role::kJoining || !has_caught_up()) return {};
  if (!survey_->is_identified()) return refusal::NoCluster(stranding_cause_);
  role_ = Role::kStranded;
  return {};
}

// --- Notices ---

Status Member::ReadNotice(Offset offset, const Record& record) {
  SLUICE_ASSIGN_OR_RETURN(Notice notice, DecodeNotice(record.body));
  if (survey_) {
    if (FollowsJournal(notice.standing) && notice.cluster != options_.cluster) {
      return refusal::OtherName(notice.cluster, options_.cluster);
    }
    survey_->Learn(notice.recoveries);
    if (notice.journal.time > last_frame_.time) last_frame_ = notice.journal;
  }
  if (offset >= deps_.journal.bounds().end && notice.address != options_.address) {
    board_.Add(std::move(notice), Now());
  }
  return {};
}

Standing Member::standing() const {
  if (!survey_) return role_ == Role::kOwner ? Standing::kOwner : Standing::kStandby;
  const bool is_overruled = survey_->recoveries().count > data_.position.recoveries.count;
  return is_overruled ? Standing::kNeedsCopy : stranded_as_;
}

Notice Member::OwnNotice() const {
  return {.standing = standing(),
          .address = options_.address,
          .cluster = options_.cluster,
          .data = {data_.position.link, data_.time, data_.position.recoveries.count},
          .journal = last_frame_,
          .recoveries = survey_ ? survey_->recoveries() : end().recoveries,
          .grant = grant_,
          .activity = activity_};
}

RepairState Member::repair_state() const {
  return {cluster_id(), !survey_ && chain_.is_held() && has_caught_up(), OwnNotice(),
          board_.Notices(Now())};
}

Duration Member::NextPost() const {
  if (role_ == Role::kJoining || role_ == Role::kEnded) return absl::InfiniteDuration();
  if (board_.outgoing()) return board_.outgoing()->NextDeadline();
  const bool has_reason = survey_ || chain_.is_held() || board_.is_requested(Now());
  return has_reason && has_caught_up() ? board_.next_notice() : absl::InfiniteDuration();
}

void Member::PostIfDue() {
  if (NextPost() > Now()) return;
  if (!board_.outgoing()) {
    // Each link ends a hold, so it is renewed before a standby can claim after the last one.
    const Duration interval = standing() == Standing::kAhead
                                  ? std::min(options_.lease / 2, NoticeBoard::kInterval)
                                  : NoticeBoard::kInterval;
    board_.Post({.cluster_id = cluster_id(), .id = NewId()}, OwnNotice(), Now(), interval);
  }
  board_.Send(deps_.journal, Now());
}

void Member::Announce(std::string activity, std::string grant) {
  if (!survey_) return;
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
