// SPDX-License-Identifier: Apache-2.0
#include "admin/overview/resource_history_samples.h"

#include <algorithm>
#include <array>
#include <iterator>

namespace sluice::admin {
namespace {

/// Charts of up to `span` have steps of `step`, which end at its multiples. Both are ticks.
struct Resolution {
  SampleTick span = 0;
  SampleTick step = 0;
};
constexpr std::array<Resolution, 4> kResolutions = {{
    {150, 1},      // 5 minutes in steps of 2 s
    {450, 5},      // 15 minutes, 10 s
    {1800, 15},    // 1 hour, 30 s
    {10'800, 90},  // 6 hours, 3 minutes
}};

/// A series grows by this many samples, since doubling would waste up to half of the memory.
constexpr std::size_t kSeriesGrowth = 16;
/// Where the search for a length that fits begins; no series is longer.
constexpr std::size_t kSeriesSamplesMax = 512;
constexpr SampleTick kDrainWindowTicks = 30;

SampleTick StepsToCover(SampleTick ticks, SampleTick step) { return (ticks + step - 1) / step; }

/// Whether a step of a chart ends in [from, to).
bool HasEndOfStep(SampleTick from, SampleTick to, SampleTick now) {
  return std::ranges::any_of(kResolutions, [=](const Resolution& each) {
    return StepsToCover(std::max(from, now - each.span - each.step), each.step) * each.step < to;
  });
}

/// Extrapolates the decline since the highest backlog of the last minute.
std::optional<Duration> TimeToDrain(const SampleSeries& series, SampleTick now) {
  const auto backlog_at = [&series](SampleTick tick) { return series.At(tick).backlog; };
  SampleTick peak = now;
  for (SampleTick tick = now; tick >= std::max(series.first_tick(), now - kDrainWindowTicks);
       --tick) {
    if (backlog_at(tick) > backlog_at(peak)) peak = tick;
  }
  const std::uint64_t left = backlog_at(now);
  // The decline must have continued in the second half of this time.
  if (left == 0 || left >= backlog_at((peak + now) / 2)) return std::nullopt;
  return kSampleInterval * (now - peak) *
         (static_cast<double>(left) / static_cast<double>(backlog_at(peak) - left));
}

}  // namespace

void SampleSeries::Add(SampleTick tick, const ResourceSample& sample) {
  if (sample == (entries_.empty() ? ResourceSample() : entries_.back().sample)) return;
  if (entries_.size() == entries_.capacity()) {
    Thin(tick);
    entries_.reserve(entries_.size() + std::min(entries_.size() + 1, kSeriesGrowth));
  }
  entries_.push_back({tick, sample});
}

void SampleSeries::Thin(SampleTick now) {
  std::size_t kept = 0;
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    if (i + 1 == entries_.size() || HasEndOfStep(entries_[i].tick, entries_[i + 1].tick, now)) {
      entries_[kept++] = entries_[i];
    }
  }
  entries_.resize(kept);
  if (entries_.capacity() > kept + std::min(kept, kSeriesGrowth)) entries_.shrink_to_fit();
}

void SampleSeries::Shorten(std::size_t samples_max) {
  if (entries_.size() > samples_max) {
    entries_.erase(entries_.begin(), entries_.end() - static_cast<std::ptrdiff_t>(samples_max));
    first_tick_ = entries_.front().tick;
  }
  entries_.shrink_to_fit();
}

ResourceSample SampleSeries::At(SampleTick tick) const {
  const auto later = std::ranges::upper_bound(entries_, tick, {}, &Entry::tick);
  return later == entries_.begin() ? ResourceSample() : std::prev(later)->sample;
}

void SampleTable::Record(const SampleMoment& moment, std::span<const Row> rows) {
  Repeat(moment);
  for (const Row& row : rows) {
    const bool is_new = !resources_.contains(row.incarnation);
    if (is_new && !row.created_before && row.sample == ResourceSample()) continue;
    Resource& resource = resources_[row.incarnation];
    if (is_new) resource.created_before = row.created_before.value_or(0);
    ResourceSample sample = row.sample;
    sample.created -= std::min(sample.created, resource.created_before);
    resource.series.Add(moment.tick, sample);
    resource.seen = moment.tick;
  }
  absl::erase_if(resources_, [&](const auto& each) { return each.second.seen != moment.tick; });
  // A resource keeps its last sample in any case.
  for (std::size_t length = kSeriesSamplesMax; length > 0 && bytes() > bytes_max_;
       length = length * 7 / 8) {
    for (auto& each : resources_) each.second.series.Shorten(length);
  }
}

void SampleTable::Repeat(const SampleMoment& moment) {
  latest_ = moment;
  engine_times_.Add(moment.tick, {.micros = ToMicros(moment.engine_time)});
  if (moment.tick - thinned_ < kResolutions.back().step) return;
  thinned_ = moment.tick;  // frees the memory of resources that have become idle
  for (auto& each : resources_) each.second.series.Thin(moment.tick);
}

ResourceChart SampleTable::Chart(core::Incarnation incarnation, Duration span) const {
  const SampleSeries unused;
  const auto found = resources_.find(incarnation);
  const SampleSeries& series = found == resources_.end() ? unused : found->second.series;
  const SampleTick wanted =
      absl::Ceil(std::min(span, kHistorySpanMax), kSampleInterval) / kSampleInterval;
  const SampleTick known = std::min(wanted, latest_.tick - series.first_tick());
  const SampleTick step =
      std::ranges::lower_bound(kResolutions, known, {}, &Resolution::span)->step;
  const SampleTick end = latest_.tick / step * step;
  const SampleTick begin = std::max(end - StepsToCover(wanted, step) * step,
                                    StepsToCover(series.first_tick(), step) * step);
  ResourceChart chart;
  chart.end_time = latest_.real_time - kSampleInterval * (latest_.tick - end);
  chart.step = kSampleInterval * step;
  for (SampleTick tick = begin; tick <= end; tick += step) {
    chart.points.push_back({series.At(tick), FromMicros(engine_times_.At(tick).micros)});
  }
  chart.drain = TimeToDrain(series, latest_.tick);
  return chart;
}

std::size_t SampleTable::bytes() const {
  std::size_t sum = 0;
  for (const auto& each : resources_) sum += each.second.series.bytes();
  return sum;
}

}  // namespace sluice::admin
