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
  /// When the attempt began.
  std::string dispatch_time;
  /// How long the attempt took.
  double latency_seconds = 0;
  /// The result as a google.rpc.Code, such as 4 (DEADLINE_EXCEEDED) or 14 (UNAVAILABLE).
  std::int64_t code = 0;
  /// The status of the response. It is missing if there was no response.
  std::optional<std::int64_t> http_status;
  /// The start of the response, if the server has kept it.
  std::optional<TargetResponse> response;
  /// True if the response is left out because it equals that of the previous attempt.
  std::optional<bool> same_response;
  /// Where the attempt was sent, after the URL of its key and the overrides of its queue. It has no
  /// user or password, and is cut after 256 bytes. It has only the scheme, host and port after a
  /// redirect, and in the history of a queue without history=full. Older attempts may lack it.
  std::optional<std::string> url;
  /// Why there was no response. Older attempts may lack it.
  std::optional<std::string> error;
  SLUICE_RESPONSE_FIELDS(dispatch_time, latency_seconds, code, http_status, response, same_response,
                         url, error);
};

struct AttemptStatus {
  /// The result as a google.rpc.Code, where 0 means success.
  std::int64_t code = 0;
  /// The result in words.
  std::string message;
  SLUICE_RESPONSE_FIELDS(code, message);
};

struct LastAttempt {
  /// When the attempt was due.
  std::string schedule_time;
  /// When the attempt began.
  std::string dispatch_time;
  /// When the attempt ended. It is missing while the attempt is in flight.
  std::optional<std::string> response_time;
  /// How the attempt ended. It is missing while the attempt is in flight.
  std::optional<AttemptStatus> response_status;
  SLUICE_RESPONSE_FIELDS(schedule_time, dispatch_time, response_time, response_status);
};

struct DeadLetter {
  /// The id of the dead letter, for the field ids of the dead-letters calls. It is not the task id.
  std::string id;
  /// The full name of the task: projects/P/locations/L/queues/Q/tasks/T.
  std::string name;
  /// When the task was created.
  std::string create_time;
  /// When the task became a dead letter.
  std::string end_time;
  /// The number of attempts that were sent, whether or not they got a response.
  std::int64_t dispatch_count = 0;
  /// The number of attempts that got a response. As in Cloud Tasks, a 5xx response counts only if
  /// it came from App Engine.
  std::int64_t response_count = 0;
  /// The HTTP method of the task, such as POST.
  std::string method;
  /// The URL with which the task was created.
  std::string url;
  /// The most recent failed attempts, oldest first.
  std::vector<FailedAttempt> attempts;
  /// Identifies the group of dead letters that failed in the same way, as in dead-letters:groups.
  std::string cause;
  /// The last failure in words, with the start of the response if the caller may read it.
  std::string text;
  /// The status message of the last attempt, or the reason why there is none.
  std::string last_message;
  /// The Sluice-Key of the task, or HOST:PORT of its destination if it has none.
  std::string key;
  /// The headers of the task, by name. Only the view FULL has them.
  std::optional<std::map<std::string, std::string>> headers;
  /// Whether the task is sent with an OIDC or OAuth token. Only the view FULL has it.
  std::optional<bool> has_token;
  /// How long an attempt may take, such as 600s. Only the view FULL has it.
  std::optional<std::string> dispatch_deadline;
  /// The body of the task, in base64. Only the view FULL has it.
  /// @schema "format": "byte"
  std::optional<std::string> body;
  /// Where the last attempt that has ended was sent, in the form of the url of a failed attempt. It
  /// is missing if that is not known.
  std::optional<std::string> sent_url;
  /// True if the task ended because the queue's option no-retry lists the status of its response.
  std::optional<bool> no_retry;
  /// The webhook-id header with which the task was created, if it has one.
  std::optional<std::string> own_webhook_id;
  /// If a redrive has created the task, the full name that it had at first.
  std::optional<std::string> redriven_from;
  SLUICE_RESPONSE_FIELDS(id, name, create_time, end_time, dispatch_count, response_count, method,
                         url, attempts, cause, text, last_message, key, headers, has_token,
                         dispatch_deadline, body, sent_url, no_retry, own_webhook_id,
                         redriven_from);
};

