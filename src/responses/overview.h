// SPDX-License-Identifier: Apache-2.0
#pragma once

// The responses of the admin API that summarize queues and subscriptions.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "responses/messages.h"
#include "responses/server.h"
#include "responses/tasks.h"

namespace sluice::responses {

/// Work that was removed although nobody requested it.
struct Loss {
  std::string resource;
  std::string kind;
  std::string reason;
  std::uint64_t count = 0;
  std::string last_time;
  /// How many of the counted tasks have since been redriven. A task that then fails again is
  /// counted again, so count minus redriven tasks remain undelivered. Only losses of tasks have it.
  std::optional<std::uint64_t> redriven;
  SLUICE_RESPONSE_FIELDS(resource, kind, reason, count, last_time, redriven);
};

/// A queue, a topic or the history, with its share of the data directory.
struct SpaceHolder {
  /// One of queue, topic and history.
  std::string kind;
  std::optional<std::string> resource;
  std::uint64_t bytes = 0;
  /// For a topic, the subscription or snapshot that keeps its messages on disk.
  std::optional<std::string> held_by;
  SLUICE_RESPONSE_FIELDS(kind, resource, bytes, held_by);
};

/// `overview` of queues.
struct QueueOverview {
  std::string now;
  std::uint64_t count = 0;
  std::vector<std::string> projects;
  std::uint64_t tasks = 0;
  std::int64_t in_flight = 0;
  std::uint64_t executed_last_minute = 0;
  std::uint64_t dead_letters = 0;
  std::vector<Queue> queues;
  std::vector<Loss> losses;
  std::vector<SpaceHolder> space;
  std::optional<std::string> next_page_token;
  std::optional<std::vector<UnavailableShard>> unavailable_shards;
  SLUICE_RESPONSE_FIELDS(now, count, projects, tasks, in_flight, executed_last_minute, dead_letters,
                         queues, losses, space, next_page_token, unavailable_shards);
};

/// `overview` of subscriptions.
struct SubscriptionOverview {
  std::string now;
  std::uint64_t count = 0;
  std::vector<std::string> projects;
  std::uint64_t backlog = 0;
  std::uint64_t leased = 0;
  /// The sum of this field of the subscriptions, unless it is zero.
  std::optional<std::uint64_t> duplicate_dead_letters;
  std::vector<Subscription> subscriptions;
  std::vector<Loss> losses;
  std::vector<SpaceHolder> space;
  std::optional<std::string> next_page_token;
  std::optional<std::vector<UnavailableShard>> unavailable_shards;
  SLUICE_RESPONSE_FIELDS(now, count, projects, backlog, leased, duplicate_dead_letters,
                         subscriptions, losses, space, next_page_token, unavailable_shards);
};

/// Tells a test how to go on when the server runs on virtual time.
struct StoppedClock {
  /// The advice in words.
  std::string text;
  /// How far to advance the clock so that more work can start. It is missing if none of the listed
  /// work waits for a known time.
  std::optional<std::int64_t> advance_seconds;
  SLUICE_RESPONSE_FIELDS(text, advance_seconds);
};

/// `wait`
struct IdleReport {
  bool idle = false;
  /// Up to 100 queues that are still busy.
  std::vector<Queue> queues;
  /// Up to 100 subscriptions that are still busy.
  std::vector<Subscription> subscriptions;
  std::optional<std::uint64_t> dead_letters;
  /// The jobs that are due or running.
  std::optional<std::vector<std::string>> jobs;
  /// It is present if work remains and the server runs on virtual time.
  std::optional<StoppedClock> stopped_clock;
  SLUICE_RESPONSE_FIELDS(idle, queues, subscriptions, dead_letters, jobs, stopped_clock);
};

struct ResourceSeries {
  std::vector<std::uint64_t> backlog;
  std::vector<std::uint64_t> succeeded;
  std::vector<std::uint64_t> failed;
  std::vector<std::uint64_t> created;
  /// For a queue, the mean duration of its attempts. For a subscription, the age of its oldest
  /// message.
  std::vector<std::optional<double>> latency_seconds;
  SLUICE_RESPONSE_FIELDS(backlog, succeeded, failed, created, latency_seconds);
};

/// `POST history`
struct ResourceHistory {
  std::string end_time;
  std::int64_t step_seconds = 0;
  /// The series of all resources use at most 64 MiB, so they reach back less far if more than about
  /// 1,500 resources are busy.
  ResourceSeries series;
  /// If the backlog is shrinking, an estimate of when it will be empty.
  std::optional<std::int64_t> drain_seconds;
  SLUICE_RESPONSE_FIELDS(end_time, step_seconds, series, drain_seconds);
};

}  // namespace sluice::responses
