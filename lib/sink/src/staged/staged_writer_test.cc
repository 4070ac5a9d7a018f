// SPDX-License-Identifier: Apache-2.0
#include "sluice/sink/staged/staged_writer.h"

#include <gmock/gmock.h>

#include "sluice/sink/staged/envelope_codec.h"
#include "testing/staged_harness.h"

namespace sluice::sink::staged_writer_test {
namespace {

namespace pb = google::cloud::tasks::v2;
using std::chrono::milliseconds;
using ::testing::AllOf;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using testing::HttpTask;
using ::testing::Not;
using testing::Queue;

class StagedWriterTest : public ::testing::Test {
 protected:
  void Open(StagedOptions options = {}) {
    auto mapper = std::make_unique<testing::FakeMapper>(*mapper_);
    mapper_ = mapper.get();
    auto made = OpenStagedWriter({.mapper = std::move(mapper),
                                  .handler = FailJob(),
                                  .options = options,
                                  .host = Services(world_),
                                  .is_google = is_google_});
    ASSERT_TRUE(made.ok()) << made.status();
    writer_ = *std::move(made);
  }
  static StagedOptions Caps(int tasks, std::int64_t bytes) {
    return *StagedOptions::Builder()
                .set_max_staged_tasks(tasks)
                .set_max_staged_bytes(bytes)
                .Build();
  }
  Status Write(const std::string& record) { return writer_->Write({.value = &record}); }
  std::string Refusal(const std::string& record) {
    const Status status = Write(record);
    EXPECT_FALSE(status.ok());
    return std::string(Message(status));
  }
  std::vector<Envelope> HandOver() {
    auto batch = writer_->PrepareCommit();
    EXPECT_TRUE(batch.ok()) << batch.status();
    return batch.ok() ? *std::move(batch) : std::vector<Envelope>();
  }
  std::int64_t Metric(std::string_view name) { return world_.metrics.Sample(name).value_or(-77); }
  static std::string NameOf(const Envelope& envelope) {
    pb::Task task;
    EXPECT_TRUE(task.ParseFromString(envelope.task));
    return task.name();
  }

  /// Makes each record the URL of its task, or its relative URI if it begins with a slash.
  void UseRecordsAsUrls() {
    mapper_->serialize = [](const std::string& url, pb::Task& task) {
      task = HttpTask("b");
      task.mutable_http_request()->set_url(url);
      if (url.starts_with('/')) {
        task.mutable_app_engine_http_request()->set_http_method(pb::POST);
        task.mutable_app_engine_http_request()->set_relative_uri(url);
      }
      return true;
    };
  }