struct KeySettings {
  /// Whether the key is paused.
  bool paused = false;
  /// The URL that replaces those of the key's tasks.
  std::optional<std::string> url;
  /// The signing secret, as in the header Sluice-Sign.
  std::optional<std::string> sign;
  /// The rate limit, such as 5/s, 30/m or 10/h.
  std::optional<std::string> rate;
  /// How many attempts may start at once.
  std::optional<std::int64_t> burst;
  /// The maximum number of attempts in flight.
  std::optional<std::int64_t> concurrency;
  SLUICE_RESPONSE_FIELDS(paused, url, sign, rate, burst, concurrency);
};

struct KeyError {
  /// When the attempt failed.
  std::string time;
  /// The failure in words, such as HTTP 503.
  std::string text;
  /// The status of the response. It is missing if there was no response.
  std::optional<std::int64_t> http_status;
  SLUICE_RESPONSE_FIELDS(time, text, http_status);
};

struct KeyHealth {
  /// Whether the key's attempts have failed for ten minutes without a success. It is false while
  /// the key is paused.
  bool failing = false;
  /// When the current run of failures began. It is set from the first failure on, and is missing if
  /// the last attempt succeeded.
  std::optional<std::string> failing_since;
  /// If the key is ordered and its oldest task has failed, the time of that task's first attempt.
  std::optional<std::string> blocked_since;
  /// When an attempt last succeeded, if the server knows.
  std::optional<std::string> last_success;
  /// The most recent failure, even if an attempt has succeeded since.
  std::optional<KeyError> last_error;
  SLUICE_RESPONSE_FIELDS(failing, failing_since, blocked_since, last_success, last_error);
};

/// A row of `keys:list`.
struct Key {
  /// The Sluice-Key of the tasks, or HOST:PORT of the destination for tasks without one.
  std::string key;
  /// The number of tasks that have not ended.
  std::uint64_t tasks = 0;
  /// The number of attempts in flight.
  std::int64_t in_flight = 0;
  /// The average age of the attempts in flight.
  double in_flight_seconds = 0;
  /// The rate limit that applies to the key, in attempts per second.
  double configured_rate = 0;
  /// The attempts per second that the key may start now. It is below configured_rate while the key
  /// is throttled.
  double effective_rate = 0;
  /// How many attempts may start at once.
  std::int64_t burst = 0;
  /// The maximum number of attempts in flight.
  std::int64_t concurrency = 0;
  /// Whether the key's tasks are sent one at a time, in the order of their creation.
  bool ordered = false;
  /// The main reason why the key is not sending. The list is empty if nothing holds it back.
  std::vector<Reason> waits;
  /// The first of these that applies:
  /// - PAUSED: the key is paused.
  /// - FAILING: its attempts have failed for ten minutes without a success.
  /// - BLOCKED: it is ordered, and other tasks wait behind its oldest one, which has failed.
  /// - ERRORS: its last attempt has failed.
  /// - HEALTHY: none of the above.
  std::string status;
  /// The number of dead letters.
  std::uint64_t dead_letters = 0;
  /// What has been set with keys:update and keys:pause.
  KeySettings settings;
  /// The recent successes and failures.
  KeyHealth health;
  SLUICE_RESPONSE_FIELDS(key, tasks, in_flight, in_flight_seconds, configured_rate, effective_rate,
                         burst, concurrency, ordered, waits, status, dead_letters, settings,
                         health);
};

/// `keys:list`
struct KeyPage {
  /// The server's time, to which the other times refer.
  std::string now;
  /// Whether flow control is in effect for the queue.
  bool flow_control = false;
  /// The keys of this page, in the order of their names unless the request has recent.
  std::vector<Key> keys;
  /// The page_token of the next page. It is missing from the last page.
  std::optional<std::string> next_page_token;
  /// The number of failing keys in the whole queue.
  std::uint64_t failing_count = 0;
  /// The number of tasks in the queue that the server has not assigned to a key. The settings of
  /// keys do not apply to them.
  std::uint64_t unattributed = 0;
  /// Whether the server keeps a history. It is only set if the request has recent.
  std::optional<bool> history_enabled;
  /// The time from which deliveries are known. It is only set if the request has recent, and the
  /// history is not empty.
  std::optional<std::string> kept_since;
  SLUICE_RESPONSE_FIELDS(now, flow_control, keys, next_page_token, failing_count, unattributed,
                         history_enabled, kept_since);
};

