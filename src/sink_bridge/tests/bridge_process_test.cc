// SPDX-License-Identifier: Apache-2.0
// Runs the helper process against a service in this one.
#include "bridge_process.h"

#include <gmock/gmock.h>
#include <google/cloud/tasks/v2/cloudtasks.pb.h>
#include <gtest/gtest.h>

#include <chrono>
#include <condition_variable>
#include <map>
#include <mutex>
#include <set>

#include "base/codec.h"
#include "net/testing/test_server.h"
#include "sluice/env/system.h"

namespace sluice::sink_bridge::testing {
namespace {

using google::cloud::tasks::v2::CreateTaskRequest;
using google::cloud::tasks::v2::Task;
using net::testing::TestCall;
using ::testing::HasSubstr;

const std::string kQueue = "projects/p/locations/l/queues/q";

std::string TaskTo(const std::string& url) {
  Task task;
  task.mutable_http_request()->set_url(url);
  task.mutable_http_request()->set_http_method(google::cloud::tasks::v2::POST);
  return task.SerializeAsString();
}

/// Creates each name once, refuses URLs with "refuse", and leaves those with "hang" without a
/// response.
class BridgeProcessTest : public ::testing::Test {
 protected:
  BridgeProcessTest() {
    service_.Add("/google.cloud.tasks.v2.CloudTasks/CreateTask", [this](TestCall& call) {
      CreateTaskRequest request;
      if (!request.ParseFromString(call.request())) return call.ResetStream();
      const std::string& url = request.task().http_request().url();
      const std::lock_guard lock(mutex_);
      urls_.insert(url);
      arrived_.notify_all();
      if (url.find("hang") != std::string::npos) {
        hanging_.push_back(&call);
      } else if (url.find("refuse") != std::string::npos) {
        call.Fail({absl::StatusCode::kInvalidArgument, "the URL is bad"});
      } else if (!request.task().name().empty() && !names_.insert(request.task().name()).second) {
        call.Fail({absl::StatusCode::kAlreadyExists, "it exists"});
      } else {
        call.Reply("");
      }
    });
    service_.Start();
  }
  ~BridgeProcessTest() override {
    ReplyToHanging();
    service_.Stop();
  }

  [[nodiscard]] Options With(Options more) const {
    more.emplace_back("emulator-endpoint", "127.0.0.1:" + std::to_string(service_.port()));
    return more;
  }
  [[nodiscard]] Options ExactlyOnce() const {
    return With({{"sink.delivery-guarantee", "exactly-once"}, {"queue", kQueue}});
  }
  void WaitFor(const std::string& url) {
    std::unique_lock lock(mutex_);
    arrived_.wait(lock, [&] { return urls_.contains(url); });
  }
  void ReplyToHanging() {
    const std::lock_guard lock(mutex_);
    for (TestCall* call : hanging_) call->Reply("");
    hanging_.clear();
  }
  std::multiset<std::string> urls() {
    const std::lock_guard lock(mutex_);
    return urls_;
  }
  /// The envelopes of the next response, as the payload of a request to a committer.
  static std::string TakeEnvelopes(BridgeProcess* writer) {
    writer->Send(Kind::kTake);
    const Frame staged = writer->Receive();
    EXPECT_EQ(staged.kind, Kind::kStaged);
    ByteReader in(staged.payload);
    EXPECT_EQ(in.Varint(), 0U) << "all are in one frame";
    return std::string(in.rest());
  }

