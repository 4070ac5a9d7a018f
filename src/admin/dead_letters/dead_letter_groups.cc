// SPDX-License-Identifier: Apache-2.0
#include "admin/dead_letters/dead_letter_groups.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "admin/dead_letters/dead_letter_scan.h"
#include "admin/explain/ended_task.h"
#include "admin/explain/failure.h"
#include "base/value_text.h"

namespace sluice::admin {
namespace {

struct CauseGroup {
  std::uint64_t count = 0;
  Time first_end_time;
  Time last_end_time;
  core::Sequence example = 0;  // the latest
};

using CauseGroups = absl::flat_hash_map<std::string, CauseGroup>;  // by cause

void AddToGroup(const core::DeadLetter& letter, ResponseAccess responses, CauseGroups& groups) {
  const std::string cause = FailureOf(letter).CauseKey(responses);
  if (groups.size() >= kCausesCountedMax && !groups.contains(cause)) return;
  CauseGroup& group = groups[cause];
  if (group.count++ == 0) group.first_end_time = letter.end_time;
  group.last_end_time = letter.end_time;
  group.example = letter.task.body->sequence;
}

std::vector<core::Sequence> ExamplesOfLargest(const CauseGroups& groups) {
  std::vector<const CauseGroup*> largest;
  largest.reserve(groups.size());
  for (const auto& [cause, group] : groups) largest.push_back(&group);
  std::ranges::sort(largest, [](const CauseGroup* a, const CauseGroup* b) {
    return std::tie(a->count, a->last_end_time, a->example) >
           std::tie(b->count, b->last_end_time, b->example);
  });
  largest.resize(std::min(largest.size(), kDeadLetterGroupsMax));
  std::vector<core::Sequence> examples;
  examples.reserve(largest.size());
  for (const CauseGroup* group : largest) examples.push_back(group->example);
  return examples;
}

responses::DeadLetterGroup GroupRow(const DeadLetterRequest& request,
                                    const core::DeadLetter& example, CauseGroups& groups) {
  const AttemptFailure failure = FailureOf(example);
  const std::string cause = failure.CauseKey(request.responses);
  const CauseGroup& group = groups[cause];
  responses::DeadLetterGroup row{
      .cause = cause,
      .text = failure.Describe(request.responses),
      .count = group.count,
      .first_end_time = TimeText(group.first_end_time),
      .last_end_time = TimeText(group.last_end_time),
      .example = DeadLetterResponse(request.queue, example, /*is_full=*/false, request.responses)};
  if (failure.http_status != 0) row.http_status = failure.http_status;
  return row;
}

}  // namespace

AsyncResponse GroupDeadLetters(Steps& steps, const DeadLetterRequest& request) {
  responses::DeadLetterGroups result;
  ScanBudget budget(request.allows_partial, steps);
  ReadLetters counted;
  CauseGroups groups;
  const auto count = [&](const core::DeadLetter& letter) {
    if (!budget.Take(letter)) return false;
    if (!request.Selects(letter)) return true;
    ++result.count;
    counted.Add(letter);
    AddToGroup(letter, request.responses, groups);
    return true;
  };
  engine::ListDeadLetters list{request.queue, request.selection};
  list.selection.count_max = kLettersPerScanStep;
  SLUICE_CO_ASSIGN_OR_RETURN(std::uint64_t dropped, co_await ScanDeadLetters(steps, list, count));

  // A group whose example was redriven or deleted meanwhile gets no row.
  std::uint64_t shown_count = 0;
  const auto add_row = [&](const core::DeadLetter& example) {
    shown_count += result.groups.emplace_back(GroupRow(request, example, groups)).count;
    return true;
  };
  if (!groups.empty()) {
    list.selection = {.sequences = ExamplesOfLargest(groups), .count_max = kLettersPerScanStep};
    SLUICE_CO_ASSIGN_OR_RETURN(dropped, co_await ScanDeadLetters(steps, list, add_row));
  }

  if (shown_count < result.count) result.other_count = result.count - shown_count;
  if (dropped > 0) result.dropped = dropped;
  result.is_complete = !budget.is_spent();
  if (result.count > 0) result.through = counted.ToToken();
  co_return OkResponse(result);
}

}  // namespace sluice::admin
