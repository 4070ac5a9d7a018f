// SPDX-License-Identifier: Apache-2.0
#include "engine/records/task_records.h"

#include <memory>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "engine/records/record_codec.h"
#include "engine/records/request_fields.h"
#include "store/keys.h"

namespace sluice::engine {

// Targets, which queues and tasks share.

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::UriOverride> uri) {
  c.KnownFlags("URI parts", uri.scheme, uri.host, uri.port, uri.path, uri.query);
  if (uri.scheme) {
    c.Enum(*uri.scheme, core::UriScheme::kUnspecified, core::UriScheme::kHttps, "URI scheme");
  }
  if (uri.host) c.Bytes(*uri.host);
  if (uri.port) c.Int(*uri.port);
  if (uri.path) c.Bytes(*uri.path);
  if (uri.query) c.Bytes(*uri.query);
  c.Enum(uri.mode, core::UriEnforceMode::kUnspecified, core::UriEnforceMode::kAlways,
         "URI enforce mode");
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::QueueTargets::Settings> settings) {
  Fields(c, settings.http.uri);
  c.OptionalEnum(settings.http.method, core::HttpMethod::kOptions, "target method");
  c.List(settings.http.headers);
  Fields(c, settings.http.token);
  Fields(c, settings.app_engine);
}

// QueueTargets can be replaced, but not changed.
static void Fields(RecordEncoder& c, const core::QueueTargets& targets) {
  c.Bool(!targets.empty());
  if (!targets.empty()) Fields(c, targets.get());
}
static void Fields(RecordDecoder& c, core::QueueTargets& targets) {
  std::optional<core::QueueTargets::Settings> settings;
  c.Optional(settings);
  if (!settings) return;
  // Targets that are stored although none is set stand for an empty HTTP target.
  settings->has_empty_http = *settings == core::QueueTargets::Settings{};
  targets = core::QueueTargets(*std::move(settings));
}

// Queues.

/// Version 2 of a queue and of its counters adds flow control. A queue that has never used it is
/// written as version 1.
constexpr std::uint8_t kQueueWithFlowsVersion = 2;
/// Version 3 of the counters is for a queue that has records of keys.
constexpr std::uint8_t kCountersWithKeysVersion = 3;
/// Version 2 of a flow adds `is_attributed`, and is written only if that is set.
constexpr std::uint8_t kAttributedFlowVersion = 2;

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::Queue> queue) {
  c.Bytes(queue.name.location.project);
  c.Bytes(queue.name.location.location);
  c.Bytes(queue.name.queue_id);
  c.Varint(queue.incarnation);
  c.Enum(queue.state, core::QueueState::kRunning, core::QueueState::kDisabled, "state");
  c.Double(queue.config.rate.max_dispatches_per_second);
  c.Int(queue.config.rate.max_burst_size);
  c.Int(queue.config.rate.max_concurrent_dispatches);
  Fields(c, queue.config.retry);
  c.Double(queue.config.log_sampling_ratio);
  c.Duration(queue.config.task_ttl);
  c.Duration(queue.config.tombstone_ttl);
  c.Optional(queue.purge_time);
  c.Varint(queue.purged_through);
  c.Bytes(queue.policy.bytes);
  c.Varint(queue.policy.revision);
  Fields(c, queue.config.targets);
  if (c.version() >= kQueueWithFlowsVersion)
    c.KnownFlags("flags", queue.has_options, queue.takes_turns);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::QueueCounters> counters) {
  c.Varint(counters.task_count);
  c.Varint(counters.body_floor);
  c.Time(counters.schedule_floor);
  c.Varint(counters.lookalike_floor);
  if (c.version() < kQueueWithFlowsVersion) return;
  c.Varint(counters.flow_count);
  c.Varint(counters.flow_task_count);
  c.Varint(counters.delayed_flow_count);
  c.Varint(counters.last_ticket);
  if (c.version() < kCountersWithKeysVersion) return;
  c.Varint(counters.key_record_count);
  c.Varint(counters.configured_key_count);
  c.Varint(counters.failing_key_count);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::FlowRecord> flow) {
  bool has_limits = flow.limits != core::KeyLimits{};
  c.KnownFlags("flags", flow.is_ordered, flow.is_head_exact, flow.is_delayed, has_limits,
               flow.tokens, flow.backoff);
  c.Bytes(flow.key);
  c.Varint(flow.task_count);
  c.Varint(flow.purged_through);
  c.Time(flow.head.time);
  c.Varint(flow.head.sequence);
  c.Time(flow.turn.time);
  c.Varint(flow.turn.sequence);
  if (has_limits) {
    c.Double(flow.limits.rate);
    c.Int(flow.limits.burst);
    c.Int(flow.limits.concurrency);
  }
  if (flow.tokens) {
    c.Double(flow.tokens->credit);
    c.Time(flow.tokens->time);
  }
  if (flow.backoff) {
    c.Varint(flow.backoff->generation);
    c.Double(flow.backoff->rate_share);
    c.Time(flow.backoff->paused_until);
  }
  if (c.version() >= kAttributedFlowVersion) c.Bool(flow.is_attributed);
}

