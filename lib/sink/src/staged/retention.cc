// SPDX-License-Identifier: Apache-2.0
#include "sluice/sink/staged/retention.h"

#include <string>

#include "not_found_budget.h"
#include "sink_option_table.h"

namespace sluice::sink {
namespace {

std::string HintFor(absl::StatusCode code) {
  if (code == absl::StatusCode::kPermissionDenied) {
    return "; it needs the permission cloudtasks.queues.get";
  }
  return "";
}

}  // namespace

Status VerifyRetention(const QueueDestination& queue, const StagedOptions& options,
                       QueueRetentionReader& reader) {
  const std::variant<std::optional<Duration>, Failure> result =
      reader.ReadTombstoneTtl(queue, absl::FromChrono(options.request_timeout()));
  if (const Failure* failure = std::get_if<Failure>(&result)) {
    const absl::StatusCode code = failure->code().value_or(absl::StatusCode::kUnknown);
    if (code == absl::StatusCode::kNotFound) {
      return NotFound("queue {} was not found (NOT_FOUND); {}", queue.path(), NotFoundHint());
    }
    return Status(code, fmt::format("reading how long queue {} keeps task names failed with {}{}",
                                    queue.path(), failure->class_name(), HintFor(code)));
  }
  const Duration kept = std::get<0>(result).value_or(kTombstoneTtlDefault);
  const Duration needed = absl::FromChrono(options.name_retention());
  if (kept < needed) {
    return FailedPrecondition(
        "queue {}: tombstoneTtl is shorter ({}) than {} ({}); a name could be released while its "
        "task may still be retried",
        queue.path(), absl::FormatDuration(kept),
        KeyOf(&StagedOptions::Builder::set_name_retention), absl::FormatDuration(needed));
  }
  return {};
}

}  // namespace sluice::sink
