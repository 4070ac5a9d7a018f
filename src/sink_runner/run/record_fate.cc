// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/record_fate.h"

#include "sink/src/refusal.h"

namespace sluice::sink_runner {

Status FailedRecord::ToStatus() const {
  return Status(
      cause.code().value_or(absl::StatusCode::kUnknown),
      fmt::format("{}: {}", record.place, task ? cause.ToString() : cause.links()[0].message));
}

FailurePolicy PolicyOf(const RunnerOptions& options) {
  if (options.keeps_dead_letters()) return FailurePolicy::kKeep;
  return options.failure_policy == "drop" ? FailurePolicy::kDrop : FailurePolicy::kFail;
}

Fault Classify(const sink::Failure& failure) {
  if (sink::IsInvalidTask(failure)) return Fault::kRefused;
  return sink::IsUnknownSecret(failure) ? Fault::kUnknownSecret : Fault::kOfRun;
}

Fault Classify(const sink::Failure& failure, const TaskTemplate& mapper) {
  const Fault fault = Classify(failure);
  const bool is_of_options =
      fault == Fault::kUnknownSecret && !mapper.IsUnknownSecretOfRecord(failure);
  return is_of_options ? Fault::kOfRun : fault;
}

Fate FateOf(Fault fault, FailurePolicy policy, bool is_guarded) {
  if (fault == Fault::kOfRun || policy == FailurePolicy::kFail) return Fate::kGivenBack;
  // The operator may simply not have added the secret yet, so its record must not disappear.
  if (fault == Fault::kUnknownSecret && policy == FailurePolicy::kDrop) return Fate::kGivenBack;
  return is_guarded ? Fate::kHeld : Fate::kDiscarding;
}

}  // namespace sluice::sink_runner
