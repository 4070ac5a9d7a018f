// SPDX-License-Identifier: Apache-2.0
#include "journal/status_board.h"

#include <algorithm>
#include <utility>

namespace sluice::journal {

void StatusBoard::Add(StatusRecord status_record, Duration now) {
  std::erase_if(entries_, [now](const auto& each) { return each.second.expiry <= now; });
  const auto [place, is_new] = entries_.try_emplace(status_record.address);
  if (!FollowsJournal(status_record.replica_state)) {
    requested_until_ = now + kLifetime;
    if (is_new) Expedite();
  }
  place->second = {std::move(status_record), now + kLifetime};
}

std::vector<StatusRecord> StatusBoard::StatusRecords(Duration now) const {
  std::vector<StatusRecord> status_records;
  for (const auto& [address, entry] : entries_) {
    if (now < entry.expiry) status_records.push_back(entry.status_record);
  }
  return status_records;
}

bool StatusBoard::TakeGrant(const std::string& grant, Duration now) {
  return !grant.empty() &&
         std::ranges::count(StatusRecords(now), grant, &StatusRecord::grant) > 0 &&
         used_grants_.insert(grant).second;
}

void StatusBoard::Post(Header header, const StatusRecord& status_record, Duration now,
                       Duration interval) {
  header.kind = Kind::kProbe;
  next_post_at_ = now + interval;
  Begin(header, EncodeStatusRecord(status_record), now);
}

void StatusBoard::Post(Header header, const Recovery& recovery, Duration now) {
  header.kind = Kind::kRecovery;
  Begin(header, EncodeRecovery(recovery), now);
}

void StatusBoard::Begin(const Header& header, std::string body, Duration now) {
  body_ = std::move(body);
  outgoing_.emplace(header, body_, kRecordBytesMax, next_tag_++, now);
}

void StatusBoard::Send(Journal& journal, Duration now) {
  if (outgoing_) outgoing_->Send(journal, now);
}

Status StatusBoard::OnAppended(std::uint64_t tag, const Status& status, Duration now) {
  if (!outgoing_ || !outgoing_->HasTag(tag)) return {};
  if (absl::IsUnavailable(status)) {
    outgoing_->OnFailed(tag, now);
    return {};
  }
  outgoing_.reset();
  return status;
}

}  // namespace sluice::journal