struct QueueReservation {
  Time until;
};

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, QueueReservation> reservation) {
  c.Time(reservation.until);
}

// Tasks.

/// Version 2 adds the trace. A task without one is written as version 1, which earlier releases
/// read.
constexpr std::uint8_t kTracedBodyVersion = 2;
/// Version 3 adds the flow. A task of an unordered first flow does not need it.
constexpr std::uint8_t kBodyWithFlowVersion = 3;
/// Version 4 adds the origin of a redriven task.
constexpr std::uint8_t kBodyWithOriginVersion = 4;

static std::uint8_t VersionOf(const core::TaskBody& body) {
  if (body.origin) return kBodyWithOriginVersion;
  if (body.is_ordered || !body.flow_key.empty()) return kBodyWithFlowVersion;
  return body.request.trace_parent.empty() ? kRecordVersion : kTracedBodyVersion;
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::TaskBody> body) {
  bool has_token = !std::holds_alternative<std::monostate>(body.request.token);
  c.KnownFlags("flags", body.is_generated_id, body.retry, body.request.app_engine, has_token);
  c.Bytes(body.task_id);
  c.Time(body.create_time);
  c.Time(body.schedule_time);
  c.Duration(body.dispatch_deadline);
  if (body.retry) Fields(c, *body.retry);
  c.Enum(body.request.method, core::HttpMethod::kPost, core::HttpMethod::kOptions, "method");
  c.Bytes(body.request.url);
  c.List(body.request.headers);
  c.Bytes(body.request.body);
  if (body.request.app_engine) Fields(c, *body.request.app_engine);
  if (has_token) Fields(c, body.request.token);
  if (c.version() >= kTracedBodyVersion) c.Bytes(body.request.trace_parent);
  if (c.version() < kBodyWithFlowVersion) return;
  c.Bytes(body.flow_key);
  c.Bool(body.is_ordered);
  if (c.version() >= kBodyWithOriginVersion) c.Optional(body.origin);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::Attempt> attempt) {
  c.Time(attempt.schedule_time);
  c.Time(attempt.dispatch_time);
  c.Optional(attempt.response_time);
  c.Int(attempt.status.code);
  c.Bytes(attempt.status.message);
}

/// Version 2 adds the responses. Progress without one is written as version 1.
constexpr std::uint8_t kProgressWithResponsesVersion = 2;
/// Version 3 adds the URLs and errors of the attempts, and whether `no-retry` has ended the task.
constexpr std::uint8_t kProgressWithDetailsVersion = 3;

static std::uint8_t VersionOf(const core::TaskProgress& progress) {
  if (progress.has_final_status) return kProgressWithDetailsVersion;
  std::uint8_t version = kRecordVersion;
  for (const core::PastAttempt& attempt : progress.past) {
    if (attempt.url != nullptr || attempt.error != nullptr) return kProgressWithDetailsVersion;
    if (attempt.response != nullptr) version = kProgressWithResponsesVersion;
  }
  return version;
}

enum class StoredResponse : std::uint8_t { kNone, kRepeated, kWithheld, kComplete, kTruncated };

static void ResponseFields(RecordEncoder& c, const std::vector<core::PastAttempt>& past) {
  core::SharedResponse previous;
  for (const core::PastAttempt& attempt : past) {
    const core::SharedResponse& response = attempt.response;
    if (response == nullptr) {
      c.AnyEnum(StoredResponse::kNone);
      continue;
    }
    if (core::AreEqual(response, previous)) {
      c.AnyEnum(StoredResponse::kRepeated);
    } else if (response->is_withheld) {
      c.AnyEnum(StoredResponse::kWithheld);
    } else {
      c.AnyEnum(response->is_truncated ? StoredResponse::kTruncated : StoredResponse::kComplete);
      Fields(c, *response);
    }
    previous = response;
  }
}

