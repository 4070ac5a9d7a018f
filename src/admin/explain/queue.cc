// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/queue.h"

#include <nlohmann/json.hpp>
#include <utility>
#include <variant>
#include <vector>

#include "admin/explain/task.h"
#include "admin/submit_all.h"
#include "base/value_text.h"
#include "config/queue_settings.h"

namespace sluice::admin {
namespace {

using Json = nlohmann::json;
using Reason = core::Wait::Reason;

/// When a queue with less than one token has one again; nothing while its target stops it.
std::optional<Time> NextToken(const core::QueueStats& stats, Time now) {
  if (stats.effective_rate <= 0) return std::nullopt;
  return now + absl::Seconds((1 - stats.tokens) / stats.effective_rate);
}

/// The reasons why due tasks wait.
std::vector<core::Wait> WaitsOfDueTasks(const core::QueueConfig& config,
                                        const core::QueueStats& stats, Time now) {
  std::vector<core::Wait> waits;
  const bool is_throttled = stats.effective_rate < config.rate.max_dispatches_per_second;
  if (stats.effective_rate <= 0 || stats.tokens < 1) {
    waits.push_back({is_throttled ? Reason::kThrottled : Reason::kRate, NextToken(stats, now)});
  }
  if (stats.in_flight >= config.rate.max_concurrent_dispatches) {
    waits.push_back({Reason::kConcurrency, std::nullopt});
  }
  return waits;
}

void AddWait(std::string_view reason, std::string text, const std::optional<Time>& until,
             Json* waits) {
  Json wait = {{"reason", reason}, {"text", std::move(text)}};
  if (until) wait["until"] = TimeText(*until);
  waits->push_back(std::move(wait));
}

Json WaitsToJson(const core::Queue& queue, const core::QueueStats& stats, Time now) {
  Json waits = Json::array();
  const std::string name = queue.name.ToString();
  const auto add = [&](const core::Wait& wait) {
    AddWait(NameOf(wait.reason), DescribeWait(wait, name, now), wait.until, &waits);
  };
  if (queue.state == core::QueueState::kPaused) add({Reason::kQueuePaused, std::nullopt});
  if (queue.state == core::QueueState::kDisabled) add({Reason::kQueueDisabled, std::nullopt});
  if (stats.task_count == 0) {
    AddWait("NO_TASKS", "it has no tasks", std::nullopt, &waits);
  } else if (stats.task_count <= static_cast<std::uint64_t>(stats.in_flight)) {
    AddWait(NameOf(Reason::kInFlight), "all of its tasks are in flight", std::nullopt, &waits);
  } else if (stats.next_schedule_time && *stats.next_schedule_time > now) {
    AddWait(NameOf(Reason::kScheduled),
            fmt::format("its next task is due at {}", TimeAndDelay(stats.next_schedule_time, now)),
            stats.next_schedule_time, &waits);
  } else {
    for (const core::Wait& wait : WaitsOfDueTasks(queue.config, stats, now)) add(wait);
  }
  return waits;
}

}  // namespace

Json QueueToJson(const core::Queue& queue, const core::QueueStats& stats, Time now) {
  Json json = {{"name", queue.name.ToString()},
               {"state", config::StateName(queue.state)},
               {"now", TimeText(now)},
               {"waits", WaitsToJson(queue, stats, now)},
               {"tasks", stats.task_count},
               {"in_flight", stats.in_flight},
               {"max_dispatches_per_second", queue.config.rate.max_dispatches_per_second},
               {"max_concurrent_dispatches", queue.config.rate.max_concurrent_dispatches},
               {"effective_rate", stats.effective_rate},
               {"executed_last_minute", stats.executed_last_minute},
               {"dead_letters", stats.dead_letter_count}};
  if (stats.next_schedule_time) {
    json["next_schedule_time"] = TimeText(*stats.next_schedule_time);
  }
  json["summary"] =
      json["waits"].empty()
          ? Json("nothing blocks it; its next task is dispatched when the server has capacity")
          : json["waits"][0]["text"];
  return json;
}

void ExplainQueue(const QueueName& name, engine::Engine& engine, env::Executor& worker,
                  const Respond& respond) {
  const auto render = [&engine, respond](const std::vector<engine::Reply>& replies) {
    for (const engine::Reply& reply : replies) {
      if (!reply.ok()) return respond(ErrorResponse(reply.status()));
    }
    const auto& queue = std::get<core::Queue>(*replies[0]);
    const auto& stats = std::get<std::vector<engine::NamedStats>>(*replies[1]);
    // The queue was deleted between the two commands.
    if (stats.empty()) return respond(ErrorResponse(NotFound("queue {}", queue.name.ToString())));
    respond(JsonResponse(200, QueueToJson(queue, stats.front().stats, engine.now())));
  };
  SubmitAll(engine, worker,
            Commands(engine::GetQueue{name}, engine::CollectStats{std::vector<QueueName>{name}}),
            render);
}

}  // namespace sluice::admin
