// SPDX-License-Identifier: Apache-2.0
#pragma once

// Stores the samples from which the charts of queues and subscriptions are drawn.
//
// A sample is kept only if it differs from the previous sample, so an unused resource has no
// samples. The counts in a sample are cumulative, so dropping a sample lowers the resolution but
// loses no events. Older samples are thinned out in this way, which leaves about 400 samples for a
// resource that is always busy.
//
// Threading: only one thread at a time may use an object.
// Failure: no operation can fail.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/incarnation.h"
#include "sluice/time.h"

namespace sluice::admin {

inline constexpr Duration kSampleInterval = absl::Seconds(2);
inline constexpr Duration kHistorySpanMax = absl::Hours(6);
/// The memory limit of one SampleTable. Above it, the longest histories lose their oldest samples.
inline constexpr std::size_t kSampleBytesMax = std::size_t{32} << 20;

/// The number of sample intervals since sampling began.
using SampleTick = std::int64_t;

struct ResourceSample {
  std::uint64_t backlog = 0;
  std::uint64_t succeeded = 0;
  std::uint64_t failed = 0;
  std::uint64_t created = 0;
  /// For a queue, the total latency of its attempts. For a subscription, the publish time of its
  /// oldest unacknowledged message, or zero if it has none.
  std::int64_t micros = 0;

  friend bool operator==(const ResourceSample&, const ResourceSample&) = default;
};

/// The samples of one resource.
class SampleSeries {
 public:
  /// Appends `sample` unless it equals the previous sample. `tick` must increase from call to call.
  void Add(SampleTick tick, const ResourceSample& sample);
  /// Thins out older samples. A sample is dropped if no chart will need it at `now` or later.
  void Thin(SampleTick now);
  /// Keeps only the newest `samples_max` samples. If any are dropped, the history then begins at
  /// the oldest remaining sample.
  void Shorten(std::size_t samples_max);

  /// Returns the last sample at or before `tick`. Because older samples are thinned out, the result
  /// is exact only if `tick` is a time at which a chart has a point.
  [[nodiscard]] ResourceSample At(SampleTick tick) const;
  [[nodiscard]] SampleTick first_tick() const { return first_tick_; }
  [[nodiscard]] std::size_t bytes() const { return entries_.capacity() * sizeof(Entry); }

 private:
  struct Entry {
    SampleTick tick = 0;
    ResourceSample sample;
  };

  std::vector<Entry> entries_;
  SampleTick first_tick_ = 0;
};

struct SampleMoment {
  SampleTick tick = 0;
  Time real_time;
  Time engine_time;  // With --virtual-time, this comes from the clock that tests advance.
};

struct ResourceChart {
  struct Point {
    ResourceSample sample;
    Time engine_time;
  };

  Time end_time;
  Duration step;
  /// One point for the beginning of the first step, and one for the end of each step.
  std::vector<Point> points;
  /// The estimated time until the backlog is empty. It is set only if the backlog is shrinking.
  std::optional<Duration> drain;
};

class SampleTable {
 public:
  struct Row {
    core::Incarnation incarnation = 0;
    ResourceSample sample;
    /// The part of `sample.created` that was counted before the resource existed. The table
    /// subtracts it. A subscription needs this, because its counter is that of its topic. Only the
    /// value in a resource's first row is used.
    std::optional<std::uint64_t> created_before = std::nullopt;
  };

  explicit SampleTable(Time start, std::size_t bytes_max = kSampleBytesMax)
      : bytes_max_(bytes_max), latest_{0, start, start} {}

  /// Records a sample for each row. `rows` must cover all existing resources, because the history
  /// of any resource without a row is deleted.
  void Record(const SampleMoment& moment, std::span<const Row> rows);
  /// Advances the table to `moment` when no resource has changed since the last sample.
  void Repeat(const SampleMoment& moment);

  /// Returns the chart of one resource for the last `span`. A step is the time between two points
  /// of the chart. The chart has only whole steps, and none from before sampling began. A longer
  /// span has longer steps.
  [[nodiscard]] ResourceChart Chart(core::Incarnation incarnation, Duration span) const;
  [[nodiscard]] std::size_t bytes() const;

 private:
  struct Resource {
    SampleSeries series;
    SampleTick seen = 0;
    std::uint64_t created_before = 0;
  };

  const std::size_t bytes_max_;
  SampleMoment latest_;
  SampleTick thinned_ = 0;
  SampleSeries engine_times_;  // The engine's time at each tick, stored in the field `micros`.
  absl::flat_hash_map<core::Incarnation, Resource> resources_;
};

}  // namespace sluice::admin
