// SPDX-License-Identifier: Apache-2.0
#include "admin/shards/shard_time_run.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "admin/idle/idle_check.h"
#include "admin/idle/time_runs.h"
#include "admin/json_response.h"
#include "admin/virtual_time.h"
#include "base/json_codec.h"
#include "base/value_text.h"
#include "sluice/env/monotonic_clock.h"

namespace sluice::admin {
namespace {

/// For the last check of a shard, after the timeout.
constexpr Duration kShardStepGrace = absl::Seconds(15);

/// What is known about one shard. The clocks differ, because each began when its shard started.
struct ShardClock {
  Time start;
  Time now;
  std::optional<Time> end;  // known after the first response
  std::optional<std::uint64_t> revision;
};

Duration UntilDueIn(const responses::TimeRun& report) {
  if (!report.next_due_in) return absl::InfiniteDuration();
  // Parsing fails only for a distance that no call can cover.
  return ParseDuration(*report.next_due_in, absl::ZeroDuration(), kAdvanceMax)
      .value_or(kAdvanceMax + kClockTick);
}

class ShardTimeRun : public std::enable_shared_from_this<ShardTimeRun> {
 public:
  ShardTimeRun(const ShardCalls& calls, net::HttpRequest request, requests::AdvanceTime move,
               Duration timeout, net::HttpResponder responder)
      : calls_(calls),
        request_(std::move(request)),
        move_(std::move(move)),
        timeout_(timeout),
        responder_(std::move(responder)) {}

  void Begin(const shards::ShardState& state) {
    own_shard_ = state.shard;
    for (const std::string& shard : state.list.Names()) clocks_.try_emplace(shard);
    // The step in progress moves no clock past due work, so it need not be cancelled.
    responder_.WhenClientLeaves([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->has_client_left_ = true;
    });
    Step(absl::ZeroDuration());
  }

 private:
  [[nodiscard]] Duration TimeLeft() const {
    const Duration left = timeout_ - absl::FromChrono(std::chrono::steady_clock::now() - began_);
    return absl::Ceil(std::max(left, absl::ZeroDuration()), absl::Milliseconds(1));
  }

  void Step(Duration distance) {
    const Duration left = TimeLeft();
    ShardRequests requests;
    for (const auto& [shard, clock] : clocks_) {
      const Duration by =
          std::clamp(clock.end.value_or(clock.now) - clock.now, absl::ZeroDuration(), distance);
      requests::RunTime body;
      // The first step only reads the clocks, so that a bad request is refused at once.
      body.timeout = DurationText(clock.end ? left : absl::ZeroDuration());
      if (move_.to && by > absl::ZeroDuration()) {
        body.to = TimeText(clock.now + by);
      } else {
        body.by = DurationText(by);
      }
      (requests[shard] = request_).body = SerializeJson(responses::ToJson(body));
    }
    calls_.Send(
        std::move(requests), left + kShardStepGrace,
        [self = shared_from_this()](const ShardResponses& all) {
          if (auto failure = all.FirstFailure()) return self->responder_.Send(*std::move(failure));
          if (const Status status = self->Continue(all); !status.ok())
            self->responder_.Send(ErrorResponse(status));
        },
        front::sharding::CallLength::kUnbounded);
  }

  /// Makes the next step or responds, unless it returns an error.
  Status Continue(const ShardResponses& all) {
    if (has_client_left_) return absl::CancelledError("the client has closed its connection");
    SLUICE_ASSIGN_OR_RETURN(const auto reports, all.Parse<responses::TimeRun>());
    // Work may have reached a shard just after it responded. That is ruled out only if no shard's
    // data has changed since the step before.
    bool is_settled = true;
    bool is_at_end = true;
    Duration until_due = absl::InfiniteDuration();
    for (const auto& [shard, report] : reports) {
      ShardClock& clock = clocks_.at(shard);
      SLUICE_RETURN_IF_ERROR(Update(clock, report));
      const bool has_changed = std::exchange(clock.revision, report.revision) != report.revision;
      is_settled = is_settled && report.finished && !has_changed;
      is_at_end = is_at_end && clock.now >= clock.end;
      if (const Duration due = UntilDueIn(report); clock.now + due <= clock.end)
        until_due = std::min(until_due, due);
    }
    const bool is_finished = is_settled && is_at_end;
    if (is_finished || TimeLeft() == absl::ZeroDuration()) {
      Report(reports, is_finished);
    } else if (!is_settled) {
      Step(absl::ZeroDuration());
    } else {
      // The shards don't move at the same moment. They all stop just before the work is due, so
      // that no handler can reach a shard whose clock is still far behind.
      Step(StepTowards(until_due));
    }
    return {};
  }

  Status Update(ShardClock& clock, const responses::TimeRun& report) const {
    SLUICE_ASSIGN_OR_RETURN(clock.now, ParseTime(report.now));
    if (clock.end) return {};
    SLUICE_ASSIGN_OR_RETURN(const ClockMove move, ClockMoveOf(move_, clock.now));
    clock.start = clock.now;
    clock.end = FloorToMicros(clock.now + move.by);
    return {};
  }

  void Report(const ByShard<responses::TimeRun>& reports, bool is_finished) {
    const ShardClock& own = clocks_.at(own_shard_);
    responses::TimeRun merged;
    merged.finished = is_finished;
    merged.now = TimeText(own.now);
    merged.advanced_by = DurationText(own.now - own.start);
    Duration first_due = absl::InfiniteDuration();
    for (const auto& [shard, report] : reports) {
      for (const responses::UnfinishedWork& work : report.waiting_for) {
        if (merged.waiting_for.size() < kBusyListedMax) merged.waiting_for.push_back(work);
      }
      if (is_finished && UntilDueIn(report) < first_due) {
        first_due = UntilDueIn(report);
        merged.next_due_in = report.next_due_in;
      }
    }
    if (!is_finished) merged.summary = DescribeTimeout(merged, own.now - own.start, timeout_);
    responder_.Send(OkResponse(merged));
  }

  const ShardCalls calls_;
  const net::HttpRequest request_;
  const requests::AdvanceTime move_;
  const Duration timeout_;
  const env::MonotonicTime began_ = std::chrono::steady_clock::now();
  net::HttpResponder responder_;
  std::string own_shard_;
  ByShard<ShardClock> clocks_;
  std::atomic<bool> has_client_left_ = false;
};

}  // namespace

void RunTimeOnShards(const shards::ShardState& state, const ShardCalls& calls,
                     const net::HttpRequest& request, net::HttpResponder responder) {
  requests::RunTime fields;
  const Status parsed = ParseRequest(request.body, &fields);
  const StatusOr<Duration> timeout = parsed.ok() ? ParseIdleTimeout(fields.timeout) : parsed;
  if (!timeout.ok()) return responder.Send(ErrorResponse(timeout.status()));
  std::make_shared<ShardTimeRun>(calls, request, requests::AdvanceTime{fields.by, fields.to},
                                 *timeout, std::move(responder))
      ->Begin(state);
}

}  // namespace sluice::admin
