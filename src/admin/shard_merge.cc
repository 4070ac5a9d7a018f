// SPDX-License-Identifier: Apache-2.0
#include "admin/shard_merge.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "admin/idle_check.h"
#include "base/text.h"

namespace sluice::admin {
namespace {

using Json = nlohmann::json;

Json AllProjects(const ShardResponses& responses) {
  std::set<std::string> projects;
  for (const auto& [shard, body] : responses.bodies) {
    projects.merge(body.value("projects", std::set<std::string>()));
  }
  return projects;
}

/// The order of one server: by rank, then by the segments of the name.
std::pair<std::uint64_t, std::string> SortKeyOf(const Json& row) {
  std::string name = row.value("name", "");
  std::ranges::replace(name, '/', '\0');
  return {row.value("rank", std::uint64_t{0}), std::move(name)};
}

std::string ShardOffsetsText(const ShardOffsets& offsets) {
  std::vector<std::string> parts;
  for (const auto& [shard, offset] : offsets) parts.push_back(fmt::format("{}:{}", shard, offset));
  return fmt::format("{}", fmt::join(parts, ","));
}

/// Adds `points`, oldest first, to `sums`, newest first, whose steps are `scale` times as long.
void AddPoints(const Json& points, double scale, std::vector<double>* sums) {
  for (std::size_t age = 0; age < points.size(); ++age) {
    const auto count = points[points.size() - 1 - age].get<double>();
    const auto index = static_cast<std::size_t>(static_cast<double>(age) / scale);
    const double share =
        std::min(1.0, static_cast<double>(index + 1) * scale - static_cast<double>(age));
    sums->resize(std::max(sums->size(), index + (share < 1 ? 2 : 1)));
    (*sums)[index] += count * share;
    if (share < 1) (*sums)[index + 1] += count * (1 - share);
  }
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

Json MergeOverviews(const ShardResponses& responses, const std::string& kind, std::size_t page_size,
                    ShardOffsets offsets) {
  Json merged = {{"projects", AllProjects(responses)}, {"losses", Json::array()}};
  std::multimap<std::pair<std::uint64_t, std::string>, Json> rows;
  for (const auto& [shard, body] : responses.bodies) {
    merged["now"] = body.value("now", "");
    for (const auto& [member, total] : body.items()) {
      if (!total.is_number_unsigned()) continue;
      merged[member] = merged.value(member, std::uint64_t{0}) + total.get<std::uint64_t>();
    }
    for (const Json& loss : body.value("losses", Json::array())) merged["losses"].push_back(loss);
    for (Json row : body.value(kind, Json::array())) {
      row["shard"] = shard;
      auto key = SortKeyOf(row);
      rows.emplace(std::move(key), std::move(row));
    }
  }
  Json& page = merged[kind] = Json::array();
  for (auto& [key, row] : rows) {
    if (page.size() == page_size) break;
    offsets[row.value("shard", "")] = row.value("position", std::size_t{0}) + 1;
    row.erase("rank");
    row.erase("position");
    page.push_back(std::move(row));
  }
  const bool has_more = std::ranges::any_of(responses.bodies, [&offsets](const auto& each) {
    return offsets[each.first] < each.second.value("count", std::size_t{0});
  });
  if (has_more) merged["next_page_token"] = ShardOffsetsText(offsets);
  return merged;
}

Json MergeCallers(const ShardResponses& responses) {
  Json merged = responses.bodies.begin()->second;
  merged["projects"] = AllProjects(responses);
  return merged;
}

Json MergeHistories(const ShardResponses& responses) {
  const auto step_of = [](const Json& body) { return body.value("step_seconds", 1); };
  int step = 1;
  for (const auto& [shard, body] : responses.bodies) step = std::max(step, step_of(body));
  Json merged = {{"step_seconds", step}, {"series", Json::object()}};
  std::map<std::string, std::vector<double>> sums;
  for (const auto& [shard, body] : responses.bodies) {
    if (body.contains("end_time")) merged["end_time"] = body["end_time"];
    const Json series = body.value("series", Json::object());
    for (const auto& [name, points] : series.items()) {
      AddPoints(points, static_cast<double>(step) / step_of(body), &sums[name]);
    }
  }
  for (const auto& [name, newest_first] : sums) {
    Json& points = merged["series"][name] = Json::array();
    for (auto sum = newest_first.rbegin(); sum != newest_first.rend(); ++sum) {
      points.push_back(std::llround(*sum));
    }
  }
  return merged;
}

Json MergeIdleReports(const ShardResponses& responses) {
  Json merged = {{"idle", true}, {"queues", Json::array()}, {"subscriptions", Json::array()}};
  for (const auto& [shard, body] : responses.bodies) {
    if (!body.value("idle", false)) merged["idle"] = false;
    for (const char* const kind : {"queues", "subscriptions"}) {
      for (const Json& row : body.value(kind, Json::array())) {
        if (merged[kind].size() < kBusyListedMax) merged[kind].push_back(row);
      }
    }
  }
  return merged;
}

}  // namespace sluice::admin
