// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/state/window.h"

#include <algorithm>

#include "sluice/status.h"

namespace sluice::core {

namespace {

// The most changes recorded during a load, per row of the window.
constexpr std::size_t kChangesPerRow = 4;

}  // namespace

template <typename Entry>
BasicWindow<Entry>::BasicWindow(std::size_t rows_max, std::size_t rows_low)
    : rows_max_(rows_max), rows_low_(std::min(rows_low, rows_max)) {
  SLUICE_CHECK(rows_max >= 1, "a window must hold something");
  rows_low_ = std::max<std::size_t>(rows_low_, 1);
}

template <typename Entry>
void BasicWindow<Entry>::StartAt(const Entry& bound) {
  Reset();
  bound_ = bound;
}

template <typename Entry>
void BasicWindow<Entry>::Reset() {
  entries_.clear();
  bound_.reset();
  changes_.clear();
  changes_end_.reset();
  if (load_ == Load::kAsked) load_ = Load::kDiscarded;
}

template <typename Entry>
void BasicWindow<Entry>::Insert(const Entry& key) {
  if (bound_.has_value() && key > *bound_) {
    RecordChange(key, true);
    return;
  }
  entries_.insert(key);
  if (entries_.size() > rows_max_) Trim();
}

template <typename Entry>
void BasicWindow<Entry>::Erase(const Entry& key) {
  if (bound_.has_value() && key > *bound_) {
    RecordChange(key, false);
    return;
  }
  entries_.erase(key);
}

template <typename Entry>
void BasicWindow<Entry>::RecordChange(const Entry& key, bool is_present) {
  if (load_ != Load::kAsked || key <= load_after_) return;
  if (changes_end_.has_value() && key > *changes_end_) return;
  changes_.erase(key);  // an erased turn is recorded without its key
  changes_.emplace(key, is_present);
  if (changes_.size() > kChangesPerRow * rows_max_) {
    changes_.erase(std::prev(changes_.end()));
    changes_end_ = std::prev(changes_.end())->first;
  }
}

template <typename Entry>
void BasicWindow<Entry>::Trim() {
  while (entries_.size() > rows_max_) entries_.erase(std::prev(entries_.end()));
  bound_ = *std::prev(entries_.end());
}

template <typename Entry>
void BasicWindow<Entry>::Grow(std::size_t rows_limit) {
  if (2 * rows_max_ > rows_limit) return;
  rows_max_ *= 2;
  rows_low_ *= 2;
}

template <typename Entry>
bool BasicWindow<Entry>::WantsLoad() const {
  return bound_.has_value() && load_ == Load::kNone && entries_.size() < rows_low_;
}

template <typename Entry>
void BasicWindow<Entry>::BeginLoad(Entry* after, std::size_t* rows_max) {
  SLUICE_CHECK(WantsLoad(), "nothing to load");
  load_ = Load::kAsked;
  load_after_ = *bound_;
  changes_.clear();
  changes_end_.reset();
  *after = load_after_;
  *rows_max = rows_max_ - entries_.size();
}

template <typename Entry>
void BasicWindow<Entry>::Loaded(const Entry& after, std::span<const Entry> entries,
                                bool is_complete,
                                const std::function<bool(const Entry&)>& is_absent) {
  if (load_ == Load::kNone) return;
  // If the bound was lowered meanwhile, there is a gap before the answer.
  const bool fits = load_ == Load::kAsked && after == load_after_ && bound_ == load_after_;
  load_ = Load::kNone;
  if (!fits) {
    changes_.clear();
    changes_end_.reset();
    return;
  }

  // The answer and the recorded changes are complete up to here.
  std::optional<Entry> end;
  if (!is_complete) end = entries.empty() ? after : entries.back();
  if (changes_end_.has_value() && (!end.has_value() || *changes_end_ < *end)) end = changes_end_;
  const auto is_within = [&end](const Entry& key) { return !end.has_value() || key <= *end; };

  for (const Entry& key : entries) {
    if (!is_within(key)) break;
    if (changes_.contains(key) || is_absent(key)) continue;
    entries_.insert(key);
  }
  for (const auto& [key, is_present] : changes_) {
    if (!is_within(key)) break;
    if (is_present && !is_absent(key)) entries_.insert(key);
  }
  bound_ = end;
  changes_.clear();
  changes_end_.reset();
  if (entries_.size() > rows_max_) Trim();
}

template class BasicWindow<ScheduleKey>;
template class BasicWindow<Turn>;

}  // namespace sluice::core
