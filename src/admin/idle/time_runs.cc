// SPDX-License-Identifier: Apache-2.0
#include "admin/idle/time_runs.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>
#include <variant>
#include <vector>

#include "admin/idle/idle_check.h"
#include "admin/json_response.h"
#include "admin/submit_all.h"
#include "admin/virtual_time.h"
#include "base/counted.h"
#include "base/value_text.h"

namespace sluice::admin {
namespace {

// A call may make thousands of steps, so it looks again much sooner than `wait` does.
constexpr Duration kLookDelayMin = absl::Microseconds(100);
constexpr Duration kLookDelayMax = absl::Milliseconds(20);

std::string DescribeUnfinished(const responses::UnfinishedWork& work) {
  if (work.name.contains("/locations/"))
    return fmt::format("{} has {} without a response", work.name, Counted(work.count, "attempt"));
  return fmt::format("{} has {} that its subscriber has neither acknowledged nor rejected",
                     work.name, Counted(work.count, "message"));
}

}  // namespace

Duration StepTowards(Duration until_due) { return std::max(until_due - kClockTick, kClockTick); }

std::string DescribeTimeout(const responses::TimeRun& report, Duration moved, Duration timeout) {
  std::string text =
      fmt::format("timed out after {}, when the clock had moved by {} to {}", DurationText(timeout),
                  absl::FormatDuration(absl::Trunc(moved, absl::Milliseconds(1))), report.now);
  for (const responses::UnfinishedWork& work : report.waiting_for)
    text += "; " + DescribeUnfinished(work);
  return text + (report.waiting_for.empty() ? "; more work was due" : "") +
         ". If no handler is stuck, use a longer timeout";
}

struct TimeRuns::Run {
  /// Returns how far the clock, which shows `seen`, must move before more work is due.
  [[nodiscard]] Duration UntilDue(const engine::Outlook& outlook, Time seen) const {
    // After a restart, the engine's time may be ahead of the clock. It then follows every distance,
    // but a time only once that is later than its own.
    return absl::Ceil(outlook.next_due - (has_end_time ? seen : outlook.now),
                      absl::Microseconds(1));
  }

  OpenCalls::Call call;
  Duration timeout;
  Time start;
  Time end;
  bool has_end_time = false;  // whether the request has `to`
  bool is_from_shard = false;
  Duration moved_at = absl::ZeroDuration();  // the call's age at its last step
};

void TimeRuns::Begin(std::string_view body, bool is_from_shard, net::HttpResponder responder) {
  if (clock_ == nullptr) return responder.Send(ErrorResponse(TimeIsReal()));
  requests::RunTime fields;
  const Status parsed = ParseRequest(body, &fields);
  const StatusOr<Duration> timeout = parsed.ok() ? ParseIdleTimeout(fields.timeout) : parsed;
  if (!timeout.ok()) return responder.Send(ErrorResponse(timeout.status()));
  const Time now = clock_->Now();
  const StatusOr<ClockMove> move = ClockMoveOf({fields.by, fields.to}, now);
  if (!move.ok()) return responder.Send(ErrorResponse(move.status()));
  const std::optional<OpenCalls::Call> call = calls_.Add(std::move(responder), *timeout);
  if (!call) return;
  Look({.call = *call,
        .timeout = *timeout,
        .start = now,
        .end = FloorToMicros(now + move->by),
        .has_end_time = move->to.has_value(),
        .is_from_shard = is_from_shard});
}

void TimeRuns::Look(const Run& run) {
  if (!calls_.IsOpen(run.call)) return;
  const Time seen = clock_->Now();
  const bool is_last = run.call.Age() >= run.timeout;
  SubmitAll(engine_, worker_, Commands(engine::LookAhead{.lists_handlers = is_last}),
            [this, run, seen, is_last](const std::vector<engine::Reply>& replies) {
              const engine::Reply& reply = replies[0];
              if (reply.ok())
                return Continue(run, std::get<engine::Outlook>(*reply), seen, is_last);
              if (is_last || !absl::IsResourceExhausted(reply.status()))
                return calls_.End(run.call.id, ErrorResponse(reply.status()));
              // A full inbox is a sign of work.
              calls_.timer().PostAfter(kLookDelayMax, [this, run] { Look(run); });
            });
}

void TimeRuns::Continue(Run run, const engine::Outlook& outlook, Time seen, bool is_last) {
  if (is_last || (outlook.is_settled && seen >= run.end)) return Report(run, outlook, seen);
  if (!outlook.is_settled) {
    const Duration waited = run.call.Age() - run.moved_at;
    return calls_.timer().PostAfter(std::clamp(waited / 4, kLookDelayMin, kLookDelayMax),
                                    [this, run] { Look(run); });
  }
  const Duration step = std::min(StepTowards(run.UntilDue(outlook, seen)), run.end - seen);
  {
    const env::MutexLock lock(move_mutex_);
    // If another call has moved the clock meanwhile, the outlook is out of date.
    if (clock_->Now() == seen)
      MoveClock(*clock_, {step, run.has_end_time ? std::optional(seen + step) : std::nullopt});
  }
  run.moved_at = run.call.Age();
  Look(run);
}

void TimeRuns::Report(const Run& run, const engine::Outlook& outlook, Time seen) {
  responses::TimeRun report;
  report.finished = outlook.is_settled && seen >= run.end;
  report.now = TimeText(seen);
  report.advanced_by = DurationText(seen - run.start);
  for (const auto& [name, count] : outlook.being_handled | std::views::take(kBusyListedMax))
    report.waiting_for.push_back({name, count});
  if (!report.finished) {
    report.summary = DescribeTimeout(report, seen - run.start, run.timeout);
  } else if (outlook.next_due != absl::InfiniteFuture()) {
    report.next_due_in = DurationText(run.UntilDue(outlook, seen));
  }
  if (run.is_from_shard) report.revision = outlook.revision;
  calls_.End(run.call.id, OkResponse(report));
}

}  // namespace sluice::admin