  bool is_google_ = false;
  testing::World world_{1'000'000};
  testing::FakeMapper prototype_;
  testing::FakeMapper* mapper_ = &prototype_;  // owned by the writer after it is opened
  std::unique_ptr<SinkWriter> writer_;
};

TEST_F(StagedWriterTest, AFinishedTaskNeedsNoMapper) {
  writer_ = OpenStagedWriter({.handler = FailJob(), .host = Services(world_)}).value();
  const auto write = [this](pb::Task task, const std::optional<std::string>& key) {
    return writer_->WriteTask(Queue(), task, key, {});
  };
  pb::Task named = HttpTask("a");
  named.set_name("mine");
  EXPECT_FALSE(write(named, std::nullopt).ok());
  EXPECT_FALSE(write(HttpTask("a"), "").ok());
  ASSERT_EQ(write(HttpTask("a"), "order-1"), Status());
  ASSERT_EQ(write(HttpTask("a"), std::nullopt), Status());
  const std::vector<Envelope> batch = HandOver();
  ASSERT_EQ(batch.size(), 2U);
  EXPECT_THAT(NameOf(batch[0]), HasSubstr("/tasks/0bafe221"));
  EXPECT_THAT(NameOf(batch[1]), Not(HasSubstr("/tasks/0bafe221")));
}

TEST_F(StagedWriterTest, GaugesFollowTheBatchAndNothingElse) {
  Open();
  EXPECT_EQ(Metric("oldestStagedTaskAgeMillis"), -1);
  ASSERT_TRUE(Write("a").ok());
  world_.Advance(milliseconds(500));
  ASSERT_TRUE(Write("b").ok());
  ASSERT_TRUE(writer_->Flush(false).ok());
  EXPECT_EQ(Metric("oldestStagedTaskAgeMillis"), 500);
  EXPECT_EQ(Metric("stagedReplayBudgetMillis"), 3'279'500);
  EXPECT_EQ(Metric("stagedTasks"), 2);
  HandOver();
  EXPECT_EQ(Metric("oldestStagedTaskAgeMillis"), -1);
  EXPECT_EQ(Metric("stagedReplayBudgetMillis"), -1);
  EXPECT_EQ(Metric("stagedTasks"), 0);
  EXPECT_EQ(Metric("stagedBytes"), 0);
  ASSERT_TRUE(Write("c").ok());
  world_.Advance(milliseconds(3'280'000));
  EXPECT_EQ(Metric("stagedReplayBudgetMillis"), 0);
  ASSERT_TRUE(writer_->Close().ok());
  EXPECT_EQ(Metric("stagedReplayBudgetMillis"), -1);
  EXPECT_EQ(Metric("stagedTasks"), 0);
}

TEST_F(StagedWriterTest, EqualRecordsAreTwoEnvelopesUnderRandomNames) {
  Open();
  ASSERT_TRUE(Write("same").ok());
  world_.Advance(milliseconds(500));
  ASSERT_TRUE(Write("same").ok());
  const std::vector<Envelope> batch = HandOver();
  ASSERT_EQ(batch.size(), 2U);
  EXPECT_EQ(world_.random.draws, 4U);  // two of 8 bytes for each name
  const std::string parent = std::string(testing::kQueuePath) + "/tasks/";
  EXPECT_EQ(NameOf(batch[0]), parent + std::string(31, '0') + "1");
  EXPECT_EQ(NameOf(batch[1]), parent + std::string(31, '0') + "2");
  EXPECT_EQ(batch[0].origin_millis, 1'000'000);
  EXPECT_EQ(batch[1].origin_millis, 1'000'500);
  EXPECT_EQ(batch[0].deadline_millis, 4'280'000);
  EXPECT_TRUE(HandOver().empty());
  ASSERT_TRUE(writer_->Close().ok());
  EXPECT_EQ(batch.size(), 2U);
  EXPECT_THAT(std::string(Message(writer_->PrepareCommit().status())), HasSubstr("closed"));
  EXPECT_EQ(world_.metrics.Sample("numRecordsSend"), std::nullopt);
}

TEST_F(StagedWriterTest, EqualKeysGiveEqualNames) {
  mapper_->key = [] { return std::optional<std::string>("order-1"); };
  Open();
  ASSERT_TRUE(Write("a").ok());
  ASSERT_TRUE(Write("b").ok());
  const std::vector<Envelope> batch = HandOver();
  ASSERT_EQ(batch.size(), 2U);
  for (const Envelope& envelope : batch) {
    EXPECT_THAT(NameOf(envelope),
                EndsWith("/0bafe22156d2698c143b86040446d366ead863ba600d5c924f3d15c786ef4057"));
  }
  EXPECT_EQ(world_.random.draws, 0U);
}

TEST_F(StagedWriterTest, ASkippedRecordDoesNotCountInTheBatch) {
  mapper_->serialize = [](const std::string&, pb::Task&) { return false; };
  Open(Caps(1, 1));
  ASSERT_TRUE(Write("a").ok());
  EXPECT_EQ(Metric("recordsSkipped"), 1);
  EXPECT_EQ(Metric("numRecordsSendErrors"), 0);
  EXPECT_EQ(Metric("stagedTasks"), 0);
  EXPECT_EQ(world_.random.draws, 0U);
}

TEST_F(StagedWriterTest, AFullBatchRefusesRecordsAndKeepsItsContent) {
  Open(Caps(3, 64 << 20));
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(Write("secret").ok());
  EXPECT_THAT(Refusal("secret"),
              AllOf(HasSubstr("stagedTasks=3"), HasSubstr("sink.staged.max-tasks=3"),
                    HasSubstr("sink.staged.max-bytes=67108864"),
                    HasSubstr("shorten the checkpoint interval"), Not(HasSubstr("secret"))));
  EXPECT_EQ(HandOver().size(), 3U);
}

TEST_F(StagedWriterTest, TheByteCapCountsTheTaskAndItsOverhead) {
  Open();
  ASSERT_TRUE(Write("a").ok());
  const auto weight = static_cast<std::int64_t>(HandOver().at(0).task.size()) + 256;
  Open(Caps(100, weight));
  ASSERT_TRUE(Write("a").ok());
  EXPECT_EQ(Metric("stagedBytes"), weight);
  EXPECT_THAT(Refusal("a"), HasSubstr(fmt::format("adds {} bytes", weight)));
  EXPECT_EQ(HandOver().size(), 1U);
  EXPECT_TRUE(Write("a").ok());
}

TEST_F(StagedWriterTest, ATaskTooLargeIsNotACapacityProblem) {
  Open(Caps(1, 1));
  EXPECT_THAT(Refusal(std::string(100'000, 'x')),
              AllOf(HasSubstr("serialization failed"), HasSubstr("100000"),
                    Not(HasSubstr("sink.staged.max"))));
  EXPECT_EQ(Metric("numRecordsSendErrors"), 1);
}

TEST_F(StagedWriterTest, MissingQueueOrKeyAndForeignNamesFailWithoutEcho) {
  Open();
  mapper_->queue = nullptr;
  EXPECT_THAT(Refusal("a"), HasSubstr("resolver returned null"));
  mapper_->queue = &Queue();
  mapper_->key = [] { return std::optional<std::string>(); };
  EXPECT_THAT(Refusal("a"), AllOf(HasSubstr("no key"), HasSubstr("every record needs a key")));
  mapper_->key = [] { return std::optional<std::string>(""); };
  EXPECT_THAT(Refusal("a"), AllOf(HasSubstr("empty key"), HasSubstr("every record needs a key")));
  EXPECT_EQ(Metric("numRecordsSendErrors"), 0);
  mapper_->key = []() -> StatusOr<std::optional<std::string>> { return Internal("secret key"); };
  EXPECT_THAT(Refusal("a"), AllOf(HasSubstr("extractor failed"), Not(HasSubstr("secret"))));
  EXPECT_EQ(Metric("numRecordsSendErrors"), 1);
  mapper_->serialize = [](const std::string&, pb::Task& task) {
    task.set_name("secret-name");
    return true;
  };
  EXPECT_THAT(Refusal("a"), AllOf(HasSubstr("already named"), Not(HasSubstr("secret"))));
  EXPECT_TRUE(HandOver().empty());
}

TEST_F(StagedWriterTest, AFailingResolverLeaksNothing) {
  mapper_->queue = Internal("secret");
  Open();
  EXPECT_THAT(Refusal("a"), AllOf(HasSubstr("resolver failed"), Not(HasSubstr("secret"))));
  EXPECT_EQ(world_.random.draws, 0U);
  EXPECT_EQ(mapper_->serialized, 0);
}

TEST_F(StagedWriterTest, AnInvalidTaskIsASerializationError) {
  Open();
  const auto refused = [this](auto change) {
    mapper_->serialize = [change](const std::string&, pb::Task& task) -> StatusOr<bool> {
      task = HttpTask("secret");
      return change(task);
    };
    EXPECT_THAT(Refusal("secret"),
                AllOf(HasSubstr("serialization failed"), Not(HasSubstr("secret"))));
  };
  const auto app = [](pb::Task& task) {
    task.mutable_app_engine_http_request()->set_http_method(pb::POST);
    return task.mutable_app_engine_http_request();
  };
  refused([](pb::Task&) -> StatusOr<bool> { return Internal("secret"); });
  refused([](pb::Task& task) { return task.clear_http_request(), true; });
  refused(
      [](pb::Task& task) { return task.mutable_http_request()->set_http_method(pb::GET), true; });
  refused([&](pb::Task& task) { return app(task)->set_relative_uri("secret"), true; });
  refused([&](pb::Task& task) {
    return app(task)->mutable_app_engine_routing()->set_host("secret"), true;
  });
  refused([&](pb::Task& task) {
    (*app(task)->mutable_headers())["Content-Length"] = "secret";
    return true;
  });
  EXPECT_EQ(Metric("numRecordsSendErrors"), 6);
  for (const std::string email : {"", " "}) {
    for (const bool oidc : {true, false}) {
      mapper_->serialize = [=](const std::string&, pb::Task& task) {
        task = HttpTask("secret");
        pb::HttpRequest& request = *task.mutable_http_request();
        if (oidc) request.mutable_oidc_token()->set_service_account_email(email);
        if (!oidc) request.mutable_oauth_token()->set_service_account_email(email);
        return true;
      };
      EXPECT_THAT(Refusal("a"), HasSubstr("target constraints"));
    }
  }
  EXPECT_TRUE(HandOver().empty());
}

TEST_F(StagedWriterTest, AUrlThatTheServerAlwaysRefusesIsNotStaged) {
  UseRecordsAsUrls();
  Open();
  const std::string longest = "http://secret/" + std::string(2069, 'a');
  const std::vector<std::pair<std::string, std::string>> reasons = {
      {"secret/1", "does not begin with http://"},
      {"http:///secret", "has no host"},
      {"https://secret@:80/", "has no host"},
      {"http://secret/\r", "has a control character"},
      {"http://secret/\xc2\x85", "has a control character"},
      {"/secret\xc2\x85", "has a control character"},
      {"http://secret/\xe9", "is not UTF-8"},
      {longest + "a", "has 2084 characters when encoded; the limit is 2083"},
      {longest.substr(0, 2081) + " ", "has 2084 characters"},
      {"/" + std::string(2077, 'a') + "aé", "has 2085 characters"}};
  for (const auto& [url, reason] : reasons) {
    EXPECT_THAT(Refusal(url), AllOf(HasSubstr("the URL " + reason), Not(HasSubstr("secret"))));
  }
  EXPECT_EQ(Metric("numRecordsSendErrors"), std::ssize(reasons));
  for (const char* url : {longest.c_str(), "http://h/Ann Lee", "https://u@[::1]:1/café", "/é"}) {
    EXPECT_EQ(Write(url), Status()) << url;
  }
  EXPECT_EQ(HandOver().size(), 4U);
}

TEST_F(StagedWriterTest, WhatGoogleDoesNotDocumentIsLeftToGoogle) {
  is_google_ = true;
  UseRecordsAsUrls();
  Open();
  EXPECT_EQ(Write("http://h/\r"), Status());
  EXPECT_EQ(Write("/" + std::string(2081, 'a') + "é"), Status());
  EXPECT_THAT(Refusal("http:///a"), HasSubstr("no host"));
  EXPECT_THAT(Refusal("http://h/" + std::string(2083, 'a')), HasSubstr("the limit is 2083"));
}

TEST_F(StagedWriterTest, InvalidUtf8IsNotStaged) {
  mapper_->serialize = [&](const std::string& record, pb::Task& task) {
    task = testing::HttpTask("b");
    (*task.mutable_http_request()->mutable_headers())["X-Name"] = record;
    return true;
  };
  Open();
  EXPECT_THAT(Refusal("caf\xe9"), HasSubstr("serialization failed"));
  ASSERT_TRUE(Write("caf\xc3\xa9").ok());
  EXPECT_EQ(HandOver().size(), 1U) << "and what is staged can be committed";
}

TEST_F(StagedWriterTest, AppEngineTasksStayAsTheyAreAndCloseIsFinal) {
  pb::Task made;
  made.mutable_app_engine_http_request()->set_http_method(pb::PUT);
  made.mutable_app_engine_http_request()->set_relative_uri("/work");
  made.mutable_app_engine_http_request()->set_body("b");
  made.mutable_schedule_time()->set_seconds(1);  // long past; the service decides
  mapper_->serialize = [&](const std::string&, pb::Task& task) {
    task = made;
    return true;
  };
  Open();
  ASSERT_TRUE(Write("a").ok());
  ASSERT_TRUE(writer_->Flush(false).ok());
  ASSERT_TRUE(writer_->Flush(true).ok());
  const std::vector<Envelope> batch = HandOver();
  ASSERT_EQ(batch.size(), 1U);
  pb::Task staged;
  ASSERT_TRUE(staged.ParseFromString(batch[0].task));
  staged.clear_name();
  EXPECT_EQ(staged.SerializeAsString(), made.SerializeAsString());
  EXPECT_EQ(mapper_->serialized, 1);
  EXPECT_TRUE(writer_->Close().ok());
  EXPECT_TRUE(writer_->Close().ok());
  EXPECT_THAT(Refusal("a"), HasSubstr("closed"));
  EXPECT_THAT(std::string(Message(writer_->Flush(false))), HasSubstr("closed"));
}

TEST_F(StagedWriterTest, AHandlerThatMayDropIsRefused) {
  const auto made = OpenStagedWriter({.mapper = std::make_unique<testing::FakeMapper>(),
                                      .handler = LogAndDrop([](std::string_view) {}),
                                      .options = {},
                                      .host = Services(world_)});
  EXPECT_THAT(std::string(Message(made.status())), HasSubstr("FailJob"));
  EXPECT_FALSE(StagedOptions::Builder().set_max_staged_tasks(0).Build().ok());
}

TEST_F(StagedWriterTest, AWriterNeedsAValidQueueAndAMapperThatOpens) {
  struct Misnamed : testing::FakeMapper {
    [[nodiscard]] const QueueDestination* fixed_queue() const override { return &invalid; }
    QueueDestination invalid = QueueDestination::Of("p", "l", "no_underscores").value();
  };
  const auto open = [this](std::unique_ptr<RecordMapper> mapper) {
    return OpenStagedWriter(
               {.mapper = std::move(mapper), .handler = FailJob(), .host = Services(world_)})
        .status();
  };
  EXPECT_TRUE(absl::IsInvalidArgument(open(std::make_unique<Misnamed>())));
  prototype_.opened = Internal("cannot open");
  EXPECT_EQ(open(std::make_unique<testing::FakeMapper>(prototype_)), prototype_.opened);
}

TEST_F(StagedWriterTest, TheLargestTaskThatItStagesCanBeSavedAndTheNextIsRefused) {
  Open();
  ASSERT_TRUE(Write(std::string(90'000, 'x')).ok());
  const std::string largest(90'000 + kStagedTaskBytesMax - HandOver().at(0).task.size(), 'x');
  EXPECT_THAT(Refusal(largest + "x"), HasSubstr("100001 bytes"));
  ASSERT_TRUE(Write(largest).ok());
  std::string frame;
  EXPECT_EQ(EncodeEnvelope(HandOver().at(0), &frame), Status());
}

TEST_F(StagedWriterTest, ARandomNameHasAll128Bits) {
  struct Pattern : env::Random {
    std::uint64_t Bits() override { return bits = ~bits; }
    std::uint64_t bits = 0xfedcba9876543210;
  } random;
  HostServices host = Services(world_);
  host.random = &random;
  writer_ = *OpenStagedWriter(
      {.mapper = std::make_unique<testing::FakeMapper>(), .handler = FailJob(), .host = host});
  ASSERT_TRUE(Write("a").ok());
  EXPECT_THAT(NameOf(HandOver().at(0)), EndsWith("/0123456789abcdeffedcba9876543210"));
  writer_.reset();
}

}  // namespace
}  // namespace sluice::sink::staged_writer_test
