// SPDX-License-Identifier: Apache-2.0
#include "journal/notice_board.h"

#include <algorithm>
#include <utility>

namespace sluice::journal {

void NoticeBoard::Add(Notice notice, Duration now) {
  std::erase_if(entries_, [now](const auto& each) { return each.second.expiry <= now; });
  const auto [place, is_new] = entries_.try_emplace(notice.address);
  if (!FollowsJournal(notice.standing)) {
    requested_until_ = now + kLifetime;
    if (is_new) Expedite();
  }
  place->second = {std::move(notice), now + kLifetime};
}

std::vector<Notice> NoticeBoard::Notices(Duration now) const {
  std::vector<Notice> notices;
  for (const auto& [address, entry] : entries_) {
    if (now < entry.expiry) notices.push_back(entry.notice);
  }
  return notices;
}

bool NoticeBoard::TakeGrant(const std::string& grant, Duration now) {
  return !grant.empty() && std::ranges::count(Notices(now), grant, &Notice::grant) > 0 &&
         used_grants_.insert(grant).second;
}

void NoticeBoard::Post(Header header, const Notice& notice, Duration now, Duration interval) {
  header.kind = Kind::kProbe;
  next_notice_ = now + interval;
  Begin(header, EncodeNotice(notice), now);
}

void NoticeBoard::Post(Header header, const Recovery& recovery, Duration now) {
  header.kind = Kind::kRecovery;
  Begin(header, EncodeRecovery(recovery), now);
}

void NoticeBoard::Begin(const Header& header, std::string body, Duration now) {
  body_ = std::move(body);
  outgoing_.emplace(header, body_, kRecordBytesMax, next_tag_++, now);
}

void NoticeBoard::Send(Journal& journal, Duration now) {
  if (outgoing_) outgoing_->Send(journal, now);
}

Status NoticeBoard::OnAppended(std::uint64_t tag, const Status& status, Duration now) {
  if (!outgoing_ || !outgoing_->HasTag(tag)) return {};
  if (absl::IsUnavailable(status)) {
    outgoing_->OnFailed(tag, now);
    return {};
  }
  outgoing_.reset();
  return status;
}

}  // namespace sluice::journal
