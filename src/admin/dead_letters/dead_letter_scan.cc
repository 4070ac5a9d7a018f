// SPDX-License-Identifier: Apache-2.0
#include "admin/dead_letters/dead_letter_scan.h"

#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "admin/submit_all.h"

namespace sluice::admin {
namespace {

struct LetterScan {
  engine::ListDeadLetters next;
  engine::Engine& engine;
  env::Executor& worker;
  std::function<bool(const core::DeadLetter&)> visit;
  ScanDone done;
};

void ContinueScan(const std::shared_ptr<LetterScan>& scan) {
  const auto on_step = [scan](const std::vector<engine::Reply>& replies) {
    if (!replies[0].ok()) return scan->done(replies[0].status(), 0);
    const auto& step = std::get<core::DeadLetterStep>(*replies[0]);
    for (const core::DeadLetter& letter : step.letters) {
      if (!scan->visit(letter)) return scan->done(absl::OkStatus(), step.dropped);
    }
    if (!step.next) return scan->done(absl::OkStatus(), step.dropped);
    core::DeadLetterSelection& selection = scan->next.selection;
    selection.after = step.next;
    if (selection.sequence_before == 0) selection.sequence_before = step.sequence_end;
    ContinueScan(scan);
  };
  SubmitAll(scan->engine, scan->worker, Commands(scan->next), on_step);
}

}  // namespace

bool ScanBudget::Take(const core::DeadLetter& letter) {
  is_spent_ =
      (allows_partial_ && (count_ >= kPartialScanLettersMax || bytes_ >= kPartialScanBytesMax)) ||
      (count_ > kLettersPerScanStep && respond_.has_client_left());
  ++count_;
  bytes_ += letter.task.body->request.body.size();
  return !is_spent_;
}

void ScanDeadLetters(engine::ListDeadLetters first, engine::Engine& engine, env::Executor& worker,
                     std::function<bool(const core::DeadLetter&)> visit, ScanDone done) {
  ContinueScan(std::make_shared<LetterScan>(
      LetterScan{std::move(first), engine, worker, std::move(visit), std::move(done)}));
}

AsyncOr<std::uint64_t> ScanDeadLetters(Steps& steps, engine::ListDeadLetters next,
                                       std::function<bool(const core::DeadLetter&)> visit) {
  while (true) {
    SLUICE_CO_ASSIGN_OR_RETURN(const auto step, co_await steps.Run<core::DeadLetterStep>(next));
    for (const core::DeadLetter& letter : step.letters) {
      if (!visit(letter)) co_return step.dropped;
    }
    if (!step.next) co_return step.dropped;
    next.selection.after = step.next;
    if (next.selection.sequence_before == 0) next.selection.sequence_before = step.sequence_end;
  }
}

}  // namespace sluice::admin
