// SPDX-License-Identifier: Apache-2.0
#include "journal/inspection.h"

#include <absl/functional/function_ref.h>

#include <chrono>
#include <optional>
#include <string>

#include "sluice/status.h"

namespace sluice::journal {
namespace {

constexpr std::chrono::seconds kInspectionTimeout{10};
constexpr Duration kInspectionPollWait = absl::Milliseconds(20);

Status PollUntil(PolledJournal& journal, JournalListener& listener,
                 absl::FunctionRef<bool()> is_done) {
  const auto deadline = std::chrono::steady_clock::now() + kInspectionTimeout;
  while (!is_done()) {
    if (std::chrono::steady_clock::now() >= deadline)
      return Unavailable("the journal does not respond");
    journal.Poll(kInspectionPollWait, listener);
  }
  return {};
}

/// Returns an empty string if the journal does not have the offset.
StatusOr<std::string> ReadOne(PolledJournal& journal, Offset offset) {
  struct FirstRecord final : JournalListener {
    void OnAppended(std::uint64_t /*tag*/, const StatusOr<Offset>& /*offset*/) override {}
    void OnRecord(Offset /*offset*/, std::string_view record) override {
      if (!result) result = std::string(record);
    }
    void OnReadFailed(const Status& status) override {
      result = Unavailable("{}", Message(status));
    }
    std::optional<StatusOr<std::string>> result;
  } first;
  if (offset < journal.bounds().first || offset >= journal.bounds().end) return "";
  journal.ReadFrom(offset);
  const Status status = PollUntil(journal, first, [&] { return first.result.has_value(); });
  journal.StopReading();
  return first.result ? *first.result : status;
}

}  // namespace

StatusOr<bool> Contains(PolledJournal& journal, const LinkName& link) {
  SLUICE_ASSIGN_OR_RETURN(const std::string bytes, ReadOne(journal, link.offset));
  if (!IsOurs(bytes)) return false;
  SLUICE_ASSIGN_OR_RETURN(const Record record, DecodeRecord(bytes));
  return record.header.id == link.id;
}

StatusOr<bool> HasWholeHistory(PolledJournal& journal, std::uint64_t cluster_id) {
  SLUICE_ASSIGN_OR_RETURN(const std::string bytes, ReadOne(journal, 0));
  if (!IsOurs(bytes)) return false;
  SLUICE_ASSIGN_OR_RETURN(const Record record, DecodeRecord(bytes));
  if (record.header.id != cluster_id) return false;
  SLUICE_ASSIGN_OR_RETURN(const ClusterConfig config, DecodeClusterConfig(record.body));
  return !config.is_adopted;
}

Status HoldIfAhead(PolledJournal& journal, const MemberOptions& options, const LocalData& data,
                   const env::Clock& clock, env::Random& random) {
  struct IdleHost final : MemberHost {
    Status OnFrame(const Position& /*position*/, std::string_view /*frame*/) override { return {}; }
    void OnAccepted(Kind /*kind*/) override {}
    void OnFailed(const Status& /*status*/) override {}
  } host;
  Member member(options, {journal, clock, random, host});
  SLUICE_RETURN_IF_ERROR(member.Start(data));
  return PollUntil(journal, member, [&member] {
    if (member.role() == Member::Role::kJoining) return false;
    if (member.role() != Member::Role::kOutOfSync) return true;
    member.Tick();
    return !member.is_posting();
  });
}

}  // namespace sluice::journal
