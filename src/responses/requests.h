// SPDX-License-Identifier: Apache-2.0
#pragma once

// The request bodies of the admin API. The commands fill them in, the handlers read them, and
// openapi.py describes them. README.md explains how to add a field.

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "responses/fields.h"

namespace sluice::requests {

/// The value of an Unchecked field, exactly as the client sent it.
struct UncheckedValue {
  /// If the field is unset, this is a discarded value, which has none of the JSON types.
  nlohmann::json json = nlohmann::json::value_t::discarded;

  [[nodiscard]] bool is_set() const { return !json.is_discarded(); }
};

/// An optional field whose type the handler checks, instead of the parser. Use it if the error
/// message has to state a limit or quote the value, or if the handler accepts other types besides
/// `T`. Commands and the OpenAPI document treat the field as a `T`.
template <typename T>
struct Unchecked : UncheckedValue {
  Unchecked() = default;
  // NOLINTNEXTLINE(google-explicit-constructor): a command assigns a plain value
  Unchecked(const T& value) { json = value; }
};

/// Marks an optional or unchecked field without which the handler refuses the request.
template <typename Field>
using Required = Field;

// Fields that several requests have. A field without a comment gets the description of its alias.

/// The full name of the queue: projects/P/locations/L/queues/Q.
using QueueField = std::string;
/// The full name of the subscription: projects/P/subscriptions/S.
using SubscriptionField = Required<Unchecked<std::string>>;
/// The Sluice-Key of the tasks.
/// @schema "minLength": 1
using KeyField = std::string;
/// Selects only this Sluice-Key. A request without it selects all keys.
/// @schema "minLength": 1
using KeyFilter = std::optional<std::string>;
/// The maximum number of entries in the page.
/// @schema "minimum": 1, "maximum": 1000
using PageSize = Unchecked<std::int64_t>;
/// The next_page_token of the previous response.
using PageToken = std::optional<std::string>;
/// How the tasks ended.
/// @schema "enum": ["COMPLETED", "DELETED", "PURGED", "EXPIRED", "EXHAUSTED"]
using Outcome = std::optional<std::string>;
/// The start of the time range, which is inclusive. A plain date means midnight UTC.
/// @schema "format": "date-time"
using RangeStart = std::optional<std::string>;
/// The end of the time range, which is exclusive. A plain date means midnight UTC.
/// @schema "format": "date-time"
using RangeEnd = std::optional<std::string>;
/// The ids of dead letters, from dead-letters:list or tasks:select. For task ids, use tasks.
/// @schema "minItems": 1, "maxItems": 1000
using LetterIds = Unchecked<std::vector<std::string>>;
/// Several ids, each as in the field id. An empty list only starts a sweep.
/// @schema "maxItems": 40000
using ErasedIds = Unchecked<std::vector<std::string>>;
/// Selects tasks that ended at this time or later. A plain date means midnight UTC.
/// @schema "format": "date-time"
using EndedFrom = std::optional<std::string>;
/// Selects tasks that ended before this time. A plain date means midnight UTC.
/// @schema "format": "date-time"
using EndedBefore = std::optional<std::string>;
/// The HTTP status of the last attempt, or 0 for no response.
using LastStatus = Unchecked<std::int64_t>;
/// Selects the dead letters of the tasks with these ids.
/// @schema "minItems": 1, "maxItems": 1000
using LetterTasks = Unchecked<std::vector<std::string>>;
/// Text in the task id, URL, body, error or a response.
using LetterText = std::optional<std::string>;
/// The cause of a group from dead-letters:groups.
using LetterCause = std::optional<std::string>;
/// Text in the message's data, ordering key or attributes, ignoring case, or the id of the message.
/// Attributes are searched as KEY=VALUE. The original id and the last failure of a dead letter
/// match only in full, and so do the names of its added attributes, unless the text has a =.
using MessageText = std::optional<std::string>;
/// Lets filter also match text that differs in white space, in the escapes of JSON, or in the case
/// of letters outside ASCII. Dead letters of tasks then also match by their key or own webhook-id.
/// Messages also match by attributes that are written as in "region: eu" or "region=eu kind=order".
using Loose = std::optional<bool>;
/// Lets the call stop after it has read 10,000 dead letters or 64 MiB of them. A count then has
/// is_complete set to false, and a page may be short or empty without being the last.
using PartialLetters = std::optional<bool>;
/// The id of the message after which the page begins.
using AfterMessage = std::optional<std::string>;

// Queues and tasks.

/// `queues:purge`
struct PurgeQueue {
  QueueField queue;
  /// Whether to cancel the attempts that are in flight.
  std::optional<bool> cancel_attempts;
  SLUICE_RESPONSE_FIELDS(queue, cancel_attempts);
};

/// `queues:delete-empty`
struct DeleteEmptyQueue {
  QueueField queue;
  SLUICE_RESPONSE_FIELDS(queue);
};

/// `tasks:list`
struct ListTasks {
  QueueField queue;
  /// Text in the task's id or URL.
  std::optional<std::string> filter;
  KeyFilter key;
  /// Selects only the tasks in this state. It is SCHEDULED, DUE, IN_FLIGHT or RETRYING. COMPLETED
  /// returns the last 100 tasks that succeeded since the server started, newest first.
  std::optional<std::string> state;
  /// The maximum number of tasks in the page. It can be up to 200, and the default is 50.
  Unchecked<std::int64_t> page_size;
  PageToken page_token;
  SLUICE_RESPONSE_FIELDS(queue, filter, key, state, page_size, page_token);
};

/// `tasks:webhook-ids`
struct GetWebhookIds {
  QueueField queue;
  /// The ids of waiting tasks.
  Required<Unchecked<std::vector<std::string>>> ids;
  SLUICE_RESPONSE_FIELDS(queue, ids);
};

/// `tasks:history`
struct ListHistory {
  QueueField queue;
  KeyFilter key;
  Outcome outcome;
  RangeStart from;
  RangeEnd before;
  PageSize page_size;
  PageToken page_token;
  /// Selects only the tasks that match this text, by the rules of tasks:search. Exact matches then
  /// come first, and a page has at most 200 tasks.
  /// @schema "minLength": 1, "maxLength": 1000
  std::optional<std::string> search;
  SLUICE_RESPONSE_FIELDS(queue, key, outcome, from, before, page_size, page_token, search);
};

/// `tasks:search`
struct SearchTasks {
  QueueField queue;
  /// A task's id, name or webhook-id, the task-id that the sink has hashed, or a part of a task's
  /// id, URL or body. Parts ignore the case of ASCII letters. The text is not a pattern, and may
  /// have up to 1,000 bytes.
  /// @schema "minLength": 1, "maxLength": 1000
  std::string text;
  KeyFilter key;
  /// The maximum number of tasks in the page.
  /// @schema "minimum": 1, "maximum": 200
  Unchecked<std::int64_t> page_size;
  PageToken page_token;
  SLUICE_RESPONSE_FIELDS(queue, text, key, page_size, page_token);
};

/// `tasks:find`
struct FindTasks {
  /// The id of a task, or the task-id from which the sink has computed it.
  std::string id;
  SLUICE_RESPONSE_FIELDS(id);
};

/// `tasks:select`
struct SelectTasks {
  QueueField queue;
  /// What the tasks are selected for.
  /// @schema "enum": ["replay", "redrive", "expedite", "delete"]
  std::string action;
  KeyFilter key;
  Outcome outcome;
  RangeStart from;
  RangeEnd before;
  /// The id of the planned replay. With it, the response counts the tasks that it would skip.
  /// @schema "pattern": "^[A-Za-z0-9_-]{1,64}$"
  std::optional<std::string> replay_id;
  PageToken page_token;
  SLUICE_RESPONSE_FIELDS(queue, action, key, outcome, from, before, replay_id, page_token);
};

/// `tasks:delete` and `tasks:expedite`
struct ChangeTasks {
  QueueField queue;
  /// Task ids, as tasks:select returns them for this action.
  /// @schema "minItems": 1, "maxItems": 500
  Required<Unchecked<std::vector<std::string>>> ids;
  SLUICE_RESPONSE_FIELDS(queue, ids);
};

/// `tasks:replay`
struct ReplayTasks {
  QueueField queue;
  /// Values of history_id, as tasks:select returns them for a replay. They are not task ids.
  /// @schema "minItems": 1, "maxItems": 500
  Required<Unchecked<std::vector<std::string>>> ids;
  /// A name for this replay. A task is replayed only once for each value.
  /// @schema "pattern": "^[A-Za-z0-9_-]{1,64}$"
  std::string replay_id;
  SLUICE_RESPONSE_FIELDS(queue, ids, replay_id);
};

// Keys.

/// `keys:list`
struct ListKeys {
  QueueField queue;
  KeyFilter key;
  /// Lists only failing keys.
  std::optional<bool> failing;
  /// Includes keys without tasks, such as those that have only dead letters or settings.
  std::optional<bool> idle;
  /// Lists the keys that have a successful delivery in the history, in no particular order. A page
  /// may be empty without being the last. With key, it returns that key if it has such a delivery,
  /// or if idle would return it. It cannot be combined with failing or idle.
  std::optional<bool> recent;
  PageSize page_size;
  PageToken page_token;
  SLUICE_RESPONSE_FIELDS(queue, key, failing, idle, recent, page_size, page_token);
};

/// `keys:update`. The handler accepts each setting as a string or as a number.
struct UpdateKey {
  QueueField queue;
  KeyField key;
  /// The URL that replaces those of the key's tasks.
  Unchecked<std::string> url;
  /// The signing secret, as in the header Sluice-Sign.
  Unchecked<std::string> sign;
  /// The rate limit, such as 5/s.
  Unchecked<std::string> rate;
  /// How many attempts may start at once.
  Unchecked<std::int64_t> burst;
  /// The maximum number of attempts in flight.
  Unchecked<std::int64_t> concurrency;
  /// The settings to remove: url, sign, rate, burst or concurrency.
  Unchecked<std::vector<std::string>> clear;
  PageToken page_token;
  SLUICE_RESPONSE_FIELDS(queue, key, url, sign, rate, burst, concurrency, clear, page_token);
};

/// `keys:pause`, `keys:resume`, `keys:retry` and `keys:erase`
struct ActOnKey {
  QueueField queue;
  KeyField key;
  PageToken page_token;
  SLUICE_RESPONSE_FIELDS(queue, key, page_token);
};

/// `tasks:erase`
struct EraseTask {
  QueueField queue;
  /// The last part of the task's name, the id that a sink was given, or a webhook-id. Set either
  /// this or ids.
  std::optional<std::string> id;
  ErasedIds ids;
  SLUICE_RESPONSE_FIELDS(queue, id, ids);
};

/// `tasks:erase-progress`
struct GetTaskErasureProgress {
  QueueField queue;
  SLUICE_RESPONSE_FIELDS(queue);
};

// Dead letters of tasks.

/// `dead-letters:list`
struct ListDeadLetters {
  QueueField queue;
  LetterIds ids;
  EndedFrom ended_from;
  EndedBefore ended_before;
  LastStatus last_status;
  LetterTasks tasks;
  LetterText filter;
  Loose loose;
  LetterCause cause;
  KeyFilter key;
  /// FULL adds the headers and the body.
  /// @schema "enum": ["BASIC", "FULL"]
  std::optional<std::string> view;
  PageSize page_size;
  PageToken page_token;
  PartialLetters allow_partial;
  SLUICE_RESPONSE_FIELDS(queue, ids, ended_from, ended_before, last_status, tasks, filter, loose,
                         cause, key, view, page_size, page_token, allow_partial);
};

/// `dead-letters:groups`
struct GroupDeadLetters {
  QueueField queue;
  EndedFrom ended_from;
  EndedBefore ended_before;
  LastStatus last_status;
  LetterTasks tasks;
  LetterText filter;
  Loose loose;
  LetterCause cause;
  KeyFilter key;
  PartialLetters allow_partial;
  SLUICE_RESPONSE_FIELDS(queue, ended_from, ended_before, last_status, tasks, filter, loose, cause,
                         key, allow_partial);
};

/// `dead-letters:redrive` and `dead-letters:delete`
struct ChangeDeadLetters {
  QueueField queue;
  LetterIds ids;
  EndedFrom ended_from;
  EndedBefore ended_before;
  LastStatus last_status;
  LetterTasks tasks;
  LetterText filter;
  Loose loose;
  LetterCause cause;
  /// Selects all dead letters of the queue.
  std::optional<bool> all;
  KeyFilter key;
  /// The value of through from dead-letters:groups. It is a filter that selects only the dead
  /// letters which that call has read.
  std::optional<std::string> through;
  /// Says that you have created corrected tasks in place of the dead letters, so that the overview
  /// counts them as redriven. Only dead-letters:delete accepts it.
  std::optional<bool> replaced;
  /// The new URL of the task. This field and the next four edit the task's request. Only
  /// dead-letters:redrive accepts them, and only if ids names exactly one dead letter.
  std::optional<std::string> url;
  /// The new HTTP method of the task, such as PUT.
  std::optional<std::string> method;
  /// Headers to add, or to put in place of those with the same name. Other headers stay.
  Unchecked<std::map<std::string, std::string>> headers;
  /// The names of the headers to remove.
  std::optional<std::vector<std::string>> remove_headers;
  /// The new body of the task, in base64. An empty text removes the body.
  /// @schema "format": "byte"
  std::optional<std::string> body;
  SLUICE_RESPONSE_FIELDS(queue, ids, ended_from, ended_before, last_status, tasks, filter, loose,
                         cause, all, key, through, replaced, url, method, headers, remove_headers,
                         body);
};

/// `dead-letters:unlock`
struct UnlockDeadLetter {
  QueueField queue;
  /// The id of the dead letter whose task name is to become free.
  std::string id;
  SLUICE_RESPONSE_FIELDS(queue, id);
};

// Messages.

/// `messages:peek`
struct PeekMessages {
  SubscriptionField subscription;
  AfterMessage after;
  /// The number of messages in the page, up to 1,000. The default is 10.
  PageSize page_size;
  MessageText filter;
  Loose loose;
  /// Selects the dead letters that came from the subscription with this full name.
  std::optional<std::string> source;
  /// Leaves out the dead letters that count in another subscription or have been redriven.
  std::optional<bool> distinct;
  SLUICE_RESPONSE_FIELDS(subscription, after, page_size, filter, loose, source, distinct);
};

/// `messages:tail`
struct TailMessages {
  /// The full name of the topic: projects/P/topics/T.
  std::string topic;
  AfterMessage after;
  PageSize page_size;
  MessageText filter;
  Loose loose;
  /// Selects the messages that a subscription with this filter would get.
  std::optional<std::string> subscription_filter;
  SLUICE_RESPONSE_FIELDS(topic, after, page_size, filter, loose, subscription_filter);
};

/// `messages:groups`
struct GroupMessages {
  SubscriptionField subscription;
  MessageText filter;
  Loose loose;
  /// Leaves out the dead letters that count in another subscription or have been redriven.
  std::optional<bool> distinct;
  SLUICE_RESPONSE_FIELDS(subscription, filter, loose, distinct);
};

/// `messages:redrive`, `messages:delete`, `messages:set-aside` and `messages:retry`
struct ChangeMessages {
  SubscriptionField subscription;
  /// Selects the messages with these ids.
  Unchecked<std::vector<std::string>> ids;
  /// Selects the dead letters that came from the subscription with this full name.
  std::optional<std::string> source;
  MessageText filter;
  Loose loose;
  /// Selects the whole backlog.
  std::optional<bool> all;
  /// Leaves out the messages that were published at this time or later.
  std::optional<std::string> published_before;
  /// The value of through from messages:groups. It leaves out what that call has not read.
  std::optional<std::string> through;
  /// Leaves out the dead letters that count in another subscription or have been redriven.
  std::optional<bool> distinct;
  /// Also redrives dead letters that have been redriven before. Only messages:redrive accepts it.
  std::optional<bool> again;
  /// Says that the caller has published these dead letters again itself, so that their copies in
  /// other subscriptions count as redriven. Only messages:delete accepts it.
  std::optional<bool> replaced;
  SLUICE_RESPONSE_FIELDS(subscription, ids, source, filter, loose, all, published_before, through,
                         distinct, again, replaced);
};

/// `messages:erase`
struct EraseMessage {
  /// The full name of the topic: projects/P/topics/T.
  std::string topic;
  /// The id that the message has in this topic. Set either this or ids.
  std::optional<std::string> id;
  ErasedIds ids;
  SLUICE_RESPONSE_FIELDS(topic, id, ids);
};

/// `messages:erase-progress`
struct GetMessageErasureProgress {
  /// The full name of the topic: projects/P/topics/T.
  std::string topic;
  SLUICE_RESPONSE_FIELDS(topic);
};

/// `messages:preview-seek`
struct PreviewSeek {
  SubscriptionField subscription;
  /// The time to seek to. Set either this or snapshot.
  /// @schema "format": "date-time"
  std::optional<std::string> time;
  /// The full name of the snapshot to seek to: projects/P/snapshots/S.
  std::optional<std::string> snapshot;
  SLUICE_RESPONSE_FIELDS(subscription, time, snapshot);
};

// Recurring jobs.

/// `jobs:list`
struct ListJobs {
  /// Selects only the jobs of this project.
  std::optional<std::string> project;
  /// Text in the job's name or description.
  std::optional<std::string> filter;
  /// Lists only failing jobs.
  std::optional<bool> failing;
  /// Lists only paused jobs, or together with failing, the jobs of both kinds.
  std::optional<bool> paused;
  PageToken page_token;
  SLUICE_RESPONSE_FIELDS(project, filter, failing, paused, page_token);
};

/// `jobs:preview`
struct PreviewJob {
  /// The schedule whose next runs are wanted.
  std::string schedule;
  /// The time zone in which the schedule is read.
  std::optional<std::string> time_zone;
  SLUICE_RESPONSE_FIELDS(schedule, time_zone);
};

/// `jobs:run`
struct RunJob {
  /// The full name of the job: projects/P/locations/L/jobs/J.
  std::string job;
  SLUICE_RESPONSE_FIELDS(job);
};

// Summaries of queues and subscriptions.

/// `overview`
struct GetOverview {
  /// What to list: queues, which is the default, or subscriptions.
  std::optional<std::string> kind;
  /// The order of the rows: name, backlog, oldest or status. Queues also have rate and
  /// dead_letters. The largest, oldest or least healthy come first. Within a status, resources with
  /// a troubled or blocked key come first, then those with dead letters, and then those whose
  /// filter has not matched yet.
  std::optional<std::string> order_by;
  /// Selects only the resources of the project with this id.
  std::optional<std::string> project;
  /// Text in the id of the queue or subscription.
  std::optional<std::string> filter;
  /// Lists only resources that hold dead letters. Duplicates don't count.
  std::optional<bool> has_dead_letters;
  /// The maximum number of rows in the page. It can be up to 500, and the default is 50. Rows can
  /// move between pages as their statistics change.
  Unchecked<std::int64_t> page_size;
  PageToken page_token;
  /// Allows the response to leave out shards that are down. Without it, the call fails with 503.
  std::optional<bool> allow_partial;
  SLUICE_RESPONSE_FIELDS(kind, order_by, project, filter, has_dead_letters, page_size, page_token,
                         allow_partial);
};

/// `history`
struct GetResourceHistory {
  /// The full name of a queue or a subscription.
  std::string name;
  /// How far back the series reach, such as 1h. The default is 5m, and the maximum is 6h.
  std::optional<std::string> span;
  SLUICE_RESPONSE_FIELDS(name, span);
};

/// `wait`
struct WaitUntilIdle {
  /// The full names of the queues and subscriptions to wait for. The default is all of them.
  std::optional<std::vector<std::string>> names;
  /// Limits the wait to the resources of this project.
  std::optional<std::string> project;
  /// Counts a resource as idle if all its work is due later.
  std::optional<bool> ignore_scheduled;
  /// How long to wait at most, such as 30s.
  std::optional<std::string> timeout;
  SLUICE_RESPONSE_FIELDS(names, project, ignore_scheduled, timeout);
};

// Virtual time and fault injection.

/// `time:advance`. It needs exactly one of the two fields.
struct AdvanceTime {
  /// How far to move the clock, such as 10s.
  std::optional<std::string> by;
  /// The time to which the clock moves. A plain date means midnight UTC.
  std::optional<std::string> to;
  SLUICE_RESPONSE_FIELDS(by, to);
};

/// `time:run`. It needs exactly one of the first two fields.
struct RunTime {
  /// How much time passes, such as 30d. Give either this or to.
  std::optional<std::string> by;
  /// The time at which the clock stops. A plain date means midnight UTC.
  std::optional<std::string> to;
  /// How long the call may take in real time. The default is 30s, and the maximum is 1h.
  std::optional<std::string> timeout;
  SLUICE_RESPONSE_FIELDS(by, to, timeout);
};

/// `faults`
struct AddFault {
  /// The method whose calls are hit, such as CreateTask, or * for all methods.
  Required<std::optional<std::string>> method;
  /// When the fault occurs: before_commit or after_commit.
  Required<std::optional<std::string>> when;
  /// What happens to a call: fail, delay or drop_reply.
  Required<std::optional<std::string>> action;
  /// Limits the rule to calls for this resource, or for a resource inside it. A call that creates
  /// or lists resources counts as a call for their parent.
  std::optional<std::string> resource;
  /// The status code of a call that fails, such as UNAVAILABLE. That is the default.
  std::optional<std::string> code;
  /// The error message of a call that fails. It may have up to 1,024 bytes.
  std::optional<std::string> message;
  /// The length of a delay, or how long a call whose reply is dropped stays open.
  std::optional<std::string> duration;
  /// The probability that the rule hits a matching call.
  Unchecked<double> probability;
  /// The number of hits after which the rule ends.
  Unchecked<std::uint64_t> count;
  /// How long after its first hit the rule ends.
  std::optional<std::string> lasts;
  SLUICE_RESPONSE_FIELDS(method, when, action, resource, code, message, duration, probability,
                         count, lasts);
};

/// `faults:disable-queue`
struct DisableQueue {
  /// The full name of the queue.
  Required<Unchecked<std::string>> queue;
  SLUICE_RESPONSE_FIELDS(queue);
};

/// `faults:idle-queue`
struct IdleQueue {
  /// The full name of the queue.
  Required<Unchecked<std::string>> queue;
  /// How long calls for the queue fail, counted from the first one.
  std::optional<std::string> lasts;
  SLUICE_RESPONSE_FIELDS(queue, lasts);
};

// The server, its cluster and its shards.

/// `backup`
struct WriteBackup {
  /// An absolute path on the server's machine, or the URL of a bucket.
  Required<Unchecked<std::string>> dir;
  SLUICE_RESPONSE_FIELDS(dir);
};

/// `cluster:hand-over`
struct HandOver {
  /// The address of the standby that is to become the owner. The default is any standby.
  Unchecked<std::string> to;
  SLUICE_RESPONSE_FIELDS(to);
};

/// `cluster:raise-format`
struct RaiseFormat {
  /// The new format of the cluster. The default is the newest that the owner knows.
  Unchecked<std::uint64_t> format;
  SLUICE_RESPONSE_FIELDS(format);
};

/// `cluster:recover`
struct RecoverCluster {
  /// The address of the node whose data the cluster continues from, or "journal".
  Required<Unchecked<std::string>> from;
  SLUICE_RESPONSE_FIELDS(from);
};

/// `shards:check`. The body is a shard list as it is stored, so shards/state_codec.cc writes and
/// reads its values.
struct CheckShardList {
  /// The version of the proposed list.
  Required<Unchecked<std::int64_t>> version;
  /// The shards, each with its name, addresses and resources.
  Required<UncheckedValue> shards;
  SLUICE_RESPONSE_FIELDS(version, shards);
};

}  // namespace sluice::requests
