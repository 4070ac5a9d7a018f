// SPDX-License-Identifier: Apache-2.0
#include "cli/work/work_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <cstddef>
#include <string_view>
#include <utility>

#include "base/counted.h"
#include "cli/common/terminal.h"
#include "sluice/workqueue/key_metadata.h"

namespace sluice::cli {
namespace {

// Counting must not delay the start: a bucket gets one request.
constexpr std::size_t kFolderDepthMax = 100'000;
constexpr std::size_t kBucketDepthMax = workqueue::kPageMax;

}  // namespace

WorkReport::WorkReport(workqueue::OpenQueue* open, const std::vector<std::string>& stores,
                       std::uint64_t workers)
    : open_(*open) {
  report_.Begin(fmt::format("working on {} ({}{}) with {}", fmt::join(stores, ", "),
                            open_.is_new() ? "new directory, " : "", DepthText(),
                            Counted(workers, "worker")));
}

std::string WorkReport::DepthText() {
  const bool is_billed = open_.store().requests_per_listing() > 0;
  const std::size_t limit = is_billed ? kBucketDepthMax : kFolderDepthMax;
  const StatusOr<std::size_t> depth = open_.queue().QueuedDepth(limit);
  if (!depth.ok()) return "depth unknown";  // the dispatcher reports errors of the store
  return fmt::format("{}{} queued", *depth == limit ? "at least " : "", *depth);
}

workqueue::Handler WorkReport::Counting(workqueue::Handler handler) {
  return [this, counted = std::move(handler)](const workqueue::Run& run) {
    using Kind = workqueue::Outcome::Kind;
    const RunReport::Running running(&report_);
    workqueue::Outcome outcome = counted(run);
    if (run.lost.stop_requested()) return outcome;  // it has no effect
    if (outcome.kind == Kind::kDone) report_.Count(RunReport::kDone);
    if (outcome.kind == Kind::kLater) report_.Count(RunReport::kPostponed);
    return outcome;
  };
}

void WorkReport::OnFailure(const workqueue::FailureEvent& failure) {
  constexpr std::array<std::string_view, 5> kActions = {
      "retrying", "dead-lettered", "dropped", "lease lost", "retrying after the lease expires"};
  report_.Count(RunReport::kFailed);
  if (failure.action == workqueue::FailureEvent::Action::kDeadLettered) {
    report_.Count(RunReport::kDeadLetter);
  }
  PrintError("key {}: attempt {}: {}; {}", failure.key, failure.attempts, failure.error,
             kActions.at(static_cast<std::size_t>(failure.action)));
}

void WorkReport::OnWaiting(const workqueue::KeyInfo& awaited) {
  const std::string_view key = workqueue::KeyOf(awaited.object.name);
  const Time due = workqueue::NotBeforeOf(awaited.object.metadata);
  if (awaited.state == workqueue::KeyState::kInProgress) {
    if (report_.running() > 0 || has_awaited_lease_.exchange(true)) return;
    PrintError("not empty yet: key {} is leased by another process", key);
  } else if (due > open_.store().Now() && !has_awaited_retry_.exchange(true)) {
    PrintError("not empty yet: key {} runs again at {}", key, workqueue::FormatWholeSeconds(due));
  }
}

void WorkReport::Finish(bool was_stopped, bool shows_rest) {
  // After a signal, a store that does not respond must not delay the exit.
  report_.Finish(was_stopped ? "stopped" : "finished",
                 shows_rest && !was_stopped ? DepthText() : "");
}

}  // namespace sluice::cli
