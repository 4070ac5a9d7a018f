// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/key.h"

#include <fmt/ranges.h>

#include <cmath>
#include <utility>
#include <vector>

#include "admin/explain/task.h"
#include "base/error_texts.h"
#include "base/value_text.h"

namespace sluice::admin {
namespace {

constexpr std::size_t kFailingKeysInSummary = 3;

/// As it is written in a setting. Only the rate per second is stored, so this takes the shortest
/// unit that gives a round number of at least one.
std::string KeyRateText(double rate) {
  constexpr std::pair<double, char> kUnits[] = {{1, 's'}, {60, 'm'}, {3600, 'h'}};
  for (const auto& [seconds, unit] : kUnits) {
    const double count = rate * seconds;
    const bool is_round = std::abs(count * 100 - std::round(count * 100)) < 1e-6;
    if (count > 1 - 1e-9 && is_round) return fmt::format("{:.10g}/{}", count, unit);
  }
  return rate >= 1 ? fmt::format("{:.10g}/s", rate) : fmt::format("{:.10g}/h", rate * 3600);
}

responses::KeySettings KeySettingsResponse(const core::KeySettings& settings) {
  responses::KeySettings result{.paused = settings.is_paused};
  if (!settings.url.empty()) result.url = settings.url;
  if (!settings.sign.empty()) result.sign = settings.sign;
  if (settings.limits.rate > 0) result.rate = KeyRateText(settings.limits.rate);
  if (settings.limits.burst > 0) result.burst = settings.limits.burst;
  if (settings.limits.concurrency > 0) result.concurrency = settings.limits.concurrency;
  return result;
}

std::string KeyErrorText(const core::KeyError& error) {
  if (error.http_status != 0) return fmt::format("HTTP {}", error.http_status);
  return std::string(AttemptMessage::Parse(error.status.message).detail);
}

responses::KeyHealth KeyHealthResponse(const core::KeyStatus& key) {
  const core::KeyHealth& health = key.health;
  responses::KeyHealth result{.failing = health.is_failing && !key.settings.is_paused};
  if (health.failures_since) result.failing_since = TimeText(*health.failures_since);
  if (key.block) result.blocked_since = TimeText(key.block->since);
  if (health.last_success) result.last_success = TimeText(*health.last_success);
  if (const auto& error = health.last_error) {
    result.last_error = {.time = TimeText(error->time), .text = KeyErrorText(*error)};
    if (error->http_status != 0) result.last_error->http_status = error->http_status;
  }
  return result;
}

std::string_view KeyStatusName(const core::KeyStatus& key) {
  if (key.settings.is_paused) return "PAUSED";
  if (key.health.is_failing) return "FAILING";
  if (key.block) return "BLOCKED";
  return key.health.failures_since ? "ERRORS" : "HEALTHY";
}

}  // namespace

responses::Key KeyResponse(const core::KeyStatus& key, const std::string& queue, Time now) {
  responses::Key result;
  result.key = key.key;
  result.tasks = key.task_count;
  result.in_flight = key.in_flight;
  result.in_flight_seconds = absl::ToDoubleSeconds(key.in_flight_age);
  result.configured_rate = key.limits.rate;
  result.effective_rate = key.effective_rate;
  result.burst = key.limits.burst;
  result.concurrency = key.limits.concurrency;
  result.ordered = key.is_ordered;
  result.status = KeyStatusName(key);
  result.dead_letters = key.dead_letter_count;
  result.settings = KeySettingsResponse(key.settings);
  result.health = KeyHealthResponse(key);
  if (key.wait) {
    result.waits.push_back(ReasonOf(*key.wait, queue, now, key));
    result.waits.back().key = key.key;
  }
  return result;
}

std::string DescribeFailingKeys(const core::KeyStats& keys) {
  std::vector<std::string> names;
  for (const auto& [key, health] : keys.some_failing) {
    if (keys.failing == 1) {
      return fmt::format("the key {} has been failing since {} ({})", key,
                         TimeText(*health.failures_since), KeyErrorText(*health.last_error));
    }
    if (names.size() < kFailingKeysInSummary) names.push_back(key);
  }
  const std::string count =
      keys.failing == 1 ? "1 key is failing" : fmt::format("{} keys are failing", keys.failing);
  if (names.size() == keys.failing) return fmt::format("{}: {}", count, fmt::join(names, ", "));
  return fmt::format("{}{}{}; `sluice keys list --failing` names all of them", count,
                     names.empty() ? "" : ", including ", fmt::join(names, ", "));
}

}  // namespace sluice::admin