static void ResponseFields(RecordDecoder& c, std::vector<core::PastAttempt>& past) {
  core::SharedResponse previous;
  for (core::PastAttempt& attempt : past) {
    StoredResponse kind = StoredResponse::kNone;
    c.Enum(kind, StoredResponse::kNone, StoredResponse::kTruncated, "kind of response");
    if (kind == StoredResponse::kNone) continue;
    if (kind != StoredResponse::kRepeated) {
      auto response = std::make_shared<core::KeptResponse>();
      response->is_withheld = kind == StoredResponse::kWithheld;
      response->is_truncated = kind == StoredResponse::kTruncated;
      if (!response->is_withheld) Fields(c, *response);
      previous = std::move(response);
    }
    attempt.response = previous;
  }
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::TaskProgress> progress) {
  c.Time(progress.schedule_time);
  c.Int(progress.dispatch_count);
  c.Int(progress.response_count);
  c.Int(progress.execution_count);
  c.Int(progress.previous_response);
  c.Optional(progress.first_dispatch_time);
  c.Optional(progress.last_attempt);
  c.List(progress.past);
  if (c.version() >= kProgressWithResponsesVersion) ResponseFields(c, progress.past);
  if (c.version() < kProgressWithDetailsVersion) return;
  UrlAndErrorFields(c, progress.past);
  c.KnownFlags("flags", progress.has_final_status);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::NameEntry> entry) {
  c.Varint(entry.sequence);
  c.Optional(entry.reserved_until);
}

struct TombstoneOwner {
  core::Sequence sequence = 0;
};

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, TombstoneOwner> owner) {
  c.Varint(owner.sequence);
}

// Dead letters.

/// A dead letter contains the task's two records.
struct EncodedDeadLetter {
  Time end_time;
  std::string_view body;
  std::string_view progress;
};

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, EncodedDeadLetter> letter) {
  c.Time(letter.end_time);
  c.Bytes(letter.body);
  c.Bytes(letter.progress);
}

constexpr std::uint8_t kHeadVersionWithKey = 2;

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::DeadLetterHead> head) {
  c.Time(head.end_time);
  c.Varint(head.bytes);
  c.Int(head.last_status);
  if (c.version() < kHeadVersionWithKey) return;
  c.Bytes(head.key);
  c.U32(head.id_hash);
  c.U32(head.original_id_hash);
  c.Enum(head.copy, core::CopyState::kNone, core::CopyState::kDelivered, "state of the copy");
  c.Varint(head.copy_sequence);
}

// Operations.

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::Operation::Created> task) {
  c.Bytes(task.task_id);
  c.Time(task.create_time);
  c.Time(task.schedule_time);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::Operation::Failure> failure) {
  c.Varint(failure.index);
  c.Int(failure.code);
  c.Bytes(failure.message);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::Operation> operation) {
  using Operation = core::Operation;
  c.Bytes(operation.queue.location.project);
  c.Bytes(operation.queue.location.location);
  c.Bytes(operation.queue.queue_id);
  c.Bytes(operation.operation_id);
  c.Enum(operation.kind, Operation::Kind::kCreateTasks, Operation::Kind::kDeleteTasks, "kind");
  c.Enum(operation.api, Operation::Api::kV2, Operation::Api::kV2Beta3, "API version");
  c.Time(operation.start_time);
  c.Time(operation.end_time);
  c.Varint(operation.request_count);
  c.List(operation.created);
  c.List(operation.failures);
}

// The records.

std::string EncodeQueue(const core::Queue& queue) {
  return EncodeRecord(
      queue, 0, queue.has_options || queue.takes_turns ? kQueueWithFlowsVersion : kRecordVersion);
}
StatusOr<core::Queue> DecodeQueue(std::string_view value) {
  return DecodeRecord<core::Queue>("queue", value, kQueueWithFlowsVersion);
}

std::string EncodeBody(const core::TaskBody& body) {
  const core::HttpRequest& request = body.request;
  return EncodeRecord(body, request.body.size() + request.url.size() + body.task_id.size() + 96,
                      VersionOf(body));
}
StatusOr<core::TaskBody> DecodeBody(core::Sequence sequence, std::string_view value) {
  StatusOr<core::TaskBody> body =
      DecodeRecord<core::TaskBody>("task body", value, kBodyWithOriginVersion);
  if (body.ok()) body->sequence = sequence;
  return body;
}

