// SPDX-License-Identifier: Apache-2.0
#include "admin/shards/shard_merge.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <limits>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "admin/explain/job.h"
#include "admin/idle/idle_check.h"
#include "base/text.h"

namespace sluice::admin {
namespace {

std::vector<std::string> AllProjects(const auto& bodies) {
  std::set<std::string> projects;
  for (const auto& [shard, body] : bodies)
    projects.insert(body.projects.begin(), body.projects.end());
  return {projects.begin(), projects.end()};
}

/// The order of one server: by rank, then by the segments of the name.
std::pair<std::uint64_t, std::string> SortKeyOf(const auto& row) {
  std::string name = row.name;
  std::ranges::replace(name, '/', '\0');
  return {row.rank.value_or(0), std::move(name)};
}

std::string ShardOffsetsText(const ShardOffsets& offsets) {
  std::vector<std::string> parts;
  for (const auto& [shard, offset] : offsets) parts.push_back(fmt::format("{}:{}", shard, offset));
  return fmt::format("{}", fmt::join(parts, ","));
}

/// Adds `points`, oldest first, to `sums`, newest first, whose steps are `scale` times as long.
void AddPoints(const std::vector<std::uint64_t>& points, double scale, std::vector<double>* sums) {
  for (std::size_t age = 0; age < points.size(); ++age) {
    const auto count = static_cast<double>(points[points.size() - 1 - age]);
    const auto index = static_cast<std::size_t>(static_cast<double>(age) / scale);
    const double share =
        std::min(1.0, static_cast<double>(index + 1) * scale - static_cast<double>(age));
    sums->resize(std::max(sums->size(), index + (share < 1 ? 2 : 1)));
    (*sums)[index] += count * share;
    if (share < 1) (*sums)[index + 1] += count * (1 - share);
  }
}

/// Merges everything except the totals that depend on the kind of overview.
template <typename Page, typename Row>
Page MergePages(const ByShard<Page>& pages, std::vector<Row> Page::* rows, std::size_t page_size,
                ShardOffsets offsets) {
  Page merged;
  merged.projects = AllProjects(pages);
  std::multimap<std::pair<std::uint64_t, std::string>, Row> sorted;
  for (const auto& [shard, page] : pages) {
    merged.now = page.now;
    merged.count += page.count;
    merged.space.insert(merged.space.end(), page.space.begin(), page.space.end());
    merged.losses.insert(merged.losses.end(), page.losses.begin(), page.losses.end());
    for (const Row& row : page.*rows) sorted.emplace(SortKeyOf(row), row)->second.shard = shard;
  }
  for (auto& [key, row] : sorted) {
    if ((merged.*rows).size() == page_size) break;
    offsets[*row.shard] = row.position.value_or(0) + 1;
    row.rank.reset();
    row.position.reset();
    (merged.*rows).push_back(std::move(row));
  }
  const bool has_more = std::ranges::any_of(
      pages, [&offsets](const auto& each) { return offsets[each.first] < each.second.count; });
  if (has_more) merged.next_page_token = ShardOffsetsText(offsets);
  return merged;
}

}  // namespace

StatusOr<ShardOffsets> ParseShardOffsets(std::string_view token) {
  ShardOffsets offsets;
  const std::vector<std::string> parts = absl::StrSplit(std::string(token), ',', absl::SkipEmpty());
  for (const std::string& part : parts) {
    const std::size_t colon = part.find(':');
    const auto offset = ParseNumber<std::uint32_t>(part.substr(colon + 1));
    if (colon == std::string::npos || !offset) {
      return InvalidArgument("page_token: \"{}\" was not issued by this server", token);
    }
    offsets[part.substr(0, colon)] = *offset;
  }
  return offsets;
}

responses::QueueOverview MergeOverviews(const ByShard<responses::QueueOverview>& pages,
                                        std::size_t page_size, const ShardOffsets& offsets) {
  auto merged = MergePages(pages, &responses::QueueOverview::queues, page_size, offsets);
  for (const auto& [shard, page] : pages) {
    merged.tasks += page.tasks;
    merged.in_flight += page.in_flight;
    merged.executed_last_minute += page.executed_last_minute;
    merged.dead_letters += page.dead_letters;
  }
  return merged;
}

responses::SubscriptionOverview MergeOverviews(
    const ByShard<responses::SubscriptionOverview>& pages, std::size_t page_size,
    const ShardOffsets& offsets) {
  auto merged =
      MergePages(pages, &responses::SubscriptionOverview::subscriptions, page_size, offsets);
  for (const auto& [shard, page] : pages) {
    merged.backlog += page.backlog;
    merged.leased += page.leased;
    if (page.duplicate_dead_letters)
      merged.duplicate_dead_letters =
          merged.duplicate_dead_letters.value_or(0) + *page.duplicate_dead_letters;
  }
  return merged;
}

responses::Caller MergeCallers(const ByShard<responses::Caller>& callers) {
  responses::Caller merged = callers.begin()->second;
  merged.projects = AllProjects(callers);
  return merged;
}

responses::ServerHistory MergeHistories(const ByShard<responses::ServerHistory>& histories) {
  responses::ServerHistory merged{.step_seconds = 1};
  for (const auto& [shard, history] : histories) {
    merged.step_seconds = std::max(merged.step_seconds, history.step_seconds);
  }
  std::map<std::string, std::vector<double>> sums;
  for (const auto& [shard, history] : histories) {
    if (history.end_time) merged.end_time = history.end_time;
    const double scale =
        static_cast<double>(merged.step_seconds) / static_cast<double>(history.step_seconds);
    for (const auto& [name, points] : history.series) AddPoints(points, scale, &sums[name]);
  }
  for (const auto& [name, newest_first] : sums) {
    std::vector<std::uint64_t>& points = merged.series[name];
    for (auto sum = newest_first.rbegin(); sum != newest_first.rend(); ++sum) {
      points.push_back(static_cast<std::uint64_t>(std::llround(*sum)));
    }
  }
  return merged;
}

responses::IdleReport MergeIdleReports(const ByShard<responses::IdleReport>& reports) {
  const auto append = [](const auto& rows, auto* all) {
    for (const auto& row : rows) {
      if (all->size() < kBusyListedMax) all->push_back(row);
    }
  };
  const auto advance_of = [](const responses::StoppedClock& clock) {
    return clock.advance_seconds.value_or(std::numeric_limits<std::int64_t>::max());
  };
  responses::IdleReport merged{.idle = true};
  for (const auto& [shard, report] : reports) {
    merged.idle = merged.idle && report.idle;
    if (report.dead_letters)
      merged.dead_letters = merged.dead_letters.value_or(0) + report.dead_letters.value_or(0);
    if (report.jobs) append(*report.jobs, merged.jobs ? &*merged.jobs : &merged.jobs.emplace());
    if (report.stopped_clock && (!merged.stopped_clock || advance_of(*report.stopped_clock) <
                                                              advance_of(*merged.stopped_clock))) {
      merged.stopped_clock = report.stopped_clock;
    }
    append(report.queues, &merged.queues);
    append(report.subscriptions, &merged.subscriptions);
  }
  return merged;
}

responses::JobPage MergeJobPages(const ByShard<responses::JobPage>& pages) {
  responses::JobPage merged;
  for (const auto& [shard, page] : pages)
    merged.jobs.insert(merged.jobs.end(), page.jobs.begin(), page.jobs.end());
  std::ranges::sort(merged.jobs, {}, &responses::Job::name);
  if (merged.jobs.size() >= kJobsPerPage) {
    merged.jobs.resize(kJobsPerPage);
    merged.next_page_token = merged.jobs.back().name;
  }
  return merged;
}

responses::Nodes MergeNodes(const ByShard<responses::Nodes>& nodes) {
  responses::Nodes merged;
  for (const auto& [shard, each] : nodes) {
    for (const responses::NodeGroup& group : each.groups)
      merged.groups.emplace_back(group).shard = shard;
  }
  return merged;
}

responses::FoundTasks MergeFoundTasks(const ByShard<responses::FoundTasks>& found) {
  responses::FoundTasks merged{.now = found.begin()->second.now};
  for (const auto& [shard, each] : found) {
    merged.tasks.insert(merged.tasks.end(), each.tasks.begin(), each.tasks.end());
    merged.copies.insert(merged.copies.end(), each.copies.begin(), each.copies.end());
    // The search is complete only as far back as the shortest history.
    merged.kept_since = std::max(merged.kept_since, each.kept_since);
    if (each.history_enabled)
      merged.history_enabled = *each.history_enabled && merged.history_enabled.value_or(true);
  }
  return merged;
}

}  // namespace sluice::admin