/// `keys:update`, `keys:pause`, `keys:resume`, `keys:retry` and `keys:erase`
struct KeyChanged {
  /// The server's time, to which the other times refer.
  std::string now;
  /// The key after this call.
  Key key;
  /// The number of tasks in backoff that keys:retry has made due in this call.
  std::uint64_t made_due = 0;
  /// The number of dead letters that keys:retry has returned to the queue in this call.
  std::uint64_t redriven = 0;
  /// The number of tasks that keys:erase has removed in this call.
  std::uint64_t erased_tasks = 0;
  /// The number of dead letters that keys:erase has removed in this call.
  std::uint64_t erased_dead_letters = 0;
  /// The number of history entries that keys:erase has removed in this call.
  std::uint64_t erased_history = 0;
  /// The number of dead letters that keys:retry left out because another task has their name.
  std::uint64_t name_taken = 0;
  /// The number of dead letters that keys:retry left out because a replay has copied them.
  std::uint64_t already_replayed = 0;
  /// The number of tasks and dead letters that the action left out because their key is not known.
  std::uint64_t unattributed = 0;
  /// Effects of the action that you might not expect, in words.
  std::vector<std::string> notes;
  /// If it is present, the action is unfinished. Repeat the call with it as page_token, and add up
  /// the counts.
  std::optional<std::string> next_page_token;
  SLUICE_RESPONSE_FIELDS(now, key, made_due, redriven, erased_tasks, erased_dead_letters,
                         erased_history, name_taken, already_replayed, unattributed, notes,
                         next_page_token);
};

/// `tasks:erase-progress` and `messages:erase-progress`
struct ErasureProgress {
  /// The number of calls that are erasing from the queue or topic. The other fields are their sums.
  std::uint64_t running = 0;
  /// How many tasks, dead letters and entries of the history, or how many messages, they have read.
  std::uint64_t read = 0;
  /// How many of these they have erased.
  std::uint64_t erased = 0;
  SLUICE_RESPONSE_FIELDS(running, read, erased);
};

/// `tasks:erase`
struct TaskErased {
  /// The number of waiting tasks that were removed, including copies.
  std::uint64_t erased_tasks = 0;
  /// The number of dead letters that were removed.
  std::uint64_t erased_dead_letters = 0;
  /// The number of history entries that were removed.
  std::uint64_t erased_history = 0;
  /// The requested ids of which the server has no record.
  std::optional<std::vector<std::string>> not_found;
  /// When the sweep that removes the bytes from the disk is due to begin. A further erasure can
  /// postpone it. It is unset if the server keeps its data in memory.
  std::optional<std::string> sweep_time;
  /// If the queue has results, a sentence that names their topic, where they are not erased.
  std::optional<std::string> note;
  SLUICE_RESPONSE_FIELDS(erased_tasks, erased_dead_letters, erased_history, not_found, sweep_time,
                         note);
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
  /// The headers of the task, by name.
  std::map<std::string, std::string> headers;
  /// The body of the task, in base64.
  /// @schema "format": "byte"
  std::string body;
  SLUICE_RESPONSE_FIELDS(headers, body);
};

/// Why a search has found a task.
struct TextMatch {
  /// How the text matches.
  /// - ID: it is the id or the name of the task, or the id of the task that this one is a copy of.
  /// - HASHED_ID: it is the task-id from which the sink has computed that id.
  /// - WEBHOOK_ID: it is the task's webhook-id.
  /// - NAME: it is a part of the task's id, or the start of an id that is generated or hashed.
  /// - URL: it is a part of the task's URL.
  /// - BODY: it is a part of the task's body.
  std::string field;
  /// Whether the field is ID, HASHED_ID or WEBHOOK_ID. Exact matches come before all others.
  bool exact = false;
  /// The part of the body around the text, if the field is BODY.
  std::optional<std::string> excerpt;
  SLUICE_RESPONSE_FIELDS(field, exact, excerpt);
};

