// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/run_state.h"

#include <algorithm>
#include <array>
#include <cstddef>

#include "base/counted.h"
#include "sink/src/sink_option_table.h"

namespace sluice::sink_runner {
namespace {

/// The table of endings. A run drains its source to save what giving records back would cost.
Phase PhaseAfter(Ending cause, ReturnCost cost) {
  using enum Phase;
  // clang-format off
  constexpr std::array<std::array<Phase, 3>, 5> kEndings = {{
      // Giving a record back costs:
      // nothing    an attempt   the record
      {kFinishing,  kFinishing,  kFinishing},   // the end of the input
      {kFinishing,  kDraining,   kDraining},    // a stop
      // The error names the bad record, and the user sends a pipe's input again from there. Any
      // later record that the run had finished would then get a second task.
      {kFinishing,  kDraining,   kFinishing},   // a bad record
      {kFinishing,  kFinishing,  kFinishing},   // a failed source
      {kAbandoning, kAbandoning, kAbandoning},  // a failed run
  }};
  // clang-format on
  return kEndings[static_cast<std::size_t>(cause)][static_cast<std::size_t>(cost)];
}

std::uint64_t NumberOf(const FailedRecord& failed) { return std::get<std::uint64_t>(failed.id); }

}  // namespace

RunState::RunState(const RunRules& rules)
    : rules_(rules), is_guarding_(rules.has_guard && rules.policy != FailurePolicy::kFail) {}

bool RunState::has_room() const {
  return open_ < rules_.open_max && failed_bytes_ < rules_.failed_bytes_max &&
         (!is_guarding_ || open_ + held_refusals_ < rules_.refusals_max);
}

std::uint64_t RunState::Open(const Record& record) {
  SLUICE_CHECK(phase_ <= Phase::kDraining, "a run that is ending reads no record");
  entries_.emplace(
      next_number_,
      Entry{.begin = record.begin, .place = record.place, .sequence = record.sequence});
  ++open_;
  return next_number_++;
}

void RunState::OnTask(std::uint64_t number) {
  EndGuard();
  OnDone(number);
}

void RunState::OnDone(std::uint64_t number) {
  const auto entry = entries_.find(number);
  if (entry == entries_.end()) return;
  if (entry->second.fate == Fate::kOpen) --open_;
  failed_bytes_ -= entry->second.failed_bytes;
  entries_.erase(entry);
  ReviewGuard();
}

void RunState::OnFailure(Fault fault, FailedRecord failed) {
  const std::uint64_t number = NumberOf(failed);
  const auto found = entries_.find(number);
  if (found == entries_.end()) return;
  if (ComesAgain(number)) {
    GiveBack(number);
    return ReviewGuard();
  }
  Entry& entry = found->second;
  failed.record.place = entry.place;
  // A malformed record says nothing about the options. It only waits behind other held records,
  // because it would be read again with them.
  const bool is_guarded = is_guarding_ && (fault != Fault::kMalformed || !held_.empty());
  const Fate fate = FateOf(fault, rules_.policy, is_guarded);
  if (fate == Fate::kGivenBack) {
    GiveBack(number);
    if (fault == Fault::kOfRun) return End(Ending::kFailedRun, failed.ToStatus());
    ++bad_records_;
    return End(Ending::kBadRecord, failed.ToStatus());
  }
  --open_;
  entry.fate = fate;
  entry.failed_bytes =
      sizeof failed + failed.record.text.size() + (failed.task ? failed.task->ByteSizeLong() : 0);
  failed_bytes_ += entry.failed_bytes;
  if (fate == Fate::kHeld && failed.task) ++held_refusals_;
  (fate == Fate::kHeld ? held_ : to_store_).push_back(std::move(failed));
  ReviewGuard();
}

void RunState::OnNotStored(std::uint64_t number, const Status& error) {
  GiveBack(number);
  // An earlier error may say that the records become dead letters, so this one must not be hidden.
  if (!std::exchange(has_unstored_, true) && !error_.ok())
    error_ = WithMessage(error_, fmt::format("{}; then {}", Message(error_), Message(error)));
  End(Ending::kFailedRun, error);
}

void RunState::GiveBack(std::uint64_t number) {
  Entry entry = std::move(entries_.extract(number).mapped());
  if (entry.fate == Fate::kOpen) --open_;
  failed_bytes_ -= entry.failed_bytes;
  if (entry.sequence) {
    std::uint64_t& first = first_of_sequence_.try_emplace(*entry.sequence, number).first->second;
    first = std::min(first, number);
  }
  ++given_back_;
  to_return_.push_back(std::move(entry.begin));
  if (!first_given_back_ || number < first_given_back_->first)
    first_given_back_.emplace(number, std::move(entry.place));
}

bool RunState::ComesAgain(std::uint64_t number) const {
  if (!first_given_back_) return false;
  const auto entry = entries_.find(number);
  if (entry == entries_.end()) return true;
  const std::optional<std::size_t>& sequence = entry->second.sequence;
  const auto first = sequence ? first_of_sequence_.find(*sequence) : first_of_sequence_.end();
  return first != first_of_sequence_.end() && first->second < number;
}

std::optional<std::string> RunState::first_given_back() const {
  return first_given_back_ ? std::optional(first_given_back_->second) : std::nullopt;
}

void RunState::EndGuard() {
  has_task_ = true;
  if (std::exchange(is_guarding_, false)) ReleaseHeld();
}

void RunState::ReleaseHeld() {
  for (FailedRecord& failed : std::exchange(held_, {})) {
    entries_.at(NumberOf(failed)).fate = Fate::kDiscarding;
    to_store_.push_back(std::move(failed));
  }
  held_refusals_ = 0;
}

void RunState::OnSourceFull() { ReviewGuard(/*is_source_full=*/true); }

void RunState::ReviewGuard(bool is_source_full) {
  if (held_.empty() || busy() > 0) return;
  if (has_room() && !is_source_full && phase_ <= Phase::kDraining) return;
  End(Ending::kFailedRun,
      FailedPrecondition(
          "startup guard: {} failed and none became a task, so an option is probably wrong. {}. If "
          "the options are right, use --{} false. The first failure: {}",
          Counted(held(), "record"),
          keeps_held_records()
              ? "A pipe cannot be read again, so its failed records become dead letters"
              : "No failed record was acknowledged or checkpointed",
          sink::KeyOf(&sink::WriterOptions::Builder::set_startup_guard), Message(first_held())));
}

void RunState::End(Ending cause, const Status& error) {
  error_.Update(error);
  is_stopped_ = is_stopped_ || cause == Ending::kStop;
  phase_ = std::max(phase_, PhaseAfter(cause, cost_));
  if (phase_ == Phase::kAbandoning) return Abandon();
  ReviewGuard();
}

void RunState::Abandon() {
  if (keeps_held_records()) ReleaseHeld();
  held_.clear();
  held_refusals_ = 0;
  std::vector<std::uint64_t> numbers;
  for (const auto& [number, entry] : entries_) {
    if (entry.fate != Fate::kDiscarding) numbers.push_back(number);
  }
  std::ranges::sort(numbers);
  for (const std::uint64_t number : numbers) GiveBack(number);
}

void RunState::Verify() const {
  const auto count = [this](Fate fate) {
    return std::ranges::count(entries_, fate, [](const auto& each) { return each.second.fate; });
  };
  std::size_t bytes = 0;
  for (const auto& [number, entry] : entries_) bytes += entry.failed_bytes;
  const auto refusals =
      std::ranges::count_if(held_, [](const FailedRecord& each) { return each.task.has_value(); });
  SLUICE_CHECK(open_ == count(Fate::kOpen) && held() == count(Fate::kHeld) &&
                   busy() == open_ + count(Fate::kDiscarding) && failed_bytes_ == bytes &&
                   held_refusals_ == refusals,
               "the counts of a run match its records");
  SLUICE_CHECK(open_ <= rules_.open_max && held_refusals_ <= rules_.refusals_max,
               "a run keeps its limits");
  SLUICE_CHECK(held_.empty() || (is_guarding_ && !has_task_),
               "records are held only until a task exists");
  SLUICE_CHECK(held_.empty() || busy() > 0 || (phase_ <= Phase::kDraining && has_room()),
               "records are held only while a task can still release them");
  SLUICE_CHECK(phase_ != Phase::kAbandoning || (open_ == 0 && held_.empty() && !error_.ok()),
               "an abandoned run has an error, and only stores its dead letters");
  SLUICE_CHECK(!first_given_back_ || !error_.ok(), "a run that gives a record back fails");
}

}  // namespace sluice::sink_runner
