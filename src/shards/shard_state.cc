// SPDX-License-Identifier: Apache-2.0
#include "shards/shard_state.h"

#include <algorithm>
#include <cstddef>

namespace sluice::shards {
namespace {

/// A shard may leave the list only when it is known to serve nothing.
Status CheckRemovals(const ShardState& state, const ShardList& next) {
  for (const Shard& shard : state.list.shards) {
    if (next.Find(shard.name) != nullptr) continue;
    const bool is_empty = shard.resources.empty() && &shard != &state.list.shards.back();
    if (is_empty && state.is_confirmed) continue;
    return FailedPrecondition(
        "version {} of the shard list removes shard {}, which may still serve resources. First "
        "load a version that gives it \"resources: []\", and wait until all shards confirm that",
        next.version, shard.name);
  }
  return {};
}

Status CompareLists(const ShardState& own, const NodeReport& report) {
  const ShardList& theirs = report.state->list;
  if (theirs == own.list) return {};
  if (theirs.version == own.list.version) {
    return Unavailable(
        "shard {} has a different list with the same version, {}; give all nodes one list with a "
        "higher version",
        report.shard, theirs.version);
  }
  if (!report.refusal.empty()) return Unavailable("shard {}: {}", report.shard, report.refusal);
  return Unavailable("shard {} has version {} of the list, not {}; load version {} on shard {}",
                     report.shard, theirs.version, own.list.version,
                     std::max(theirs.version, own.list.version),
                     theirs.version < own.list.version ? report.shard : own.shard);
}

}  // namespace

bool ShardState::Serves(std::string_view resource) const {
  const auto is_home = [&](const ShardList& each) { return each.HomeOf(resource).name == shard; };
  return has_resources() && is_home(list) && std::ranges::all_of(earlier, is_home);
}

Status CheckName(const ShardState& state, std::string_view shard) {
  if (state.shard == shard) return {};
  return InvalidArgument(
      "the data belongs to shard {}, not {}; correct --shard, or the data directory or journal",
      state.shard, shard);
}

StatusOr<ShardState> WithList(const ShardState& state, const ShardList& next) {
  if (next == state.list) return state;
  if (next.version == state.list.version) {
    return FailedPrecondition(
        "the shard list has changed, but is still version {}; raise shards.version", next.version);
  }
  if (next.version < state.list.version) {
    return FailedPrecondition(
        "the configuration has version {} of the shard list, but shard {} has adopted version {}; "
        "use the current list. To undo a change, give the former list a higher version",
        next.version, state.shard, state.list.version);
  }
  SLUICE_RETURN_IF_ERROR(CheckRemovals(state, next));
  ShardState adopted = state;
  // Version 0 stands for a cluster before its first list. Only as the last shard can it be sure
  // that no other one has its names.
  const bool is_undisputed = state.list.version > 0 || next.shards.back().name == state.shard;
  if (state.has_resources() && is_undisputed) adopted.earlier.push_back(state.list);
  adopted.list = next;
  adopted.is_confirmed = false;
  return adopted;
}

Status CheckKept(const ShardList& list, std::string_view shard,
                 std::span<const std::string> resources) {
  const auto is_given_away = [&](const std::string& name) {
    return list.HomeOf(name).name != shard;
  };
  const auto first = std::ranges::find_if(resources, is_given_away);
  if (first == resources.end()) return {};
  const auto more = std::ranges::count_if(resources, is_given_away) - 1;
  return FailedPrecondition(
      "version {} of the shard list gives {} to shard {}, but shard {} has it{}. Data does not "
      "move between shards: drain and delete it first, or change the list",
      list.version, *first, list.HomeOf(*first).name, shard,
      more == 0 ? "" : fmt::format(", and {} more that the list gives away", more));
}

Status CheckAgreement(const ShardState& own, std::string_view shard,
                      std::span<const NodeReport> reports) {
  const NodeReport* serving = nullptr;
  const NodeReport* failed = nullptr;
  bool has_standby = false;
  for (const NodeReport& report : reports) {
    if (report.shard != shard) continue;
    if (!report.status.ok()) {
      failed = &report;
    } else if (report.state == nullptr) {
      has_standby = true;
    } else if (serving != nullptr && serving->state->instance != report.state->instance) {
      return Unavailable(
          "{} and {} both run as shard {}, but with separate data; make them one cluster with a "
          "journal, or stop one",
          serving->address, report.address, shard);
    } else {
      serving = &report;
    }
  }
  if (serving == nullptr) {
    if (has_standby || failed == nullptr) return Unavailable("shard {} has no owner", shard);
    return Unavailable("shard {} is unreachable at {}: {}", shard, failed->address,
                       Message(failed->status));
  }
  if (shard == own.shard && serving->state->instance != own.instance) {
    return Unavailable("another server runs as shard {}, at {}; give this one a name of its own",
                       shard, serving->address);
  }
  return CompareLists(own, *serving);
}

Status CheckCurrent(const ShardState& own, std::span<const NodeReport> reports) {
  for (const NodeReport& report : reports) {
    if (report.state == nullptr || report.state->confirmed_version() <= own.list.version) continue;
    return Unavailable("shard {} has version {} of the list, but version {} is confirmed; {}",
                       own.shard, own.list.version, report.state->confirmed_version(),
                       report.state->list.Find(own.shard) == nullptr
                           ? "it is no longer listed, so stop it"
                           : "load the current list on it");
  }
  return {};
}

ShardState WithReports(const ShardState& own, std::span<const NodeReport> reports) {
  ShardState next = own;
  const bool is_outdated = !CheckCurrent(own, reports).ok();
  const auto agrees = [&](const Shard& shard) {
    return CheckAgreement(own, shard.name, reports).ok();
  };
  if (is_outdated || (!own.is_confirmed && std::ranges::all_of(own.list.shards, agrees))) {
    next.is_confirmed = !is_outdated;
    next.earlier.clear();
  }
  return next;
}

}  // namespace sluice::shards
