// SPDX-License-Identifier: Apache-2.0
// Every record decodes to what was encoded, truncated records and unknown versions are refused, and
// no flipped bit crashes a decoder.
#include "engine/records/task_records.h"
#include "base/cluster_format.h"
#include "engine/records/frame.h"

#include <gtest/gtest.h>

#include <functional>

#include "engine/records/checkpoint.h"

namespace sluice::engine {
namespace {

const Time kTime = absl::FromUnixMicros(1'800'000'000'123'456);

core::RetryConfig SomeRetry() {
  return {-1, absl::Seconds(60), absl::Milliseconds(300), absl::Seconds(9), 3};
}

core::Queue SomeQueue() {
  core::Queue q;
  q.name = {{"example.com:p", "l"}, "q-1"};
  q.incarnation = 77;
  q.state = core::QueueState::kPaused;
  q.config.rate = {0.25, 10, 3};
  q.config.retry = SomeRetry();
  q.config.log_sampling_ratio = 0.5;
  q.config.task_ttl = absl::Hours(240);
  q.config.tombstone_ttl = absl::Hours(2);
  q.purge_time = kTime;
  q.purged_through = 12;
  q.policy = {"any bytes", 3};
  core::QueueTargets::Settings targets;
  targets.http.uri = {
      core::UriScheme::kHttp, "b.example", 8080, "/y", "", core::UriEnforceMode::kIfNotExists};
  targets.http.method = core::HttpMethod::kGet;
  targets.http.headers = {{"X-A", "1"}, {"x-b", ""}};
  targets.http.token = core::OidcToken{"a@b", "aud"};
  targets.app_engine = {"s", "v", "i", "i.v.s.p.l.r.appspot.com"};
  q.config.targets = core::QueueTargets(std::move(targets));
  return q;
}

core::TaskBody SomeBody() {
  core::TaskBody b;
  b.sequence = 5;
  b.task_id = "order-1";
  b.create_time = kTime;
  b.schedule_time = kTime + absl::Hours(1);
  b.dispatch_deadline = absl::Seconds(15);
  b.request = {core::HttpMethod::kPut, "http://a/%20", {{"X-A", "1"}, {"x-b", ""}}, "body\0x"};
  b.request.app_engine = core::AppEngineRouting{"s", "v", "i", "h"};
  b.request.token = core::OAuthToken{"a@b", "scope"};
  b.retry = SomeRetry();
  return b;
}

core::TaskBody TracedBody() {
  core::TaskBody b = SomeBody();
  b.request.trace_parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
  return b;
}

core::TaskProgress SomeProgress() {
  core::TaskProgress p;
  p.schedule_time = kTime;
  p.dispatch_count = 3;
  p.response_count = 2;
  p.execution_count = 1;
  p.previous_response = 503;
  p.first_dispatch_time = kTime - absl::Seconds(9);
  p.last_attempt = core::Attempt{kTime, kTime, kTime + absl::Seconds(1), {14, "HTTP 503"}};
  p.past = {{kTime - absl::Seconds(9), kTime - absl::Seconds(8), 500, 13}, {kTime, kTime, 0, 14}};
  return p;
}

core::TaskProgress ProgressWithResponses() {
  const auto kept = [](const core::KeptResponse& response) {
    return std::make_shared<const core::KeptResponse>(response);
  };
  core::TaskProgress p;
  p.schedule_time = FromMicros(0);
  for (const core::SharedResponse& response :
       {kept({.content_type = "t", .location = "l", .body = "b"}), core::SharedResponse(),
        kept({.content_type = "t", .location = "l", .body = "b"}), kept({.is_withheld = true}),
        kept({.is_truncated = true, .body = "c"})}) {
    p.past.push_back({FromMicros(0), FromMicros(0), 1, 2, response});
  }
  return p;
}

core::Operation SomeOperation() {
  return {.queue = {{"p", "l"}, "q"},
          .operation_id = "o",
          .kind = core::Operation::Kind::kDeleteTasks,
          .api = core::Operation::Api::kV2Beta3,
          .start_time = kTime,
          .end_time = kTime + absl::Seconds(1),
          .request_count = 3,
          .created = {{"t", kTime, kTime + absl::Hours(1)}},
          .failures = {{1, 6, "exists"}, {2, 3, ""}}};
}

struct Sample {
  const char* name;
  std::string bytes;
  std::function<Status(std::string_view)> decode;
};

std::vector<Sample> Samples() {
  const auto status = [](auto decoder) {
    return [decoder](std::string_view v) { return decoder(v).status(); };
  };
  return {
      {"meta", EncodeMeta({9, {kTime, 2, 3, kTime, 4, 5}}), status(DecodeMeta)},
      {"queue", EncodeQueue(SomeQueue()), status(DecodeQueue)},
      {"body", EncodeBody(SomeBody()),
       [](std::string_view v) { return DecodeBody(5, v).status(); }},
      {"traced body", EncodeBody(TracedBody()),
       [](std::string_view v) { return DecodeBody(5, v).status(); }},
      {"progress", EncodeProgress(SomeProgress()), status(DecodeProgress)},
      {"progress with responses", EncodeProgress(ProgressWithResponses()), status(DecodeProgress)},
      {"dead letter",
       EncodeDeadLetter({kTime, {std::make_shared<core::TaskBody>(SomeBody()), SomeProgress()}}),
       [](std::string_view v) { return DecodeDeadLetter(5, v).status(); }},
      {"head of a dead letter", EncodeDeadLetterHead({kTime, 9, 503}),
       status(DecodeDeadLetterHead)},
      {"head with a key", EncodeDeadLetterHead({kTime, 9, 503, "k"}), status(DecodeDeadLetterHead)},
      {"operation", EncodeOperation(SomeOperation()), status(DecodeOperation)},
      {"name", EncodeNameEntry({4, kTime}), status(DecodeNameEntry)},
      {"counters", EncodeCounters({4, 5, kTime, 6}), status(DecodeCounters)},
      {"reservation", EncodeReservation(kTime), status(DecodeReservation)},
  };
}

TEST(TaskRecords, OnlyDataThatStatesItsFormatHasMetaVersion3AndFrameVersion4) {
  Frame frame;
  frame.checkpoint.next_id = 9;
  const std::string unstated = EncodeMeta({1, frame.checkpoint});
  EXPECT_EQ(unstated.front(), 2);
  EXPECT_EQ(EncodeFrame(frame).front(), 3);

  frame.checkpoint.data_format = 7;
  const std::string meta = EncodeMeta({1, frame.checkpoint});
  EXPECT_EQ(meta, "\3" + unstated.substr(1) + "\7");
  EXPECT_EQ(DecodeMeta(meta)->checkpoint.data_format, 7U);
  const std::string payload = EncodeFrame(frame);
  EXPECT_EQ(payload.front(), 4);
  EXPECT_EQ(DecodeFrame(WithJournalPosition("p", payload))->checkpoint.data_format, 7U);
}

TEST(TaskRecords, DataOfANewerFormatIsRefused) {
  Frame frame;
  frame.checkpoint.data_format = kFormatNewest + 1;
  for (const Status& status : {DecodeMeta(EncodeMeta({1, frame.checkpoint})).status(),
                               DecodeFrame(EncodeFrame(frame)).status()}) {
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
    EXPECT_TRUE(Message(status).starts_with("a newer version")) << status;
  }
}

TEST(TaskRecords, OnlyProgressWithResponsesIsStoredInVersion2) {
  EXPECT_EQ(EncodeProgress(SomeProgress()).front(), 1);
  std::string stored("\2\0\0\0\0\0\0\0\5", 9);
  for (int i = 0; i < 5; ++i) stored.append("\0\0\2\4", 4);
  stored.append("\3\1t\1l\1b\0\1\2\4\0\0\1c", 15);
  EXPECT_EQ(EncodeProgress(ProgressWithResponses()), stored);
  EXPECT_EQ(*DecodeProgress(stored), ProgressWithResponses());
}

TEST(TaskRecords, OnlyProgressWithDetailsOfAttemptsIsStoredInVersion3) {
  const auto text = [](const char* value) { return std::make_shared<const std::string>(value); };
  core::TaskProgress progress = ProgressWithResponses();
  std::string stored = "\3" + EncodeProgress(progress).substr(1);
  progress.past[0].url = text("u");
  progress.past[2].url = text("u");
  progress.past[2].error = text("e");
  progress.past[3].url = text("v");
  progress.has_final_status = true;
  stored.append("\2\1u\0\0\0\1\2\1e\2\1v\0\0\0\1", 17);
  EXPECT_EQ(EncodeProgress(progress), stored);
  EXPECT_EQ(*DecodeProgress(stored), progress);
  for (std::size_t size = 0; size < stored.size(); ++size)
    EXPECT_TRUE(absl::IsDataLoss(DecodeProgress(stored.substr(0, size)).status())) << size;
}

TEST(TaskRecords, OnlyAHeadWithAKeyIsStoredInVersion2) {
  core::DeadLetterHead head{FromMicros(1), 9, 2};
  EXPECT_EQ(EncodeDeadLetterHead(head), "\1\2\x09\4");
  head.key = "k";
  head.id_hash = 3;
  head.original_id_hash = 5;
  head.copy = core::CopyState::kDelivered;
  head.copy_sequence = 7;
  const std::string record("\2\2\x09\4\1k\3\0\0\0\5\0\0\0\4\7", 16);
  EXPECT_EQ(EncodeDeadLetterHead(head), record);
  EXPECT_EQ(*DecodeDeadLetterHead(record), head);
}

TEST(TaskRecords, AnEmptyHttpTargetIsStoredInVersion1) {
  core::Queue queue;
  queue.config.targets = core::QueueTargets({.http = {}, .app_engine = {}, .has_empty_http = true});
  const std::string record = EncodeQueue(queue);
  EXPECT_EQ(record.front(), 1);
  EXPECT_EQ(DecodeQueue(record)->config.targets, queue.config.targets);
  EXPECT_TRUE(DecodeQueue(EncodeQueue({}))->config.targets.empty());
}

TEST(Records, QueuesReadBackAsWritten) {
  const auto q = DecodeQueue(EncodeQueue(SomeQueue()));
  ASSERT_TRUE(q.ok());
  EXPECT_EQ(q->name, SomeQueue().name);
  EXPECT_EQ(q->incarnation, 77u);
  EXPECT_EQ(q->state, core::QueueState::kPaused);
  EXPECT_EQ(q->config, SomeQueue().config);
  EXPECT_EQ(q->purge_time, kTime);
  EXPECT_EQ(q->policy, (core::AccessPolicy{"any bytes", 3}));
  EXPECT_EQ(q->purged_through, 12u);
}

TEST(Records, BodiesReadBackAsWritten) {
  const core::TaskBody want = SomeBody();
  const auto b = DecodeBody(5, EncodeBody(want));
  ASSERT_TRUE(b.ok());
  EXPECT_EQ(b->sequence, 5u);
  EXPECT_EQ(b->task_id, want.task_id);
  EXPECT_EQ(b->create_time, want.create_time);
  EXPECT_EQ(b->schedule_time, want.schedule_time);
  EXPECT_EQ(b->dispatch_deadline, want.dispatch_deadline);
  EXPECT_EQ(b->request, want.request);
  EXPECT_EQ(b->retry, want.retry);
  EXPECT_FALSE(b->is_generated_id);
}

TEST(Records, OnlyATracedBodyHasVersion2) {
  const std::string untraced = EncodeBody(SomeBody());
  EXPECT_EQ(untraced[0], 1);
  const std::string traced = EncodeBody(TracedBody());
  EXPECT_EQ(traced[0], 2);
  // Version 2 is version 1 with one more field.
  EXPECT_EQ(traced.substr(1, untraced.size() - 1), untraced.substr(1));
  const auto read = DecodeBody(5, traced);
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->request, TracedBody().request);
}

TEST(Records, OperationsReadBackAsWritten) {
  const auto read = DecodeOperation(EncodeOperation(SomeOperation()));
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(*read, SomeOperation());
}

TEST(Records, DeadLettersReadBackAsWritten) {
  const core::DeadLetter letter{kTime,
                                {std::make_shared<core::TaskBody>(SomeBody()), SomeProgress()}};
  const auto read = DecodeDeadLetter(SomeBody().sequence, EncodeDeadLetter(letter));
  ASSERT_TRUE(read.ok());
  EXPECT_EQ(read->end_time, kTime);
  EXPECT_EQ(EncodeBody(*read->task.body), EncodeBody(SomeBody()));
  EXPECT_EQ(read->task.body->sequence, SomeBody().sequence);
  EXPECT_EQ(read->task.progress, SomeProgress());
  const core::DeadLetterHead head{kTime, 9, 503};
  EXPECT_EQ(*DecodeDeadLetterHead(EncodeDeadLetterHead(head)), head);
}

TEST(Records, ProgressNamesAndCountersReadBackAsWritten) {
  EXPECT_EQ(*DecodeProgress(EncodeProgress(SomeProgress())), SomeProgress());
  EXPECT_EQ(*DecodeProgress(EncodeProgress({})), core::TaskProgress{});
  EXPECT_EQ(*DecodeNameEntry(EncodeNameEntry({4, std::nullopt})),
            (core::NameEntry{4, std::nullopt}));
  EXPECT_EQ(*DecodeNameEntry(EncodeNameEntry({0, kTime})), (core::NameEntry{0, kTime}));
  EXPECT_EQ(*DecodeTombstoneOwner(EncodeTombstoneOwner(300)), 300U);
  EXPECT_EQ(*DecodeTombstoneOwner(""), 0U);
  EXPECT_EQ(*DecodeCounters(EncodeCounters({4, 5, kTime, 6})),
            (core::QueueCounters{4, 5, kTime, 6}));
}

TEST(Records, FlowsReadBackAsWritten) {
  const core::FlowRecord flow{"a", {0.5, 2, 3}, true, {{7, kTime}}, true, 4,
                              5,   {kTime, 6},  true, {kTime, 8},   true, {{9, 0.25, kTime}}};
  const std::string record = EncodeFlow(flow);
  EXPECT_EQ(*DecodeFlow(record), flow);
  for (std::size_t size = 0; size < record.size(); ++size)
    EXPECT_FALSE(DecodeFlow(record.substr(0, size)).ok());
  const core::QueueCounters counters{4, 5, kTime, 6, 1, 2, 3, 7};
  EXPECT_EQ(*DecodeCounters(EncodeCounters(counters)), counters);
  EXPECT_EQ(EncodeCounters({4, 5, kTime, 6}).front(), 1);
  EXPECT_EQ(EncodeQueue({.takes_turns = true}).front(), 2);
  EXPECT_EQ(EncodeBody({.flow_key = "a"}).front(), 3);
}

TEST(Records, EveryTruncationIsRefused) {
  for (const Sample& sample : Samples()) {
    for (std::size_t n = 0; n < sample.bytes.size(); ++n) {
      EXPECT_TRUE(absl::IsDataLoss(sample.decode(sample.bytes.substr(0, n))))
          << sample.name << " cut at " << n;
    }
    EXPECT_TRUE(absl::IsDataLoss(sample.decode(sample.bytes + "x"))) << sample.name;
  }
}

TEST(Records, AnUnknownVersionIsRefusedByName) {
  for (Sample& sample : Samples()) {
    sample.bytes[0] = 9;
    EXPECT_TRUE(absl::IsFailedPrecondition(sample.decode(sample.bytes))) << sample.name;
  }
}

TEST(Records, NoFlippedBitCrashesADecoder) {
  for (const Sample& sample : Samples()) {
    for (std::size_t bit = 0; bit < sample.bytes.size() * 8; ++bit) {
      std::string bytes = sample.bytes;
      bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ (1 << (bit % 8)));
      IgnoreError(sample.decode(bytes), "only a crash or a sanitizer finding counts");
    }
  }
}

}  // namespace
}  // namespace sluice::engine
