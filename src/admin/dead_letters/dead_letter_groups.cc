// SPDX-License-Identifier: Apache-2.0
#include "admin/dead_letters/dead_letter_groups.h"

#include <algorithm>
#include <cstdint>
#include <memory>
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

/// A running request, whose steps are defined in order. Its callbacks keep it alive.
class LetterGrouping : public std::enable_shared_from_this<LetterGrouping> {
 public:
  LetterGrouping(DeadLetterRequest request, engine::Engine& engine, env::Executor& worker,
                 Respond respond)
      : request_(std::move(request)),
        engine_(engine),
        worker_(worker),
        respond_(std::move(respond)) {}

  void Begin() { Scan(request_.selection, &LetterGrouping::Count, &LetterGrouping::ReadExamples); }

 private:
  bool Count(const core::DeadLetter& letter) {
    if (!budget_.Take(letter)) return false;
    if (!request_.Selects(letter)) return true;
    ++count_;
    counted_.Add(letter);
    const std::string cause = FailureOf(letter).CauseKey(request_.responses);
    if (groups_.size() >= kCausesCountedMax && !groups_.contains(cause)) return true;
    CauseGroup& group = groups_[cause];
    if (group.count++ == 0) group.first_end_time = letter.end_time;
    group.last_end_time = letter.end_time;
    group.example = letter.task.body->sequence;
    return true;
  }

  void ReadExamples() {
    std::vector<const CauseGroup*> largest;
    largest.reserve(groups_.size());
    for (const auto& [cause, group] : groups_) largest.push_back(&group);
    std::ranges::sort(largest, [](const CauseGroup* a, const CauseGroup* b) {
      return std::tie(a->count, a->last_end_time, a->example) >
             std::tie(b->count, b->last_end_time, b->example);
    });
    largest.resize(std::min(largest.size(), kDeadLetterGroupsMax));
    if (largest.empty()) return Finish();
    core::DeadLetterSelection examples;
    for (const CauseGroup* group : largest) examples.sequences.push_back(group->example);
    Scan(std::move(examples), &LetterGrouping::AddRow, &LetterGrouping::Finish);
  }

  /// A group whose example was redriven or deleted meanwhile gets no row.
  bool AddRow(const core::DeadLetter& example) {
    const AttemptFailure failure = FailureOf(example);
    const std::string cause = failure.CauseKey(request_.responses);
    const CauseGroup& group = groups_[cause];
    responses::DeadLetterGroup row{
        .cause = cause,
        .text = failure.Describe(request_.responses),
        .count = group.count,
        .first_end_time = TimeText(group.first_end_time),
        .last_end_time = TimeText(group.last_end_time),
        .example =
            DeadLetterResponse(request_.queue, example, /*is_full=*/false, request_.responses)};
    if (failure.http_status != 0) row.http_status = failure.http_status;
    rows_.push_back(std::move(row));
    shown_count_ += group.count;
    return true;
  }

  void Finish() {
    responses::DeadLetterGroups result{.count = count_, .groups = std::move(rows_)};
    if (shown_count_ < count_) result.other_count = count_ - shown_count_;
    if (dropped_ > 0) result.dropped = dropped_;
    result.is_complete = !budget_.is_spent();
    if (count_ > 0) result.through = counted_.ToToken();
    respond_(OkResponse(result));
  }

  void Scan(core::DeadLetterSelection selection,
            bool (LetterGrouping::*visit)(const core::DeadLetter&),
            void (LetterGrouping::*next)()) {
    selection.count_max = kLettersPerScanStep;
    const auto self = shared_from_this();
    ScanDeadLetters(
        {request_.queue, std::move(selection)}, engine_, worker_,
        [self, visit](const core::DeadLetter& letter) { return (*self.*visit)(letter); },
        [self, next](const Status& status, std::uint64_t dropped) {
          self->dropped_ = dropped;
          if (!status.ok()) return self->respond_(ErrorResponse(status));
          (*self.*next)();
        });
  }

  const DeadLetterRequest request_;
  engine::Engine& engine_;
  env::Executor& worker_;
  const Respond respond_;
  ScanBudget budget_{request_.allows_partial, respond_};
  ReadLetters counted_;
  absl::flat_hash_map<std::string, CauseGroup> groups_;  // by cause
  std::uint64_t count_ = 0;
  std::uint64_t dropped_ = 0;
  std::uint64_t shown_count_ = 0;  // of the groups in rows_
  std::vector<responses::DeadLetterGroup> rows_;
};

}  // namespace

void GroupDeadLetters(DeadLetterRequest request, engine::Engine& engine, env::Executor& worker,
                      const Respond& respond) {
  std::make_shared<LetterGrouping>(std::move(request), engine, worker, respond)->Begin();
}

}  // namespace sluice::admin
