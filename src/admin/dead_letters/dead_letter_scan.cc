// SPDX-License-Identifier: Apache-2.0
#include "admin/dead_letters/dead_letter_scan.h"

namespace sluice::admin {

bool ScanBudget::Take(const core::DeadLetter& letter) {
  is_spent_ =
      (allows_partial_ && (count_ >= kPartialScanLettersMax || bytes_ >= kPartialScanBytesMax)) ||
      (count_ > kLettersPerScanStep && steps_.has_client_left());
  ++count_;
  bytes_ += letter.task.body->request.body.size();
  return !is_spent_;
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
