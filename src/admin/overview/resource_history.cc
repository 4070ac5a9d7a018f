// SPDX-License-Identifier: Apache-2.0
#include "admin/overview/resource_history.h"

#include <algorithm>
#include <iterator>
#include <numeric>
#include <string>
#include <utility>
#include <variant>

#include "base/value_text.h"
#include "responses/overview.h"

namespace sluice::admin {
namespace {

/// Grows with each change of a sampled value, except the end of a lease.
std::uint64_t CountOfChanges(const engine::EngineMetrics& metrics) {
  const engine::MessageStats& messages = metrics.messages;
  return std::accumulate(
      std::begin(messages.pushes_ended), std::end(messages.pushes_ended),
      metrics.frames + metrics.attempts_succeeded + metrics.attempts_failed + messages.delivered);
}

std::uint64_t CountBetween(std::uint64_t earlier, std::uint64_t later) {
  return later - std::min(earlier, later);
}

bool MayChangeUncounted(const engine::NamedStats& /*queue*/) { return false; }
bool MayChangeUncounted(const core::SubscriptionStats& stats) { return stats.leased > 0; }

SampleTable::Row SampleOf(const engine::NamedStats& queue) {
  const core::ActivityStats& activity = queue.stats.activity;
  return {queue.stats.incarnation,
          {queue.stats.task_count, activity.succeeded, activity.failed, activity.created,
           absl::ToInt64Microseconds(activity.latency_total)}};
}

SampleTable::Row SampleOf(const core::SubscriptionStats& stats) {
  return {stats.incarnation,
          {stats.backlog, stats.acknowledged, stats.failed, stats.published,
           stats.oldest_unacked ? ToMicros(*stats.oldest_unacked) : 0},
          CountBetween(stats.backlog + stats.acknowledged, stats.published)};
}

/// The latency of the step between two points, in seconds, or null.
using StepLatency = std::optional<double> (*)(const ResourceChart::Point&,
                                              const ResourceChart::Point&);

std::optional<double> MeanOfAttempts(const ResourceChart::Point& from,
                                     const ResourceChart::Point& to) {
  const std::uint64_t attempts = CountBetween(from.sample.succeeded + from.sample.failed,
                                              to.sample.succeeded + to.sample.failed);
  if (attempts == 0) return std::nullopt;
  const std::int64_t micros = to.sample.micros - from.sample.micros;
  return absl::ToDoubleSeconds(absl::Microseconds(micros / static_cast<std::int64_t>(attempts)));
}

std::optional<double> AgeOfOldest(const ResourceChart::Point& /*from*/,
                                  const ResourceChart::Point& to) {
  if (to.sample.micros == 0) return std::nullopt;
  return std::max(0.0, absl::ToDoubleSeconds(to.engine_time - FromMicros(to.sample.micros)));
}

net::HttpResponse ChartResponse(const ResourceChart& chart, StepLatency latency) {
  responses::ResourceSeries series;
  for (std::size_t i = 1; i < chart.points.size(); ++i) {
    const ResourceSample& from = chart.points[i - 1].sample;
    const ResourceSample& to = chart.points[i].sample;
    series.backlog.push_back(to.backlog);
    series.succeeded.push_back(CountBetween(from.succeeded, to.succeeded));
    series.failed.push_back(CountBetween(from.failed, to.failed));
    series.created.push_back(CountBetween(from.created, to.created));
    series.latency_seconds.push_back(latency(chart.points[i - 1], chart.points[i]));
  }
  responses::ResourceHistory history{.end_time = TimeText(chart.end_time),
                                     .step_seconds = absl::ToInt64Seconds(chart.step),
                                     .series = std::move(series)};
  if (chart.drain) {
    history.drain_seconds = absl::ToInt64Seconds(absl::Ceil(*chart.drain, absl::Seconds(1)));
  }
  return OkResponse(history);
}

struct HistoryRequest {
  std::variant<QueueName, SubscriptionName> name;
  Duration span = kHistorySpanDefault;
};

StatusOr<HistoryRequest> ParseHistoryRequest(std::string_view body) {
  requests::GetResourceHistory fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  const std::string& name = fields.name;
  const std::string span = fields.span.value_or("");
  HistoryRequest request;
  if (const auto queue = QueueName::Parse(name); queue.ok()) {
    request.name = *queue;
  } else if (const auto subscription = SubscriptionName::Parse(name); subscription.ok()) {
    request.name = *subscription;
  } else {
    return InvalidArgument("name: \"{}\" is not the full name of a queue or a subscription", name);
  }
  if (span.empty()) return request;
  const StatusOr<Duration> parsed = ParseDuration(span, kSampleInterval, kHistorySpanMax);
  if (!parsed.ok()) return InvalidArgument("span: {}", Message(parsed.status()));
  request.span = *parsed;
  return request;
}

}  // namespace

void ResourceHistory::Start() {
  Sample();
  env::MutexLock lock(mutex_);
  const Duration next = began_.value_or(Duration()) + kSampleInterval * (tick_ + 1);
  lock.Unlock();
  timer_.PostAfter(next - parts_.real_clock->Read().passed, [this] { Start(); });
}

void ResourceHistory::Sample() {
  const std::optional<SampleMoment> moment = NextMoment();
  if (!moment) return;
  Scan(queue_scan_, &queues_, *moment);
  Scan(subscription_scan_, &subscriptions_, *moment);
}

std::optional<SampleMoment> ResourceHistory::NextMoment() {
  const env::ClockReading now = parts_.real_clock->Read();
  // The engine's own time stands still while the lane sleeps.
  const Time engine_time = std::max(parts_.engine->now(), parts_.engine_clock->Now());
  const env::MutexLock lock(mutex_);
  if (!began_) began_ = now.passed;
  const SampleTick tick = (now.passed - *began_) / kSampleInterval;
  if (tick <= tick_) return std::nullopt;
  tick_ = tick;
  return SampleMoment{tick, now.wall, engine_time};
}

template <typename Row>
void ResourceHistory::Scan(StatsScan<Row>& scan, Samples* samples, const SampleMoment& moment) {
  const std::uint64_t changes = CountOfChanges(parts_.engine->Metrics());
  {
    const env::MutexLock lock(mutex_);
    if (samples->is_scanning) return;
    if (samples->changes == changes) return samples->table.Repeat(moment);
    samples->is_scanning = true;
  }
  scan.Run([this, samples, moment, changes](const StatusOr<typename StatsScan<Row>::Rows>& found) {
    const env::MutexLock lock(mutex_);
    samples->is_scanning = false;
    if (!found.ok()) return;
    samples->changes = changes;
    std::vector<SampleTable::Row> rows;
    rows.reserve((*found)->size());
    for (const Row& row : **found) {
      rows.push_back(SampleOf(row));
      if (MayChangeUncounted(row)) samples->changes.reset();
    }
    samples->table.Record(moment, rows);
  });
}

AsyncResponse ResourceHistory::Show(Steps& steps, std::string_view body) {
  SLUICE_CO_ASSIGN_OR_RETURN(const HistoryRequest request, ParseHistoryRequest(body));
  if (const auto* name = std::get_if<QueueName>(&request.name)) {
    SLUICE_CO_ASSIGN_OR_RETURN(const auto queue,
                               co_await steps.Run<core::Queue>(engine::GetQueue{*name}));
    ResourceChart chart = ChartOf(queues_, queue.incarnation, request.span);
    if (queue.state != core::QueueState::kRunning) chart.drain.reset();
    co_return ChartResponse(chart, MeanOfAttempts);
  }
  const engine::ExplainSubscription explain{std::get<SubscriptionName>(request.name), std::nullopt};
  SLUICE_CO_ASSIGN_OR_RETURN(const auto found,
                             co_await steps.Run<core::SubscriptionExplanation>(explain));
  co_return ChartResponse(ChartOf(subscriptions_, found.stats.incarnation, request.span),
                          AgeOfOldest);
}

ResourceChart ResourceHistory::ChartOf(const Samples& samples, core::Incarnation incarnation,
                                       Duration span) {
  const env::MutexLock lock(mutex_);
  return samples.table.Chart(incarnation, span);
}

}  // namespace sluice::admin