 private:
  std::mutex mutex_;
  std::condition_variable arrived_;
  std::multiset<std::string> urls_;
  std::set<std::string> names_;
  std::vector<TestCall*> hanging_;
  net::testing::TestServer service_;
};

TEST_F(BridgeProcessTest, RecordsAreTasksOnceTheFlushCompletes) {
  BridgeProcess writer;
  writer.Open(1, With({}));
  EXPECT_EQ(writer.Receive().kind, Kind::kOpened);
  writer.Send(Kind::kWrite, Records({{kQueue, "", TaskTo("http://h/1")},
                                     {"", "", TaskTo("http://h/2")},
                                     {kQueue + "2", "key", TaskTo("http://h/3")}}));
  EXPECT_EQ(writer.Receive().kind, Kind::kWritten);
  writer.Send(Kind::kFlush);
  EXPECT_EQ(writer.Receive().kind, Kind::kFlushed);
  EXPECT_EQ(urls(), (std::multiset<std::string>{"http://h/1", "http://h/2", "http://h/3"}));
  EXPECT_EQ(writer.Close(), 0);
}

TEST_F(BridgeProcessTest, ARefusedTaskReachesTheHostWithItsBytes) {
  BridgeProcess writer;
  writer.Open(1, With({}));
  writer.Send(Kind::kWrite, Records({{kQueue, "", TaskTo("http://refuse/")}}));
  writer.Send(Kind::kFlush);
  EXPECT_EQ(writer.Receive().kind, Kind::kOpened);
  EXPECT_EQ(writer.Receive().kind, Kind::kWritten);
  const Frame failed = writer.Receive();
  ASSERT_EQ(failed.kind, Kind::kFailedTask);
  ByteReader in(failed.payload);
  EXPECT_EQ(in.Bytes(), kQueue);
  EXPECT_EQ(in.Bytes(), TaskTo("http://refuse/"));
  EXPECT_THAT(std::string(in.Bytes()), HasSubstr("INVALID_ARGUMENT"));
  EXPECT_THAT(std::string(in.Bytes()), HasSubstr("the URL is bad"));
  EXPECT_TRUE(in.done());
  EXPECT_EQ(writer.Receive().kind, Kind::kFlushed);
}

TEST_F(BridgeProcessTest, TheStartupGuardFailsAFlushInsteadOfReportingTheTask) {
  BridgeProcess writer;
  writer.Open(1, With({{"sink.startup-guard", "true"}}));
  writer.Send(Kind::kWrite, Records({{kQueue, "", TaskTo("http://refuse/")}}));
  writer.Send(Kind::kFlush);
  EXPECT_EQ(writer.Receive().kind, Kind::kOpened);
  EXPECT_EQ(writer.Receive().kind, Kind::kWritten);
  EXPECT_THAT(writer.ReceiveError(), HasSubstr("the URL is bad"));
  EXPECT_EQ(writer.Metric("heldTasks"), 1);
}

TEST_F(BridgeProcessTest, AnInvalidEndpointOrQueueFailsTheOpenRequest) {
  BridgeProcess at_path;
  at_path.Open(1, {{"endpoint", "http://127.0.0.1/v2:1"}});
  EXPECT_THAT(at_path.ReceiveError(), HasSubstr("http://host:port"));
  BridgeProcess misnamed;
  misnamed.Open(1, With({{"queue", kQueue + "_1"}}));
  EXPECT_THAT(misnamed.ReceiveError(), HasSubstr("q_1"));
}

TEST_F(BridgeProcessTest, ARecordThatIsNotAnUnnamedTaskIsReported) {
  Task named;
  named.set_name(kQueue + "/tasks/t");
  BridgeProcess writer;
  writer.Open(1, With({}));
  EXPECT_EQ(writer.Receive().kind, Kind::kOpened);
  for (const std::string& task : {std::string("\377"), std::string("\32\5http"),
                                  std::string("\11 a fixed64"), named.SerializeAsString()}) {
    writer.Send(Kind::kWrite, Records({{kQueue, "", task}}));
    const Frame failed = writer.Receive();
    ASSERT_EQ(failed.kind, Kind::kFailedTask);
    EXPECT_THAT(failed.payload, HasSubstr("record could not be serialized"));
    EXPECT_EQ(writer.Receive().kind, Kind::kWritten);
  }
  EXPECT_TRUE(urls().empty());
}

TEST_F(BridgeProcessTest, ACommitterCreatesWhatAWriterStagedAndNothingTwice) {
  BridgeProcess writer;
  writer.Open(1, ExactlyOnce());
  writer.Send(Kind::kWrite, Records({{kQueue, "", TaskTo("http://h/1")},
                                     {"", "", TaskTo("http://h/1")},
                                     {"", "key", TaskTo("http://h/2")}}));
  EXPECT_EQ(writer.Receive().kind, Kind::kOpened);
  EXPECT_EQ(writer.Receive().kind, Kind::kWritten);
  const std::string envelopes = TakeEnvelopes(&writer);
  EXPECT_EQ(TakeEnvelopes(&writer), std::string(1, '\0')) << "they are taken once";
  EXPECT_TRUE(urls().empty());

  BridgeProcess committer;
  committer.Open(2, ExactlyOnce());
  EXPECT_EQ(committer.Receive().kind, Kind::kOpened);
  for (const char existed : {'\0', '\7'}) {
    committer.Send(Kind::kEnvelopes, envelopes);
    committer.Send(Kind::kCommit);
    const Frame committed = committer.Receive();
    ASSERT_EQ(committed.kind, Kind::kCommitted) << committed.payload;
    ByteReader in(committed.payload);
    EXPECT_EQ(in.Varint(), 3U);
    EXPECT_EQ(in.Bytes(), std::string(1, existed));
  }
}

TEST_F(BridgeProcessTest, ACommitThatWaitsReportsItsMetrics) {
  BridgeProcess writer;
  writer.Open(1, ExactlyOnce());
  writer.Send(Kind::kWrite, Records({{kQueue, "", TaskTo("http://hang/")}}));
  EXPECT_EQ(writer.Receive().kind, Kind::kOpened);
  EXPECT_EQ(writer.Metric("stagedTasks"), 0) << "metrics are known from the start";
  EXPECT_EQ(writer.Receive().kind, Kind::kWritten);
  const std::string envelopes = TakeEnvelopes(&writer);

  BridgeProcess committer;
  committer.Open(2, ExactlyOnce());
  EXPECT_EQ(committer.Receive().kind, Kind::kOpened);
  EXPECT_EQ(committer.Metric("currentCommitOldestTaskAgeMillis"), -1);
  committer.Send(Kind::kEnvelopes, envelopes);
  committer.Send(Kind::kCommit);
  committer.AwaitMetric("currentCommitOldestTaskAgeMillis", 1);
  ReplyToHanging();
  EXPECT_EQ(committer.Receive().kind, Kind::kCommitted);
  EXPECT_EQ(committer.Metric("currentCommitOldestTaskAgeMillis"), -1);
}

TEST_F(BridgeProcessTest, AnErrorComesAfterTheMetricsThatExplainIt) {
  BridgeProcess writer;
  writer.Open(1, ExactlyOnce());
  writer.Send(Kind::kWrite, Records({{kQueue, "", TaskTo("http://h/1")}}));
  EXPECT_EQ(writer.Receive().kind, Kind::kOpened);
  EXPECT_EQ(writer.Receive().kind, Kind::kWritten);
  const std::string envelopes = TakeEnvelopes(&writer);
  Options expired = ExactlyOnce();
  expired.insert(expired.end(), {{"sink.staged.name-retention", "3000000"},
                                 {"sink.staged.clock-skew-allowance", "0"},
                                 {"sink.staged.request-timeout", "1000000"}});
  BridgeProcess committer;
  committer.Open(2, expired);
  EXPECT_EQ(committer.Receive().kind, Kind::kOpened);
  committer.Send(Kind::kEnvelopes, envelopes);
  committer.Send(Kind::kCommit);
  EXPECT_THAT(committer.ReceiveError(), HasSubstr("expired"));
  EXPECT_EQ(committer.Metric("expiredEnvelopesFailed"), 1);
}

TEST_F(BridgeProcessTest, EndsWithItsInputWhileACreateHangs) {
  BridgeProcess writer;
  writer.Open(1, With({{"sink.in-flight.max-tasks", "1"}}));
  writer.Send(Kind::kWrite, Records({{kQueue, "", TaskTo("http://hang/")}}));
  WaitFor("http://hang/");
  writer.Send(Kind::kWrite, Records({{kQueue, "", TaskTo("http://h/2")}}));
  writer.Send(Kind::kFlush);
  EXPECT_EQ(writer.Close(), 0);
  EXPECT_EQ(urls().count("http://h/2"), 0U);
}

TEST_F(BridgeProcessTest, AnErrorDoesNotWaitForCreatesInFlight) {
  BridgeProcess writer;
  writer.Open(1, With({}));
  writer.Send(Kind::kWrite, Records({{kQueue, "", TaskTo("http://hang/")}}));
  WaitFor("http://hang/");
  const env::SteadyClock clock;
  const env::MonotonicTime begin = clock.Now();
  writer.Send(Kind::kCommit);
  EXPECT_EQ(writer.Receive().kind, Kind::kOpened);
  EXPECT_EQ(writer.Receive().kind, Kind::kWritten);
  EXPECT_THAT(writer.ReceiveError(), HasSubstr("a writer does not support request 6"));
  EXPECT_LT(clock.Now() - begin, std::chrono::seconds(15)) << "a create has 20 s";
}

TEST_F(BridgeProcessTest, AnInvalidRequestIsAnErrorAndTheRestIsIgnored) {
  struct Case {
    std::uint64_t role;
    Kind kind;
    std::string payload;
    std::string error;
  };
  const std::string huge(kTaskBytesMax + 1, 'x');
  const std::vector<Case> cases = {
      {1, Kind::kCommit, "", "a writer does not support request 6"},
      {1, Kind::kWrite, "", "not a list of records"},
      {1, Kind::kWrite, "\1", "not a list of records"},
      {1, Kind::kWrite, Records({{kQueue, "", TaskTo("http://h/")}}) + "x",
       "not a list of records"},
      {1, Kind::kWrite, Records({{kQueue, "", huge}}), "2097153 bytes"},
      {1, Kind::kWrite, Records({{"projects/p", "", ""}}), "resolver failed"},
      {1, Kind::kWrite, Records({{kQueue + "2", "", ""}}), "resolver failed"},
      {1, Kind::kWrite, Records({{"", "", "\377"}}), "serialization failed"},
      {2, Kind::kFlush, "", "a committer does not support request 3"},
      {2, Kind::kEnvelopes, "\2\1", "not a list of envelopes"},
      {2, Kind::kEnvelopes, "\1\3abc", "frame size"},
      {2, Kind::kWritten, "", "not support request 66"},
  };
  for (const Case& tried : cases) {
    SCOPED_TRACE(tried.error);
    BridgeProcess bridge;
    bridge.Open(tried.role, ExactlyOnce());
    EXPECT_EQ(bridge.Receive().kind, Kind::kOpened);
    bridge.Send(tried.kind, tried.payload);
    EXPECT_THAT(bridge.ReceiveError(), HasSubstr(tried.error));
    for (int i = 0; i < 100; ++i) bridge.Send(Kind::kFlush);
    EXPECT_EQ(bridge.Close(), 0);
  }
}

TEST_F(BridgeProcessTest, AnInvalidFrameIsAnError) {
  const std::map<std::string, std::string> errors = {
      {std::string(4, '\0'), "a frame has 0 bytes"},
      {std::string("\1\0\300\0", 4), "a frame has 12582913 bytes"},
      {"\377\377\377\377", "a frame has 4294967295 bytes"},
      {std::string("\1\0\0\0\2", 5), "the first request must be an open request"},
      {std::string("\1\0\0\0\1", 5), "not a valid open request"},
  };
  for (const auto& [bytes, error] : errors) {
    BridgeProcess bridge;
    bridge.SendBytes(bytes);
    EXPECT_THAT(bridge.ReceiveError(), HasSubstr(error));
    EXPECT_EQ(bridge.Close(), 0);
  }
  BridgeProcess cut;
  cut.SendBytes("\377\0");
  EXPECT_EQ(cut.Close(), 0);
}

TEST_F(BridgeProcessTest, InvalidOptionsAreRefusedByKey) {
  const std::vector<std::pair<Options, std::string>> cases = {
      {{{"sink.in-flight.max-task", "1"}}, "unknown option 'sink.in-flight.max-task'"},
      {{{"sink.in-flight.max-tasks", "0"}}, "sink.in-flight.max-tasks must be at least 1"},
      {{{"sink.in-flight.max-tasks", "3000000000"}}, "\"3000000000\" is not an integer"},
      {{{"sink.in-flight.max-tasks", "1k"}}, "option 'sink.in-flight.max-tasks'"},
      {{{"sink.metrics.per-destination", "yes"}}, "neither true nor false"},
      {{{"client-metrics", "1"}}, "option 'client-metrics'"},
      {{{"sink.delivery-guarantee", "twice"}}, "\"twice\""},
      {{{"sink.delivery-guarantee", "exactly-once"}}, "fixed queue"},
      {{{"queue", "q"}}, "option 'queue'"},
      {{{"endpoint", "h"}}, "option 'endpoint'"},
      {{{"endpoint", ""}}, "option 'endpoint'"},
      {{{"tls", "true"}}, "tls requires endpoint"},
      {{{"emulator-endpoint", "h:1"}, {"sink.channel-pool-size", "2"}}, "emulator"},
      {{{"sink.staged.name-retention", "1"}}, "sink.staged.name-retention"},
  };
  for (const auto& [options, error] : cases) {
    BridgeProcess bridge;
    bridge.Open(1, options);
    EXPECT_THAT(bridge.ReceiveError(), HasSubstr(error));
  }
  BridgeProcess newer;
  newer.Open(1, {}, kVersion + 1);
  EXPECT_THAT(newer.ReceiveError(), HasSubstr("version 3"));
  BridgeProcess other;
  other.Open(4, {});
  EXPECT_THAT(other.ReceiveError(), HasSubstr("unknown role 4"));
  BridgeProcess committer;
  committer.Open(2, With({}));
  EXPECT_THAT(committer.ReceiveError(), HasSubstr("only exactly-once delivery has a committer"));
}

}  // namespace
}  // namespace sluice::sink_bridge::testing