/// `explain` of a task, and a row of `tasks:list`.
struct Task {
  /// The full name of the task: projects/P/locations/L/queues/Q/tasks/T. The history entry of a
  /// purge has the name of the queue instead.
  std::string name;
  /// Why the task is waiting, or how it ended, in words.
  std::string summary;
  /// The reasons why the task is waiting. The list is empty if it has ended or is about to be sent.
  std::vector<Reason> waits;
  /// The number of attempts that were sent, whether or not they got a response.
  std::int64_t dispatch_count = 0;
  /// Where the task is in its life:
  /// - SCHEDULED: its first attempt is due later.
  /// - DUE: its first attempt is due, but has not begun.
  /// - IN_FLIGHT: an attempt is in flight.
  /// - RETRYING: an attempt has failed, and the task waits for the next one.
  /// - COMPLETED: an attempt has succeeded.
  /// - DELETED: it was deleted.
  /// - PURGED: this entry stands for all tasks that one purge removed.
  /// - EXPIRED: it outlived the queue's task_ttl.
  /// - EXHAUSTED: its last permitted attempt has failed, or no-retry lists its status.
  /// - DEAD_LETTER: it has failed permanently, and is known only from its dead letter. If the
  /// history
  ///   also has the task, the state is EXHAUSTED or EXPIRED, and dead_letter is set.
  std::string state;
  /// The HTTP method, such as POST. It is empty if the history has not kept the request.
  std::string method;
  /// The URL of the task. It is empty if the history has not kept the request.
  std::string url;
  /// When the task was created.
  std::string create_time;
  /// The most recent failed attempts, oldest first. A history entry has the first one and the last
  /// seven, without their responses.
  std::vector<FailedAttempt> attempts;
  /// The server's time, to which the other times refer.
  std::optional<std::string> now;
  /// When the next attempt is due, or when the current or last one was.
  std::optional<std::string> schedule_time;
  /// The number of attempts that got a response. As in Cloud Tasks, a 5xx response counts only if
  /// it came from App Engine.
  std::optional<std::int64_t> response_count;
  /// How long an attempt may take, such as 10m.
  std::optional<std::string> dispatch_deadline;
  /// When the first attempt began.
  std::optional<std::string> first_dispatch_time;
  /// The most recent attempt, which may be in flight.
  std::optional<LastAttempt> last_attempt;
  /// The Sluice-Key of the task, or HOST:PORT of its destination if it has none.
  std::optional<std::string> key;
  /// When the task ended.
  std::optional<std::string> end_time;
  /// How long the last attempt of a finished task took.
  std::optional<double> latency_seconds;
  /// The status of the response to the last attempt of a finished task.
  std::optional<std::int64_t> http_status;
  /// The dead letter of the task, if there is one and the caller may list dead letters.
  std::optional<DeadLetter> dead_letter;
  /// The id of the task's history entry, for the field ids of tasks:replay.
  std::optional<std::string> history_id;
  /// HOST:PORT of the destination of a finished task.
  std::optional<std::string> destination;
  /// Whether the history has kept the request, so that tasks:replay can send it again.
  std::optional<bool> replayable;
  /// In the history entry of a purge, the number of tasks that it removed.
  std::optional<std::uint64_t> purged_tasks;
  /// The webhook-id header of a finished task that was signed or had its own.
  std::optional<std::string> webhook_id;
  /// The headers and body of a finished task. Only tasks:find returns them, if the history has kept
  /// them and the caller has the permission cloudtasks.tasks.fullView.
  std::optional<KeptRequest> request;
  /// Why the task was found. Only the results of a search have this field.
  std::optional<TextMatch> match;
  /// Where the last attempt that has ended was sent, in the form of the url of a failed attempt. It
  /// is missing if that is not known.
  std::optional<std::string> sent_url;
  /// True if the task ended because the queue's option no-retry lists the status of its response.
  std::optional<bool> no_retry;
  /// The webhook-id header with which the task was created, if it has one.
  std::optional<std::string> own_webhook_id;
  /// Has EXPIRES_BEFORE_DUE if the queue's `task_ttl` ends before the task's schedule time.
  std::optional<std::vector<Reason>> warnings;
  /// If a redrive has created this task, the full name that the task had at first.
  std::optional<std::string> redriven_from;
  /// If the task has failed and was redriven under another name, the full name of the latest such
  /// task. Only explain returns it.
  std::optional<std::string> redriven_as;
  /// True if the task has failed, and was since redriven or created again under its name. Only
  /// tasks:history returns it, and not in a search.
  std::optional<bool> redriven;
  /// True if `url` is the URL of the task's key, which replaces the task's own.
  std::optional<bool> has_key_url;
  SLUICE_RESPONSE_FIELDS(name, summary, waits, dispatch_count, state, method, url, create_time,
                         attempts, now, schedule_time, response_count, dispatch_deadline,
                         first_dispatch_time, last_attempt, key, end_time, latency_seconds,
                         http_status, dead_letter, history_id, destination, replayable,
                         purged_tasks, webhook_id, request, match, sent_url, no_retry,
                         own_webhook_id, warnings, redriven_from, redriven_as, redriven,
                         has_key_url);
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

/// How far a search has looked.
struct SearchExtent {
  /// Sentences that say what all calls of the search have covered so far, and what they had to
  /// skip.
  std::string summary;
  /// The number of tasks that this call has compared with the text.
  std::uint64_t tasks_read = 0;
  /// Whether bodies were searched, which needs the permission cloudtasks.tasks.fullView.
  bool bodies = false;
  /// Whether the server keeps a history. It is absent if this call has not reached the history.
  std::optional<bool> history_enabled;
  /// The time at which the history begins, if this call has reached it and it is not empty.
  std::optional<std::string> kept_since;
  SLUICE_RESPONSE_FIELDS(summary, tasks_read, bodies, history_enabled, kept_since);
};

/// `tasks:search`
struct SearchedTasks {
  /// The server's time.
  std::string now;
  /// The matching tasks. All exact matches come before the partial ones, also across pages. Within
  /// each kind, waiting tasks come first, then dead letters, and then the history, newest first.
  std::vector<Task> tasks;
  /// How far the search has looked.
  SearchExtent searched;
  /// Pass this as page_token to continue the search. It is absent once the search is complete.
  std::optional<std::string> next_page_token;
  SLUICE_RESPONSE_FIELDS(now, tasks, searched, next_page_token);
};

/// `tasks:history`
struct TaskHistory {
  /// The server's time, to which the other times refer.
  std::string now;
  /// Whether the server keeps a history. If not, an empty page says nothing about what was sent.
  bool enabled = false;
  /// The finished tasks of this page, newest first.
  std::vector<Task> tasks;
  /// When the history begins: no entry is older. It is missing if the history is empty.
  std::optional<std::string> kept_since;
  /// The page_token of the next page. It is missing from the last page.
  std::optional<std::string> next_page_token;
  /// How far the search has looked, if the request has the field search.
  std::optional<SearchExtent> searched;
  SLUICE_RESPONSE_FIELDS(now, enabled, tasks, kept_since, next_page_token, searched);
};

/// `tasks:find`
struct FoundTasks {
  /// The server's time, to which the other times refer.
  std::string now;
  /// The latest task with this id in each queue whose tasks the caller may list.
  std::vector<Task> tasks;
  /// The shards that could not be searched.
  std::optional<std::vector<UnavailableShard>> unavailable_shards;
  /// The tasks that a replay or a redrive has created from them under another id, oldest first.
  std::vector<Task> copies;
  /// Whether the server keeps a history, in which finished tasks can be found.
  std::optional<bool> history_enabled;
  /// When the history begins. Tasks that ended earlier are found only if they are dead letters.
  std::optional<std::string> kept_since;
  SLUICE_RESPONSE_FIELDS(now, tasks, unavailable_shards, copies, history_enabled, kept_since);
};

/// `tasks:select`
struct SelectedTasks {
  /// Up to 500 ids to pass to the call of the action. They are task ids for a delete or an
  /// expedite, ids of dead letters for a redrive, and values of history_id for a replay.
  std::vector<std::string> ids;
  /// The number of matching tasks that a replay leaves out because the history has not kept their
  /// request.
  std::uint64_t without_request = 0;
  /// The number of matching tasks that a replay leaves out because an earlier replay created them.
  std::uint64_t earlier_replays = 0;
  /// The page_token of the next page. It is missing from the last page.
  std::optional<std::string> next_page_token;
  /// The number of exhausted or expired tasks that a replay leaves out because it selects completed
  /// tasks, as it does without an outcome.
  std::optional<std::uint64_t> failed;
  /// For a replay, when the history begins, if that is after the start of the time range.
  std::optional<std::string> kept_since;
  /// How many of the ids the action will skip: dead letters whose task name is in use, or tasks
  /// that were already replayed with this replay_id.
  std::optional<std::uint64_t> will_be_skipped;
  /// For an expedite, how many of the ids are tasks that wait for their first attempt.
  std::optional<std::uint64_t> never_attempted;
  /// The number of exhausted or expired tasks that a replay of such tasks leaves out, because they
  /// were redriven or a later task has taken their name. A task counts once for each such failure.
  std::optional<std::uint64_t> redriven;
  /// The number of exhausted or expired tasks that a replay of such tasks leaves out, because they
  /// are dead letters, which only a redrive sends.
  std::optional<std::uint64_t> dead_letters_left_out;
  SLUICE_RESPONSE_FIELDS(ids, without_request, earlier_replays, next_page_token, failed, kept_since,
                         will_be_skipped, never_attempted, redriven, dead_letters_left_out);
};

/// `tasks:delete`, `tasks:expedite` and `tasks:replay`
struct TasksChanged {
  /// The number of tasks that were deleted, made due or replayed.
  std::uint64_t changed = 0;
  /// The number of tasks that had already ended or, for a replay, were already replayed with this
  /// replay_id.
  std::uint64_t skipped = 0;
  /// For a replay, the number of ids whose entry or request is no longer in the history.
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

struct TroubledKey {
  std::string key;
  /// BLOCKED, ERRORS or PAUSED, as in keys:list, or UNRESPONSIVE if its requests hang. For ERRORS,
  /// the key must have tasks, and a single failure does not count within a minute of a success. For
  /// UNRESPONSIVE, the requests must have been open for ten seconds on average. For PAUSED, the key
  /// must have tasks.
  std::string status;
  SLUICE_RESPONSE_FIELDS(key, status);
};

/// `explain` of a queue, and a row of `overview` and `wait`.
struct Queue {
  std::string name;
  std::string state;
  std::string now;
  std::string summary;
  /// Why the queue's next task is waiting, or NO_TASKS.
  std::vector<Reason> waits;
  std::uint64_t tasks = 0;
  std::int64_t in_flight = 0;
  double max_dispatches_per_second = 0;
  std::int64_t max_concurrent_dispatches = 0;
  /// The rate limit after throttling. One throttled key does not lower it while other keys work.
  double effective_rate = 0;
  std::uint64_t executed_last_minute = 0;
  std::uint64_t dead_letters = 0;
  /// The queue's health, as docs/reference/admin-api.md defines it. Requests hang if their average
  /// age exceeds four times the recent latency plus three seconds. A failed attempt stops counting
  /// after two hours or a restart, or after five minutes if the queue is empty. Unless it has a
  /// failing key, an empty queue is healthy sooner if at most 100 tasks used up their retries, and
  /// at least ten times as many succeeded.
  std::string status;
  std::vector<Reason> warnings;
  double configured_rate = 0;
  std::optional<std::string> next_schedule_time;
  std::optional<QueueFailure> last_failure;
  /// The number of recent attempts on which the status is based, which is at most 20.
  std::int64_t recent_attempts = 0;
  /// How many of the recent attempts failed.
  std::int64_t recent_failures = 0;
  /// The User-Agent with which the queue sends HTTP tasks, if its option user-agent sets one.
  std::optional<std::string> user_agent;
  /// The header lines that apply. Only `explain` returns them.
  std::optional<std::vector<HeaderLine>> header_lines;
  /// The total number of keys.
  std::optional<std::uint64_t> key_count;
  /// Up to five keys that are being held back.
  std::optional<std::vector<Key>> limited_keys;
  /// The number of keys whose attempts have failed for ten minutes without a success.
  std::optional<std::uint64_t> failing_key_count;
  std::optional<std::vector<std::string>> failing_keys;  // some of them
  /// The number of other keys whose tasks do not get through. It may be too low if there are many.
  std::optional<std::uint64_t> troubled_key_count;
  /// Up to ten of them, the most urgent first. After a restart, a key may be missing until its next
  /// task is due. If the queue has more keys than fit in memory, a restart can also hide a paused
  /// key.
  std::optional<std::vector<TroubledKey>> troubled_keys;
  // A shard sends its sort key and row number, which the merged overview replaces with its name.
  std::optional<std::uint64_t> rank;
  std::optional<std::uint64_t> position;
  std::optional<std::string> shard;
  SLUICE_RESPONSE_FIELDS(name, state, now, summary, waits, tasks, in_flight,
                         max_dispatches_per_second, max_concurrent_dispatches, effective_rate,
                         executed_last_minute, dead_letters, status, warnings, configured_rate,
                         next_schedule_time, last_failure, recent_attempts, recent_failures,
                         user_agent, header_lines, key_count, limited_keys, failing_key_count,
                         failing_keys, troubled_key_count, troubled_keys, rank, position, shard);
};

/// `dead-letters:list`
struct DeadLetterPage {
  /// The dead letters of this page, in the order in which their tasks ended.
  std::vector<DeadLetter> dead_letters;
  /// The page_token of the next page. It is missing from the last page.
  std::optional<std::string> next_page_token;
  /// The values of the request's ids or tasks for which there is no dead letter. It is present only
  /// if the listing has a single page.
  std::optional<std::vector<std::string>> not_found;
  /// The number of dead letters that the queue has lost to limits.dead_letters_max or
  /// limits.dead_letter_bytes_max since the server started. It is missing if there are none.
  std::optional<std::uint64_t> dropped;
  SLUICE_RESPONSE_FIELDS(dead_letters, next_page_token, not_found, dropped);
};

struct DeadLetterGroup {
  /// Identifies the group. Pass it as cause to select the group's dead letters.
  std::string cause;
  /// The last failure of the example, in words.
  std::string text;
  /// The number of dead letters in the group.
  std::uint64_t count = 0;
  /// When the oldest of them became a dead letter.
  std::string first_end_time;
  /// When the newest of them became a dead letter.
  std::string last_end_time;
  /// The newest dead letter of the group.
  DeadLetter example;
  /// The status of the last response. It is missing if there was no response.
  std::optional<std::int64_t> http_status;
  SLUICE_RESPONSE_FIELDS(cause, text, count, first_end_time, last_end_time, example, http_status);
};

/// `dead-letters:groups`
struct DeadLetterGroups {
  /// The number of dead letters that match the request.
  std::uint64_t count = 0;
  /// The 50 largest groups, largest first.
  std::vector<DeadLetterGroup> groups;
  /// The number of matching dead letters that are in none of these groups.
  std::optional<std::uint64_t> other_count;
  /// The number of dead letters that the queue has lost to limits.dead_letters_max or
  /// limits.dead_letter_bytes_max since the server started. It is missing if there are none.
  std::optional<std::uint64_t> dropped;
  /// False if the call has stopped early, so that the counts cover only the oldest dead letters.
  std::optional<bool> is_complete;
  /// Pass this to a redrive or a delete, so that it affects only dead letters that were counted. It
  /// is missing if there are none.
  std::optional<std::string> through;
  SLUICE_RESPONSE_FIELDS(count, groups, other_count, dropped, is_complete, through);
};

struct RedrivenTask {
  /// The id that the dead letter had.
  std::string id;
  /// The full name of the new task. It differs from the old name if that was generated.
  std::string name;
  SLUICE_RESPONSE_FIELDS(id, name);
};

/// `dead-letters:redrive`
struct DeadLettersRedriven {
  /// The number of dead letters that were returned to the queue.
  std::uint64_t redriven = 0;
  /// The ids of the dead letters that remain because another task has their name.
  std::vector<std::string> name_taken;
  /// The first 1,000 tasks that were created.
  std::vector<RedrivenTask> tasks;
  /// The values of the request's ids or tasks for which there is no dead letter.
  std::optional<std::vector<std::string>> not_found;
  /// The ids of the dead letters that remain because a copy of their task has taken over.
  std::optional<std::vector<std::string>> already_replayed;
  SLUICE_RESPONSE_FIELDS(redriven, name_taken, tasks, not_found, already_replayed);
};

/// `dead-letters:delete`
struct DeadLettersDeleted {
  /// The number of dead letters that were deleted.
  std::uint64_t deleted = 0;
  /// The full task names of the first 1,000 of them.
  std::vector<std::string> deleted_tasks;
  /// The values of the request's ids or tasks for which there is no dead letter.
  std::optional<std::vector<std::string>> not_found;
  SLUICE_RESPONSE_FIELDS(deleted, deleted_tasks, not_found);
};

}  // namespace sluice::responses