std::string EncodeProgress(const core::TaskProgress& progress) {
  return EncodeRecord(progress, core::DetailBytesOf(progress), VersionOf(progress));
}
StatusOr<core::TaskProgress> DecodeProgress(std::string_view value) {
  return DecodeRecord<core::TaskProgress>("task progress", value, kProgressWithDetailsVersion);
}

std::string EncodeNameEntry(const core::NameEntry& entry) { return EncodeRecord(entry); }
StatusOr<core::NameEntry> DecodeNameEntry(std::string_view value) {
  return DecodeRecord<core::NameEntry>("task name", value);
}

std::string EncodeTombstoneOwner(core::Sequence owner) {
  return EncodeRecord(TombstoneOwner{owner});
}
StatusOr<core::Sequence> DecodeTombstoneOwner(std::string_view value) {
  if (value.empty()) return core::Sequence{0};
  SLUICE_ASSIGN_OR_RETURN(const TombstoneOwner owner,
                          DecodeRecord<TombstoneOwner>("owner of a tombstone", value));
  return owner.sequence;
}

std::string EncodeCounters(const core::QueueCounters& counters) {
  if (counters.key_record_count > 0) return EncodeRecord(counters, 0, kCountersWithKeysVersion);
  // Every stored flow has had a ticket.
  return EncodeRecord(counters, 0,
                      counters.last_ticket > 0 ? kQueueWithFlowsVersion : kRecordVersion);
}
StatusOr<core::QueueCounters> DecodeCounters(std::string_view value) {
  return DecodeRecord<core::QueueCounters>("queue counters", value, kCountersWithKeysVersion);
}

std::string EncodeFlow(const core::FlowRecord& flow) {
  return EncodeRecord(flow, flow.key.size() + 48,
                      flow.is_attributed ? kAttributedFlowVersion : kRecordVersion);
}

StatusOr<core::FlowRecord> DecodeFlow(std::string_view value) {
  return DecodeRecord<core::FlowRecord>("flow", value, kAttributedFlowVersion);
}

std::string ScheduleKeyOf(core::Incarnation queue, const core::TaskBody& body, Time schedule_time) {
  return store::FlowScheduleKey(
      queue, body.flow_key, ToMicros(core::ScheduleEntry(body, schedule_time).time), body.sequence);
}

std::string TurnKeyOf(core::Incarnation queue, const core::ScheduleKey& turn) {
  return store::TurnKey(queue, ToMicros(turn.time), turn.sequence);
}

std::string EncodeDeadLetter(const core::DeadLetter& letter) {
  const std::string body = EncodeBody(*letter.task.body);
  const std::string progress = EncodeProgress(letter.task.progress);
  return EncodeRecord(EncodedDeadLetter{letter.end_time, body, progress});
}
StatusOr<core::DeadLetter> DecodeDeadLetter(core::Sequence sequence, std::string_view value) {
  SLUICE_ASSIGN_OR_RETURN(const EncodedDeadLetter encoded,
                          DecodeRecord<EncodedDeadLetter>("dead letter", value));
  core::DeadLetter letter;
  letter.end_time = encoded.end_time;
  SLUICE_ASSIGN_OR_RETURN(core::TaskBody body, DecodeBody(sequence, encoded.body));
  letter.task.body = std::make_shared<core::TaskBody>(std::move(body));
  SLUICE_ASSIGN_OR_RETURN(letter.task.progress, DecodeProgress(encoded.progress));
  return letter;
}

std::string EncodeDeadLetterHead(const core::DeadLetterHead& head) {
  return EncodeRecord(head, 0, head.key.empty() ? kRecordVersion : kHeadVersionWithKey);
}
StatusOr<core::DeadLetterHead> DecodeDeadLetterHead(std::string_view value) {
  return DecodeRecord<core::DeadLetterHead>("head of a dead letter", value, kHeadVersionWithKey);
}

std::string EncodeReservation(Time until) { return EncodeRecord(QueueReservation{until}); }
StatusOr<Time> DecodeReservation(std::string_view value) {
  SLUICE_ASSIGN_OR_RETURN(const QueueReservation reservation,
                          DecodeRecord<QueueReservation>("queue name reservation", value));
  return reservation.until;
}

std::string EncodeOperation(const core::Operation& operation) { return EncodeRecord(operation); }
StatusOr<core::Operation> DecodeOperation(std::string_view value) {
  return DecodeRecord<core::Operation>("operation", value);
}

}  // namespace sluice::engine
