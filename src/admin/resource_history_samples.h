// SPDX-License-Identifier: Apache-2.0
#pragma once

// The samples from which the charts of queues or of subscriptions are drawn.
//
// A sample is kept only if it differs from the one before, so an unused resource has none. Its
// counts are cumulative, so dropping a sample lowers the resolution and loses no count. Older
// samples are thinned out in this way: a resource that is always busy has about 400.
//
// Threading: one thread at a time. Failure: none.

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
/// Of one table. Above it, the longest histories lose their oldest samples.
inline constexpr std::size_t kSampleBytesMax = std::size_t{32} << 20;

/// The number of sample intervals since sampling began.
using SampleTick = std::int64_t;

struct ResourceSample {
  std::uint64_t backlog = 0;
  std::uint64_t succeeded = 0;
  std::uint64_t failed = 0;
  std::uint64_t created = 0;
  /// Of a queue, the total latency of its attempts. Of a subscription, the publish time of its
  /// oldest message, or zero.
  std::int64_t micros = 0;

  friend bool operator==(const ResourceSample&, const ResourceSample&) = default;
};

/// The samples of one resource.
class SampleSeries {
 public:
  /// Ticks must increase.
  void Add(SampleTick tick, const ResourceSample& sample);
  /// Drops the samples that no chart from `now` on needs.
  void Thin(SampleTick now);
  /// Drops the oldest samples, and with them the history before the first that remains.
  void Shorten(std::size_t samples_max);

  /// The state at the end of a step of a chart.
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
  Time engine_time;  // may be virtual
};

struct ResourceChart {
  struct Point {
    ResourceSample sample;
    Time engine_time;
  };

  Time end_time;
  Duration step;
  std::vector<Point> points;      // at the beginning of the first step, and at the end of each
  std::optional<Duration> drain;  // until the backlog is gone, if it shrinks
};

class SampleTable {
 public:
  struct Row {
    core::Incarnation incarnation = 0;
    ResourceSample sample;
    /// Set if `created` began to count before the resource existed: how much of it is from then.
    /// Only the value in a resource's first row is used.
    std::optional<std::uint64_t> created_before = std::nullopt;
  };

  explicit SampleTable(Time start, std::size_t bytes_max = kSampleBytesMax)
      : bytes_max_(bytes_max), latest_{0, start, start} {}

  /// `rows` are all resources; the history of any other is deleted.
  void Record(const SampleMoment& moment, std::span<const Row> rows);
  /// Nothing has changed since the last call.
  void Repeat(const SampleMoment& moment);

  /// Has whole steps only, and none from before sampling began. A longer span has longer steps.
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
  SampleSeries engine_times_;  // in `micros`
  absl::flat_hash_map<core::Incarnation, Resource> resources_;
};

}  // namespace sluice::admin
