// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/input_check.h"

#include <absl/cleanup/cleanup.h>
#include <unistd.h>

#include <algorithm>
#include <string>
#include <utility>

#include "base/counted.h"
#include "sink_runner/run/record_fate.h"
#include "sink_runner/sources/make_source.h"

namespace sluice::sink_runner {

StatusOr<CheckedInput> CheckRecords(RecordSource& source, TaskRehearsal& rehearsal,
                                    const env::Warnings::Receiver& warn,
                                    const OnChecked& on_checked) {
  CheckedInput checked;
  std::string place;
  while (true) {
    Record record;
    SLUICE_ASSIGN_OR_RETURN(const auto outcome, source.Next(absl::Seconds(1), &record));
    if (outcome == RecordSource::Outcome::kEnd) return checked;
    if (outcome == RecordSource::Outcome::kNotYet) continue;
    ++checked.records;
    checked.bytes = source.input_bytes();
    place = record.place;
    const StatusOr<RecordTask> task = rehearsal.Try(std::move(record));
    if (!task.ok() && ++checked.failed <= kListedFailuresMax)
      warn(fmt::format("{} would fail: {}", place, Message(task.status())));
    on_checked(checked, place, task.ok() ? &*task : nullptr);
  }
}

bool ChecksInputFirst(const RunnerOptions& options) {
  return StartsOver(options) && PolicyOf(options) == FailurePolicy::kFail;
}

Status CheckInputOfRun(const RunnerOptions& options, const env::Warnings::Receiver& warn,
                       const OnChecked& on_checked) {
  // Unlike a named file, standard input is not opened again for the run.
  const off_t begin =
      std::ranges::contains(options.from, "-") ? ::lseek(STDIN_FILENO, 0, SEEK_CUR) : -1;
  const absl::Cleanup rewind = [begin] {
    if (begin >= 0) ::lseek(STDIN_FILENO, begin, SEEK_SET);
  };
  const auto leave_to_run = [](std::string_view /*warning*/) {};
  SLUICE_ASSIGN_OR_RETURN(const auto rehearsal, TaskRehearsal::Make(options, leave_to_run));
  SLUICE_ASSIGN_OR_RETURN(const auto source, MakeSource(options, leave_to_run, nullptr));
  const StatusOr<CheckedInput> checked = CheckRecords(*source, *rehearsal, warn, on_checked);
  if (!checked.ok()) {
    return WithMessage(checked.status(),
                       fmt::format("{}; no task was created", Message(checked.status())));
  }
  if (checked->failed == 0) return {};
  return InvalidArgument(
      "{} of {} would fail{}, so no task was created; correct the input, or set --on-failure to "
      "send the good records",
      checked->failed, Counted(checked->records, "record"),
      checked->failed > kListedFailuresMax
          ? fmt::format(" (the first {} are listed)", kListedFailuresMax)
          : "");
}

}  // namespace sluice::sink_runner
