// SPDX-License-Identifier: Apache-2.0
#include "journal/refusals.h"

#include "base/printable.h"

namespace sluice::journal::refusal {
namespace {

constexpr char kMissingRecordMark[] = "sluice/journal/missing-record";

Status AsMissingRecord(Status status) {
  status.SetPayload(kMissingRecordMark, {});
  return status;
}

}  // namespace

Status ForeignRecords() {
  return FailedPrecondition(
      "the journal has records of another program: give the cluster a new journal of its own");
}

Status OldRecords() {
  return FailedPrecondition(
      "the journal begins with old records of a cluster, not with its first one: stop all nodes "
      "that "
      "write to it, and use a new journal");
}

Status OtherName(std::string_view found, std::string_view wanted) {
  return FailedPrecondition(
      "the cluster is named \"{}\", and this node is set up for \"{}\": two clusters cannot share "
      "a journal or data; correct --journal or --cluster-name",
      Printable(found), wanted);
}

Status OtherCluster(Offset offset) {
  return FailedPrecondition(
      "the journal belongs to another cluster than the data of this node, as offset {} shows: "
      "correct --journal or --data-dir; to join that cluster, use an empty data directory or its "
      "backup",
      offset);
}

Status NewerFormat(std::uint32_t found, std::uint32_t format_max) {
  return FailedPrecondition(
      "the cluster writes format {}, and this node reads formats up to {}: upgrade it, or remove "
      "--cluster-format",
      found, format_max);
}

Status DataOfNoCluster() {
  return FailedPrecondition(
      "the data of this node are not from the cluster of this journal: to join a cluster, use an "
      "empty data directory or a backup of one of its nodes; to begin one with these data, use a "
      "new journal and --cluster-adopt");
}

Status NoCluster(const Status& cause) {
  // Not WithMessage: the mark of a missing record would make the node try again.
  return {cause.code(),
          fmt::format(
              "{}. The journal has no records of this node's cluster, so check --journal. If the "
              "journal was deleted or has expired, start the node with the highest offset on a "
              "new journal with --cluster-adopt, and the others with empty data directories",
              Message(cause))};
}

Status AdoptedDataMissing() {
  return FailedPrecondition("the cluster began with data that are not in the journal");
}

Status HeadDeleted(Offset wanted, Offset first) {
  return FailedPrecondition(
      "the journal no longer reaches back to this node, which needs offset {}; it begins at {}",
      wanted, first);
}

Status HistoryReplaced() {
  return FailedPrecondition("the cluster was recovered from the data of another node");
}

Status TailLost(Offset known) {
  return AsMissingRecord(DataLoss(
      "the journal has lost its tail: it does not have the record that this node saw at offset {}",
      known));
}

Status OffsetMissing(Offset wanted) {
  return AsMissingRecord(DataLoss("the journal does not have offset {} any more", wanted));
}

bool IsMissingRecord(const Status& status) {
  return status.GetPayload(kMissingRecordMark).has_value();
}

}  // namespace sluice::journal::refusal
