// SPDX-License-Identifier: Apache-2.0
#include "admin/cluster/cluster_recovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/value_text.h"

namespace sluice::admin {
namespace {

struct CandidateHistory {
  std::string name;
  journal::FrameMark last;
};

std::string TimeOfMark(const journal::FrameMark& mark) {
  return mark.is_known() ? TimeText(mark.time) : "an unknown time";
}

/// What is lost by continuing from `chosen`, one sentence for each other history.
std::vector<std::string> LossesOf(const journal::FrameMark& chosen,
                                  const journal::FrameMark& of_journal,
                                  const std::vector<CandidateHistory>& ahead, bool is_journal) {
  std::vector<std::string> losses;
  if (!is_journal && of_journal.time > chosen.time) {
    losses.push_back(fmt::format("the changes in the journal from {} to {}", TimeOfMark(chosen),
                                 TimeOfMark(of_journal)));
  }
  for (const auto& [name, last] : ahead) {
    if (last.time > chosen.time) {
      losses.push_back(fmt::format("the changes on {} from {} to {}", name, TimeOfMark(chosen),
                                   TimeOfMark(last)));
    } else if (is_journal) {
      losses.push_back(fmt::format("the last changes on {}, up to {}", name, TimeOfMark(last)));
    }
  }
  return losses;
}

}  // namespace

std::string_view NameOf(journal::ReplicaState replica_state) {
  switch (replica_state) {
    case journal::ReplicaState::kStandby:
      return "STANDBY";
    case journal::ReplicaState::kOwner:
      return "OWNER";
    case journal::ReplicaState::kAhead:
      return "AHEAD";
    case journal::ReplicaState::kNeedsCopy:
      break;
  }
  return "NEEDS_COPY";
}

responses::ClusterRecovery DescribeRecovery(const journal::RepairState& state) {
  const std::vector<journal::StatusRecord> nodes = state.Nodes();
  std::vector<CandidateHistory> ahead;
  for (const journal::StatusRecord& node : nodes) {
    const bool is_newer =
        !journal::FollowsJournal(node.replica_state) && node.data.time > state.own.journal.time;
    if (node.replica_state == journal::ReplicaState::kAhead || is_newer)
      ahead.push_back({node.address, node.data});
  }
  responses::ClusterRecovery result;
  result.needed = state.NeedsRecovery() || !state.HasFollower();
  result.recoveries = state.own.recoveries.count;
  const auto add = [&](std::string_view name, const journal::FrameMark& last,
                       bool is_journal) -> auto& {
    responses::RecoverySource& source = result.sources.emplace_back();
    source.name = name;
    if (last.is_known()) {
      source.offset = last.link.offset;
      source.time = TimeText(last.time);
    }
    if (is_journal || last.is_known()) {
      source.loses =
          LossesOf(is_journal ? state.own.journal : last, state.own.journal, ahead, is_journal);
    }
    return source;
  };
  responses::RecoverySource& of_journal =
      add(journal::kFromJournal, state.own.journal, /*is_journal=*/true);
  const auto has_data = [](const journal::StatusRecord& node) { return node.data.is_known(); };
  if (of_journal.loses && !state.HasFollower() && std::ranges::none_of(nodes, has_data)) {
    of_journal.loses->emplace_back(
        "everything, unless a backup or the journal has the beginning of the history; no reachable "
        "node has data");
  }
  for (const journal::StatusRecord& node : nodes) {
    add(node.address, node.data, journal::FollowsJournal(node.replica_state)).state =
        NameOf(node.replica_state);
  }
  return result;
}

}  // namespace sluice::admin
