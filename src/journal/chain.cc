// SPDX-License-Identifier: Apache-2.0
#include "journal/chain.h"

#include "journal/refusals.h"
#include "journal/status_record.h"

namespace sluice::journal {

StatusOr<Chain::Verdict> Chain::Read(Offset offset, const Record& record) {
  SLUICE_CHECK(offset > end_.link.offset, "a journal is read in order");
  std::string().swap(joined_);
  const Header& header = record.header;
  if (header.kind == Kind::kRecovery) {
    return header.cluster_id == end_.cluster_id ? ReadRecovery(offset, record.body)
                                                : Verdict::kVoid;
  }
  if (header.predecessor != end_.link) {
    SLUICE_ASSIGN_OR_RETURN(const Verdict verdict, ReadUnlinked(offset, record));
    is_held_ |= verdict == Verdict::kHold;
    return verdict;
  }
  if (header.kind == Kind::kProbe) return Verdict::kVoid;
  const Verdict verdict = Gather(record);
  if (verdict == Verdict::kAccepted) SLUICE_RETURN_IF_ERROR(Accept(offset, header, body_));
  return verdict;
}

StatusOr<Chain::Verdict> Chain::ReadUnlinked(Offset offset, const Record& record) const {
  const Header& header = record.header;
  if (IsStatusRecord(record) && header.cluster_id == end_.cluster_id) {
    SLUICE_ASSIGN_OR_RETURN(const StatusRecord status_record, DecodeStatusRecord(record.body));
    const bool is_overruled = status_record.data.recoveries < end_.recoveries.count;
    return status_record.replica_state == ReplicaState::kAhead && !is_overruled ? Verdict::kHold
                                                                                : Verdict::kVoid;
  }
  // A late record names an earlier end. One that names anything else comes from a node that has
  // accepted what this one has not, which a journal that keeps its promise does not allow.
  if (header.predecessor.offset < end_.link.offset) return Verdict::kVoid;
  if (end_.is_beginning()) return refusal::OldRecords();
  if (header.cluster_id == end_.cluster_id) return Verdict::kHold;
  // From a node that was on a deleted journal of this name. It ends when it learns the offset.
  if (header.predecessor.offset >= offset) return Verdict::kVoid;
  return refusal::OtherCluster(offset);
}

StatusOr<Chain::Verdict> Chain::ReadRecovery(Offset offset, std::string_view body) {
  SLUICE_ASSIGN_OR_RETURN(const Recovery recovery, DecodeRecovery(body));
  const bool is_read_again = offset == end_.recoveries.last;
  if (end_.recoveries.last >= recovery.read_to && !is_read_again) return Verdict::kVoid;
  end_.recoveries = recovery.AppliedTo(end_.recoveries, offset);
  is_held_ = false;
  return recovery.base_id != 0 ? Verdict::kReplaced : Verdict::kVoid;
}

Chain::Verdict Chain::Gather(const Record& record) {
  if (record.header.parts == 1) {
    body_ = record.body;
    return Verdict::kAccepted;
  }
  auto& parts = parts_[record.header.id];
  if (!parts.try_emplace(record.header.part, record.body).second) return Verdict::kVoid;
  if (parts.size() < record.header.parts) return Verdict::kPart;
  joined_.reserve(parts.size() * parts.begin()->second.size());
  for (const auto& [number, part] : parts) joined_ += part;
  body_ = joined_;
  return Verdict::kAccepted;
}

Status Chain::Accept(Offset offset, const Header& header, std::string_view body) {
  SLUICE_CHECK(header.predecessor == end_.link, "a link follows the end");
  if (header.kind != Kind::kFrame) {
    SLUICE_ASSIGN_OR_RETURN(end_.config, DecodeClusterConfig(body));
  }
  end_.cluster_id = header.cluster_id;
  end_.link = {header.id, offset};
  parts_.clear();
  is_held_ = false;
  return absl::OkStatus();
}

}  // namespace sluice::journal
