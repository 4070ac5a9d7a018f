// SPDX-License-Identifier: Apache-2.0
#include "sim/consumer/source_checker.h"

#include <algorithm>
#include <utility>

#include "sim/consumer/service.h"
#include "sink_runner/sources/file_source.h"

namespace sluice::sim::consumers {
namespace {

// The slowest simulated run needs half of this: 250 records, one at a time, after a long outage.
constexpr Duration kStopTimeMax = absl::Minutes(1);
constexpr std::size_t kGuardedMessagesMax = 100;

}  // namespace

SinkChecker::SinkChecker(World* world, const SinkPlan* plan)
    : world_(*world),
      plan_(*plan),
      keeps_dead_letters_(plan->keeps_dead_letters()),
      fates_(plan->records.size()) {
  std::set<std::string> bad_keys;
  for (std::size_t i = 0; i < fates_.size(); ++i) {
    if (!IsInOrderedKey(i)) continue;
    fates_[i].is_behind_bad = bad_keys.contains(plan_.records[i].key);
    if (plan_.records[i].flaw != Flaw::kNone) bad_keys.insert(plan_.records[i].key);
  }
}

bool SinkChecker::is_subscription() const { return plan_.source == SinkPlan::Source::kPubSub; }

bool SinkChecker::IsBad(std::size_t number) const {
  return plan_.records[number].flaw != Flaw::kNone;
}

bool SinkChecker::IsInOrderedKey(std::size_t number) const {
  return is_subscription() && world_.scenario.is_ordered && !plan_.records[number].key.empty();
}

void SinkChecker::OnStart(const RunPlan& run) {
  run_ = run;
  taken_.clear();
  refused_keys_.clear();
  signalled_at_ = absl::InfiniteFuture();
  has_named_repeats_ = has_trouble_ = has_seen_task_ = had_task_before_trouble_ = false;
}

void SinkChecker::OnSignal() { signalled_at_ = world_.now(); }

void SinkChecker::OnTrouble() {
  has_trouble_ = may_repeat_tasks_ = true;
  had_task_before_trouble_ = has_seen_task_;
}

void SinkChecker::OnDelivery(std::size_t number, int attempt) {
  CheckLostAttempts(number, attempt - 1);
}

void SinkChecker::CheckLostAttempts(std::size_t number, int lost) {
  const Fate& fate = fates_.at(number);
  if (IsBad(number) || fate.is_behind_bad || lost <= fate.excuses + abrupt_ends_) return;
  Fail(number, "has lost attempts");
}

void SinkChecker::OnTaken(std::size_t number, const std::string& place) {
  world_.Trace("sink: takes r{}", number);
  numbers_[place] = number;
  taken_.push_back(number);
  if (run_.mistake != RunPlan::Mistake::kNone) ++fates_[number].excuses;
  const auto refused = refused_keys_.find(plan_.records[number].key);
  if (refused != refused_keys_.end() && refused->second < number)
    Fail(number, "was taken although it will come back with a refused message of its key");
}

void SinkChecker::OnRefusalSeen(std::size_t number) {
  if (plan_.policy == "fail" && IsInOrderedKey(number))
    refused_keys_.emplace(plan_.records[number].key, number);
}

void SinkChecker::OnTask(std::size_t number) {
  world_.Trace("queue: creates r{}", number);
  Fate& fate = fates_.at(number);
  if (++fate.tasks > 1) {
    const bool has_reason = may_repeat_tasks_ || fate.is_behind_bad || fate.excuses > 0;
    if (plan_.is_exactly_once || !has_reason) Fail(number, "has become a task twice");
    return;
  }
  const bool has_order = !is_subscription() || IsInOrderedKey(number);
  // A record that went to on-failure does not hold up its key.
  const bool may_be_late = IsBad(number) && keeps_dead_letters_;
  if (!plan_.is_queue_ordered || !has_order || may_be_late) return;
  std::size_t& newest = newest_of_key_[plan_.has_task_keys ? plan_.records[number].key : ""];
  if (newest > number) Fail(number, fmt::format("became a task after r{} of its key", newest));
  newest = number;
}

void SinkChecker::OnLog(std::string_view line) {
  if (line.starts_with("a new run would create")) has_named_repeats_ = true;
  if (line.starts_with("the input is not finished")) reported_from_ = 0;
  if (line.starts_with("the records from "))
    reported_from_ = NumberOf(line.substr(line.find(':'))) - 1;
  const std::size_t end = line.find(": a record was dropped");
  if (end == std::string_view::npos) return;
  const std::size_t number = numbers_.find(line.substr(0, end))->second;
  world_.Trace("sink: drops r{}", number);
  if (plan_.records[number].flaw == Flaw::kUnknownSecret && run_.mistake == RunPlan::Mistake::kNone)
    Fail(number, "was dropped, although it is valid once its secret exists");
  CheckGivenUp(number);
  fates_[number].is_dropped = true;
}

void SinkChecker::OnDeadLetter(std::size_t number) {
  if (std::exchange(fates_.at(number).is_dead_letter, true)) return;
  world_.Trace("sink: stores r{} as a dead letter", number);
  if (plan_.source != SinkPlan::Source::kPipe || run_.mistake == RunPlan::Mistake::kNone)
    CheckGivenUp(number);
}

void SinkChecker::CheckGivenUp(std::size_t number) {
  if (run_.mistake == RunPlan::Mistake::kNone) {
    if (!IsBad(number)) Fail(number, "is good, but went to on-failure");
  } else if (plan_.has_guard && plan_.records[number].flaw != Flaw::kNotJson) {
    Fail(number, fmt::format("went to on-failure {}, although the startup guard should hold it",
                             plan_.policy));
  }
}

void SinkChecker::OnEnd(const RunEnd& end) {
  const bool is_signalled = signalled_at_ != absl::InfiniteFuture();
  const bool is_killed = is_signalled && run_.signal == RunPlan::Signal::kKill;
  const bool is_mistaken = run_.mistake != RunPlan::Mistake::kNone;
  if (world_.now() - signalled_at_ > kStopTimeMax) Fail("the stop has taken too long");
  const bool must_refuse_file =
      plan_.starts_over() && plan_.policy == "fail" &&
      (plan_.has_visible_flaw() || run_.mistake == RunPlan::Mistake::kInTemplate);
  if (must_refuse_file && has_seen_task_) Fail("a file with a bad record has created tasks");
  const bool has_bad_record =
      must_refuse_file ||
      std::ranges::any_of(taken_, [this](std::size_t each) { return IsBad(each); });
  if (!end.status.ok() && !is_killed && !is_mistaken && !has_trouble_ && !has_bad_record)
    Fail(fmt::format("the run has failed without a cause: {}", Message(end.status)));

  const bool is_guarded = plan_.has_guard && plan_.policy != "fail";
  const bool has_failed_as_a_whole = has_trouble_ || (is_guarded && !has_seen_task_);
  if (is_killed || (!end.status.ok() && has_failed_as_a_whole)) ++abrupt_ends_;
  if (!must_refuse_file && (is_killed || !is_subscription())) {
    may_repeat_tasks_ =
        may_repeat_tasks_ || is_killed || !end.status.ok() || !plan_.has_checkpoints;
  }
  if (is_subscription() && plan_.counts_attempts && is_mistaken && !is_killed) {
    const auto tried = std::ranges::count_if(
        taken_, [this](std::size_t each) { return plan_.records[each].flaw != Flaw::kNotJson; });
    if ((plan_.policy == "fail" && tried > 1) ||
        (is_guarded && std::cmp_greater(tried, kGuardedMessagesMax))) {
      Fail(fmt::format("{} messages were tried, although the options are wrong", tried));
    }
  }
  if (plan_.source == SinkPlan::Source::kPipe || plan_.starts_over()) CheckOutage(end);
  if (plan_.source == SinkPlan::Source::kPipe) CheckPipe(end);
  const bool is_unfinished = !end.status.ok() || taken_.size() < fates_.size();
  if (plan_.starts_over() && is_unfinished && has_seen_task_ && !plan_.has_task_ids && !is_killed &&
      !has_named_repeats_) {
    Fail("the run does not say what a new run would repeat");
  }
}

void SinkChecker::CheckOutage(const RunEnd& end) {
  if (absl::IsUnavailable(end.status) && had_task_before_trouble_ &&
      signalled_at_ == absl::InfiniteFuture() && !plan_.is_exactly_once) {
    Fail("the run did not wait for the end of an outage");
  }
}

void SinkChecker::CheckPipe(const RunEnd& end) {
  const bool is_stopped = signalled_at_ != absl::InfiniteFuture();
  const bool may_cut_drain =
      plan_.has_checkpoints && world_.now() - signalled_at_ >= sink_runner::kDrainTimeMax;
  for (const std::size_t number : taken_) {
    const bool has_failed = IsBad(number) || run_.mistake != RunPlan::Mistake::kNone;
    if (has_failed && plan_.keeps_dead_letters() && !has_trouble_ && !fates_[number].is_done())
      Fail(number, "has failed, but is not a dead letter");
  }
  if (reported_from_ != SIZE_MAX && end.status.ok() && !end.dies_of_signal)
    Fail("the sink reports a loss, but its exit code is 0");
  for (std::size_t number = 0; number < end.produced; ++number) {
    if (fates_[number].is_done()) continue;
    if (end.status.ok() && is_stopped && run_.stops_writer && !may_cut_drain)
      Fail(number, "was lost through a stop of the whole pipeline");
    if (number >= end.first_unread) continue;
    if (end.status.ok() && !end.dies_of_signal) Fail(number, "is lost, but the exit code is 0");
    if (number < reported_from_) Fail(number, "is lost, and the sink does not say so");
  }
}

void SinkChecker::CheckAllDone(const std::multiset<std::size_t>& moved) {
  for (std::size_t number = 0; number < fates_.size(); ++number) {
    if (moved.contains(number)) {
      CheckLostAttempts(number, kAttemptsMax);
    } else if (!fates_[number].is_done()) {
      Fail(number, "is lost");
    }
  }
}

void SinkChecker::Fail(std::size_t number, std::string_view what) {
  Fail(fmt::format("r{} {}", number, what));
}

void SinkChecker::Fail(std::string what) {
  world_.Trace("FAILURE: {}", what);
  if (failures_.empty()) failures_.push_back(std::move(what));
}

}  // namespace sluice::sim::consumers
