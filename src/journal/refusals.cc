// SPDX-License-Identifier: Apache-2.0
#include "journal/refusals.h"

#include "base/printable.h"

namespace sluice::journal::refusal {
namespace {

constexpr std::string_view kUseBackup =
    "start this node on a new backup of a running one (sluice backup)";
constexpr std::string_view kBeginAnew =
    "stop all nodes, start the one with the highest offset on a new journal with --cluster-adopt, "
    "and the others on its backup";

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

Status AdoptedDataMissing() {
  return FailedPrecondition("the cluster began with data that are not in the journal: {}",
                            kUseBackup);
}

Status HeadDeleted(Offset wanted, Offset first) {
  return FailedPrecondition(
      "the journal no longer reaches back to this node, which needs offset {}; it begins at {}: "
      "{}. "
      "If none runs: {}. A new cluster needs a journal that was never used",
      wanted, first, kUseBackup, kBeginAnew);
}

Status TailLost(Offset known) {
  return DataLoss(
      "the journal does not have the record that a node saw at offset {}: it is the wrong journal, "
      "or "
      "it has lost its tail. If --journal is right: {}",
      known, kBeginAnew);
}

Status OffsetMissing(Offset wanted) {
  return DataLoss(
      "the journal does not have offset {} any more: start this node again to learn which end of "
      "it "
      "is missing",
      wanted);
}

}  // namespace sluice::journal::refusal
