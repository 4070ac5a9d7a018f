// SPDX-License-Identifier: Apache-2.0
#pragma once

// The responses of the admin API about queues, tasks and their dead letters.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "responses/common.h"
#include "responses/server.h"

namespace sluice::responses {

struct FailedAttempt {
  std::string dispatch_time;
  double latency_seconds = 0;
  std::int64_t code = 0;
  std::optional<std::int64_t> http_status;
  std::optional<TargetResponse> response;
  std::optional<bool> same_response;
  SLUICE_RESPONSE_FIELDS(dispatch_time, latency_seconds, code, http_status, response,
                         same_response);
};

struct AttemptStatus {
  std::int64_t code = 0;
  std::string message;
  SLUICE_RESPONSE_FIELDS(code, message);
};

struct LastAttempt {
  std::string schedule_time;
  std::string dispatch_time;
  std::optional<std::string> response_time;
  std::optional<AttemptStatus> response_status;
  SLUICE_RESPONSE_FIELDS(schedule_time, dispatch_time, response_time, response_status);
};

struct DeadLetter {
  std::string id;
  std::string name;
  std::string create_time;
  std::string end_time;
  std::int64_t dispatch_count = 0;
  std::int64_t response_count = 0;
  std::string method;
  std::string url;
  std::vector<FailedAttempt> attempts;
  Added<std::string> cause;
  Added<std::string> text;
  Added<std::string> last_message;
  // The remaining fields belong to the full view.
  std::optional<std::map<std::string, std::string>> headers;
  std::optional<bool> has_token;
  std::optional<std::string> dispatch_deadline;
  std::optional<std::string> body;
  SLUICE_RESPONSE_FIELDS(id, name, create_time, end_time, dispatch_count, response_count, method,
                         url, attempts, cause, text, last_message, headers, has_token,
                         dispatch_deadline, body);
};

struct KeySettings {
  bool paused = false;
  std::optional<std::string> url;
  std::optional<std::string> sign;
  std::optional<std::string> rate;
  std::optional<std::int64_t> burst;
  std::optional<std::int64_t> concurrency;
  SLUICE_RESPONSE_FIELDS(paused, url, sign, rate, burst, concurrency);
};

struct KeyError {
  std::string time;
  std::string text;
  std::optional<std::int64_t> http_status;
  SLUICE_RESPONSE_FIELDS(time, text, http_status);
};

struct KeyHealth {
  bool failing = false;
  std::optional<std::string> failing_since;  // also before the ten minutes have passed
  std::optional<std::string> blocked_since;
  std::optional<std::string> last_success;
  std::optional<KeyError> last_error;
  SLUICE_RESPONSE_FIELDS(failing, failing_since, blocked_since, last_success, last_error);
};

/// A row of `keys:list`.
struct Key {
  std::string key;
  std::uint64_t tasks = 0;
  std::int64_t in_flight = 0;
  double in_flight_seconds = 0;
  double configured_rate = 0;
  double effective_rate = 0;
  std::int64_t burst = 0;
  std::int64_t concurrency = 0;
  bool ordered = false;
  std::vector<Reason> waits;
  Added<std::string> status;
  Added<std::uint64_t> dead_letters;
  Added<KeySettings> settings;
  Added<KeyHealth> health;
  SLUICE_RESPONSE_FIELDS(key, tasks, in_flight, in_flight_seconds, configured_rate, effective_rate,
                         burst, concurrency, ordered, waits, status, dead_letters, settings,
                         health);
};

/// `keys:list`
struct KeyPage {
  std::string now;
  bool flow_control = false;
  std::vector<Key> keys;
  std::optional<std::string> next_page_token;
  Added<std::uint64_t> failing_count;
  Added<std::uint64_t> unattributed;
  SLUICE_RESPONSE_FIELDS(now, flow_control, keys, next_page_token, failing_count, unattributed);
};

/// `keys:update`, `keys:pause`, `keys:resume`, `keys:retry` and `keys:erase`
struct KeyChanged {
  std::string now;
  Key key;
  std::uint64_t made_due = 0;
  std::uint64_t redriven = 0;
  std::uint64_t erased_tasks = 0;
  std::uint64_t erased_dead_letters = 0;
  std::uint64_t erased_history = 0;
  // What the action has left out.
  std::uint64_t name_taken = 0;
  std::uint64_t already_replayed = 0;
  std::uint64_t unattributed = 0;
  std::vector<std::string> notes;
  std::optional<std::string> next_page_token;
  SLUICE_RESPONSE_FIELDS(now, key, made_due, redriven, erased_tasks, erased_dead_letters,
                         erased_history, name_taken, already_replayed, unattributed, notes,
                         next_page_token);
};

/// `queues:purge`
struct QueuePurged {
  std::string name;
  std::string purge_time;
  SLUICE_RESPONSE_FIELDS(name, purge_time);
};

/// `queues:delete-empty`
struct QueueDeleted {
  std::string name;
  SLUICE_RESPONSE_FIELDS(name);
};

/// The request of a finished task, as it was created.
struct KeptRequest {
  std::map<std::string, std::string> headers;
  std::string body;
  SLUICE_RESPONSE_FIELDS(headers, body);
};

/// `explain` of a task, and a row of `tasks:list`.
struct Task {
  std::string name;
  std::string summary;
  std::vector<Reason> waits;
  std::int64_t dispatch_count = 0;
  Added<std::string> state;
  Added<std::string> method;
  Added<std::string> url;
  Added<std::string> create_time;
  Added<std::vector<FailedAttempt>> attempts;
  std::optional<std::string> now;
  std::optional<std::string> schedule_time;
  std::optional<std::int64_t> response_count;
  std::optional<std::string> dispatch_deadline;
  std::optional<std::string> first_dispatch_time;
  std::optional<LastAttempt> last_attempt;
  std::optional<std::string> key;
  // The remaining fields describe how the task has ended.
  std::optional<std::string> end_time;
  std::optional<double> latency_seconds;
  std::optional<std::int64_t> http_status;
  std::optional<DeadLetter> dead_letter;
  // These come from the history. The entry of a purge has the name of the queue.
  std::optional<std::string> history_id;
  std::optional<std::string> destination;
  std::optional<bool> replayable;
  std::optional<std::uint64_t> purged_tasks;
  std::optional<std::string> webhook_id;
  std::optional<KeptRequest> request;
  SLUICE_RESPONSE_FIELDS(name, summary, waits, dispatch_count, state, method, url, create_time,
                         attempts, now, schedule_time, response_count, dispatch_deadline,
                         first_dispatch_time, last_attempt, key, end_time, latency_seconds,
                         http_status, dead_letter, history_id, destination, replayable,
                         purged_tasks, webhook_id, request);
};

/// `tasks:list`
struct TaskPage {
  std::string now;
  std::vector<Task> tasks;
  std::optional<std::string> next_page_token;
  SLUICE_RESPONSE_FIELDS(now, tasks, next_page_token);
};

/// `tasks:webhook-ids`
struct WebhookIds {
  std::map<std::string, std::string> webhook_ids;  // by task id
  SLUICE_RESPONSE_FIELDS(webhook_ids);
};

/// `tasks:history`
struct TaskHistory {
  std::string now;
  bool enabled = false;
  std::vector<Task> tasks;
  std::optional<std::string> kept_since;
  std::optional<std::string> next_page_token;
  SLUICE_RESPONSE_FIELDS(now, enabled, tasks, kept_since, next_page_token);
};

/// `tasks:find`
struct FoundTasks {
  std::string now;
  std::vector<Task> tasks;
  std::optional<std::vector<UnavailableShard>> unavailable_shards;
  Added<std::vector<Task>> copies;  // oldest first
  std::optional<bool> history_enabled;
  std::optional<std::string> kept_since;
  SLUICE_RESPONSE_FIELDS(now, tasks, unavailable_shards, copies, history_enabled, kept_since);
};

/// `tasks:select`
struct SelectedTasks {
  std::vector<std::string> ids;
  // Tasks that match, but that a replay leaves out.
  std::uint64_t without_request = 0;
  std::uint64_t earlier_replays = 0;
  std::optional<std::string> next_page_token;
  std::optional<std::uint64_t> failed;    // exhausted or expired, without an `outcome`
  std::optional<std::string> kept_since;  // if the history begins within the range
  // Tasks among the `ids`.
  std::optional<std::uint64_t> will_be_skipped;
  std::optional<std::uint64_t> never_attempted;  // of an expedite
  SLUICE_RESPONSE_FIELDS(ids, without_request, earlier_replays, next_page_token, failed, kept_since,
                         will_be_skipped, never_attempted);
};

/// `tasks:delete`, `tasks:expedite` and `tasks:replay`
struct TasksChanged {
  std::uint64_t changed = 0;
  std::uint64_t skipped = 0;
  std::uint64_t missing = 0;
  SLUICE_RESPONSE_FIELDS(changed, skipped, missing);
};

struct QueueFailure {
  std::string task;
  std::string time;
  std::string message;
  std::string text;
  std::optional<std::int64_t> http_status;
  std::optional<TargetResponse> response;
  std::optional<std::string> key;
  SLUICE_RESPONSE_FIELDS(task, time, message, text, http_status, response, key);
};

/// `explain` of a queue, and a row of `overview` and `wait`.
struct Queue {
  std::string name;
  std::string state;
  std::string now;
  std::string summary;
  std::vector<Reason> waits;
  std::uint64_t tasks = 0;
  std::int64_t in_flight = 0;
  double max_dispatches_per_second = 0;
  std::int64_t max_concurrent_dispatches = 0;
  double effective_rate = 0;
  std::uint64_t executed_last_minute = 0;
  std::uint64_t dead_letters = 0;
  Added<std::string> status;
  Added<std::vector<Reason>> warnings;
  Added<double> configured_rate;
  std::optional<std::string> next_schedule_time;
  std::optional<QueueFailure> last_failure;
  std::optional<std::uint64_t> key_count;
  std::optional<std::vector<Key>> limited_keys;
  std::optional<std::uint64_t> failing_key_count;
  std::optional<std::vector<std::string>> failing_keys;  // some of them
  // A shard sends its sort key and row number, which the merged overview replaces with its name.
  std::optional<std::uint64_t> rank;
  std::optional<std::uint64_t> position;
  std::optional<std::string> shard;
  SLUICE_RESPONSE_FIELDS(name, state, now, summary, waits, tasks, in_flight,
                         max_dispatches_per_second, max_concurrent_dispatches, effective_rate,
                         executed_last_minute, dead_letters, status, warnings, configured_rate,
                         next_schedule_time, last_failure, key_count, limited_keys,
                         failing_key_count, failing_keys, rank, position, shard);
};

/// `dead-letters:list`
struct DeadLetterPage {
  std::vector<DeadLetter> dead_letters;
  std::optional<std::string> next_page_token;
  std::optional<std::vector<std::string>> not_found;
  SLUICE_RESPONSE_FIELDS(dead_letters, next_page_token, not_found);
};

struct DeadLetterGroup {
  std::string cause;
  std::string text;
  std::uint64_t count = 0;
  std::string first_end_time;
  std::string last_end_time;
  DeadLetter example;
  std::optional<std::int64_t> http_status;
  SLUICE_RESPONSE_FIELDS(cause, text, count, first_end_time, last_end_time, example, http_status);
};

/// `dead-letters:groups`
struct DeadLetterGroups {
  std::uint64_t count = 0;
  std::vector<DeadLetterGroup> groups;
  std::optional<std::uint64_t> other_count;
  SLUICE_RESPONSE_FIELDS(count, groups, other_count);
};

struct RedrivenTask {
  std::string id;
  std::string name;
  SLUICE_RESPONSE_FIELDS(id, name);
};

/// `dead-letters:redrive`
struct DeadLettersRedriven {
  std::uint64_t redriven = 0;
  std::vector<std::string> name_taken;
  std::vector<RedrivenTask> tasks;
  std::optional<std::vector<std::string>> not_found;
  SLUICE_RESPONSE_FIELDS(redriven, name_taken, tasks, not_found);
};

/// `dead-letters:delete`
struct DeadLettersDeleted {
  std::uint64_t deleted = 0;
  Added<std::vector<std::string>> deleted_tasks;
  std::optional<std::vector<std::string>> not_found;
  SLUICE_RESPONSE_FIELDS(deleted, deleted_tasks, not_found);
};

}  // namespace sluice::responses
