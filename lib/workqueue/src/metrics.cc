// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/metrics.h"

#include <algorithm>
#include <array>
#include <span>

#include "base/metrics_text.h"
#include "sluice/status.h"

namespace sluice::workqueue {
namespace {

// Upper bounds in seconds.
constexpr std::array kWaits = {.25,   .5,    1.,     2.5,    5.,     10.,   20.,
                               30.,   45.,   60.,    120.,   240.,   480.,  960.,
                               3600., 7200., 14400., 28800., 43200., 86400.};
constexpr double kHour = 3600;
constexpr std::array kScheduledWaits = {
    .25,       .5,        1.,         2.5,        5.,         10.,       20.,
    30.,       45.,       60.,        120.,       240.,       480.,      960.,
    kHour,     2 * kHour, 3 * kHour,  4 * kHour,  5 * kHour,  6 * kHour, 7 * kHour,
    8 * kHour, 9 * kHour, 10 * kHour, 11 * kHour, 12 * kHour, 24 * kHour};
constexpr std::array kCompletions = {5.,     10.,    20.,    30.,    45.,     60.,
                                     120.,   240.,   480.,   960.,   3600.,   7200.,
                                     14400., 28800., 43200., 86400., 172800., 259200.};
constexpr std::array kLeaseAges = {30.,   60.,   120.,  180.,  240.,   300.,   600.,   900.,
                                   1200., 1800., 3600., 7200., 14400., 28800., 43200., 86400.};
constexpr std::array kUntilEligible = {0.,      30.,     60.,     120.,    300.,   600.,   1800.,
                                       3600.,   7200.,   14400.,  28800.,  43200., 86400., 172800.,
                                       259200., 345600., 432000., 518400., 604800.};
constexpr std::array kListings = {.1, .25, .5, 1., 2.5, 5., 10., 20., 30., 45., 60.};
constexpr std::array kDepths = {.01, .025, .05, .1, .25, .5, 1., 2.5, 5., 10.};
constexpr std::array kAttemptCounts = {1., 2., 4., 8., 16., 32., 64., 128., 256., 512., 1024.};

using enum MetricType;

struct Family {
  std::string_view name;
  MetricType type;
  std::string_view help;
  std::span<const double> bounds = {};
};

constexpr std::array kFamilies = {
    Family{"workqueue_added_keys", kCounter, "Requests to enqueue a key."},
    Family{"workqueue_attempts_at_completion", kHistogram, "Attempts that completed keys needed.",
           kAttemptCounts},
    Family{"workqueue_dead_lettered_keys", kGauge, "Dead letters at the last listing."},
    Family{"workqueue_deduped_keys", kCounter, "Requests for keys that were already queued."},
    Family{"workqueue_enumerate_latency_seconds", kHistogram, "Duration of listings.", kListings},
    Family{"workqueue_expired_leases_total", kCounter, "Keys recovered after their lease expired."},
    Family{"workqueue_in_progress_keys", kGauge, "Keys in progress at the last listing."},
    Family{"workqueue_in_progress_keys_by_owner", kGauge, "Keys in progress, by owner."},
    Family{"workqueue_lease_age_seconds", kHistogram, "Age of unexpired leases.", kLeaseAges},
    Family{"workqueue_lost_start_races_total", kCounter, "Claims lost to another process."},
    Family{"workqueue_max_attempts", kGauge, "Most attempts of any queued key."},
    Family{"workqueue_notbefore_keys", kGauge, "Delayed keys at the last listing."},
    Family{"workqueue_process_latency_seconds", kHistogram, "Duration of successful runs.", kWaits},
    Family{"workqueue_queued_depth_errors_total", kCounter, "Failed queue depth queries."},
    Family{"workqueue_queued_depth_latency_seconds", kHistogram, "Duration of queue depth queries.",
           kDepths},
    Family{"workqueue_queued_keys", kGauge, "Keys that were due at the last listing."},
    Family{"workqueue_queued_keys_by_tenant", kGauge,
           "Keys that were due, for the largest tenants."},
    Family{"workqueue_task_max_attempts", kGauge, "Attempts of each key above the threshold."},
    Family{"workqueue_time_to_completion_seconds", kHistogram,
           "Time from the start of a run to success or dead letter.", kCompletions},
    Family{"workqueue_time_until_eligible_seconds", kHistogram,
           "Time until queued keys are due; negative if overdue.", kUntilEligible},
    Family{"workqueue_wait_latency_from_scheduled_seconds", kHistogram,
           "Time from when a key was due to the start of its run.", kScheduledWaits},
    Family{"workqueue_wait_latency_seconds", kHistogram,
           "Time from enqueueing a key to the start of its run.", kWaits},
};

const Family& FamilyOf(std::string_view name) {
  const auto* const found = std::ranges::find(kFamilies, name, &Family::name);
  SLUICE_CHECK(found != kFamilies.end(), name);
  return *found;
}

}  // namespace

Metrics::Metrics(const Labels& common) : common_(common.begin(), common.end()) {}

Metrics::Series& Metrics::Find(std::string_view name, const Labels& labels) {
  return families_[FamilyOf(name).name][OwnedLabels(labels.begin(), labels.end())];
}

void Metrics::Add(std::string_view counter, const Labels& labels) {
  const env::MutexLock lock(mutex_);
  Find(counter, labels).value += 1;
}

void Metrics::Set(std::string_view gauge, double value, const Labels& labels) {
  const env::MutexLock lock(mutex_);
  Find(gauge, labels).value = value;
}

void Metrics::Observe(std::string_view histogram, double value, const Labels& labels) {
  const std::span<const double> bounds = FamilyOf(histogram).bounds;
  const env::MutexLock lock(mutex_);
  Series& series = Find(histogram, labels);
  series.buckets.resize(bounds.size() + 1);
  const auto bucket = std::ranges::lower_bound(bounds, value) - bounds.begin();
  ++series.buckets[static_cast<std::size_t>(bucket)];
  series.value += value;
  ++series.count;
}

void Metrics::Clear(std::string_view gauge) {
  const env::MutexLock lock(mutex_);
  families_.erase(FamilyOf(gauge).name);
}

void Metrics::Replace(std::string_view gauge, std::string_view label, std::string_view prefix,
                      const std::map<std::string, double>& values) {
  const env::MutexLock lock(mutex_);
  std::erase_if(families_[FamilyOf(gauge).name], [label, prefix](const auto& series) {
    const OwnedLabels& labels = series.first;
    return !labels.empty() && labels[0].first == label && labels[0].second.starts_with(prefix);
  });
  for (const auto& [name, value] : values) Find(gauge, {{label, name}}).value = value;
}

double Metrics::Value(std::string_view name, const Labels& labels) const {
  const Family& family = FamilyOf(name);
  const env::MutexLock lock(mutex_);
  const auto found = families_.find(name);
  if (found == families_.end()) return 0;
  const auto series = found->second.find(OwnedLabels(labels.begin(), labels.end()));
  if (series == found->second.end()) return 0;
  return family.type == kHistogram ? static_cast<double>(series->second.count)
                                   : series->second.value;
}

std::string Metrics::Text() const {
  const env::MutexLock lock(mutex_);
  std::string text;
  for (const auto& [name, all] : families_) {
    const Family& family = FamilyOf(name);
    AppendMetricHeader(&text, name, family.type, family.help);
    for (const auto& [own_labels, series] : all) {
      MetricLabels labels(common_.begin(), common_.end());
      labels.insert(labels.end(), own_labels.begin(), own_labels.end());
      if (family.type == kHistogram) {
        AppendMetricHistogram(&text, name, labels, family.bounds, series.buckets, series.value);
      } else {
        AppendMetricSample(&text, name, labels, series.value);
      }
    }
  }
  return text;
}

std::string PriorityClass(std::int64_t priority) { return fmt::format("{}xx", priority / 100); }

}  // namespace sluice::workqueue
