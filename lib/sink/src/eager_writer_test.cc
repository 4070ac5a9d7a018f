// SPDX-License-Identifier: Apache-2.0
#include "eager_writer.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "testing/writer_harness.h"

namespace sluice::sink::eager_writer_test {
namespace {

using namespace std::chrono_literals;
using google::cloud::tasks::v2::Task;
using testing::FailsWith;
using testing::QueueNamed;
using testing::WriterHarness;
using Code = absl::StatusCode;

const std::string kQueue = "projects/my-project/locations/asia-northeast1/queues/webhooks";

class EagerWriterTest : public ::testing::Test, public WriterHarness {};

TEST_F(EagerWriterTest, RecordsBecomeRequestsInOrder) {
  ASSERT_TRUE(Write("a").ok());
  ASSERT_TRUE(Write("b").ok());
  ASSERT_TRUE(Flush().ok());
  ASSERT_EQ(sent(), 2U);
  EXPECT_EQ(creator->requests[0].parent(), kQueue);
  EXPECT_EQ(creator->requests[0].task().http_request().body(), "a");
  EXPECT_EQ(creator->requests[1].parent(), kQueue);
  EXPECT_EQ(creator->requests[1].task().http_request().body(), "b");
  EXPECT_EQ(writer->in_flight(), 0);
}

TEST_F(EagerWriterTest, AFinishedTaskNeedsNoMapperAndItsResultHasItsTag) {
  std::vector<RecordTag> tags;
  const auto on_result = [&](const RecordTag& tag, const Task* /*task*/,
                             const CreateOutcome& /*outcome*/) { tags.push_back(tag); };
  writer = std::make_unique<EagerWriter>(
      nullptr, FailJob(), std::make_unique<testing::ScriptedCreator>(creator), *options.Build(),
      Host(), ResultHooks{.on_result = on_result});
  const auto write = [&](Task task, const std::optional<std::string>& key, const RecordTag& tag) {
    return writer->WriteTask(*QueueDestination::Parse(kQueue), task, key, {.tag = tag});
  };
  Task named;
  named.set_name("mine");
  Task garbled;
  garbled.mutable_http_request()->set_url("\xff");
  EXPECT_FALSE(write(named, std::nullopt, "named").ok());
  EXPECT_FALSE(write(garbled, std::nullopt, "garbled").ok());
  EXPECT_FALSE(write({}, "", "empty key").ok());
  ASSERT_EQ(write({}, "order-1", "row"), Status());
  ASSERT_EQ(write({}, std::nullopt, std::uint64_t{7}), Status());
  ASSERT_EQ(Flush(), Status());
  ASSERT_EQ(sent(), 2U);
  EXPECT_TRUE(creator->requests[0].task().name().starts_with(kQueue + "/tasks/0bafe221"));
  EXPECT_EQ(creator->requests[1].task().name(), "");
  EXPECT_EQ(tags, (std::vector<RecordTag>{"row", std::uint64_t{7}}));
}

TEST_F(EagerWriterTest, ResolverRoutesEachRecord) {
  mapper.resolve = [](const std::string& record) { return QueueNamed(record.substr(0, 1)); };
  ASSERT_TRUE(Write("a1").ok() && Write("b1").ok() && Write("a2").ok() && Flush().ok());
  EXPECT_TRUE(creator->requests[0].parent().ends_with("/queues/a"));
  EXPECT_TRUE(creator->requests[1].parent().ends_with("/queues/b"));
  EXPECT_TRUE(creator->requests[2].parent().ends_with("/queues/a"));
}

TEST_F(EagerWriterTest, NamesAreHashedKeys) {
  HashKeys();
  ASSERT_TRUE(Write("order-1").ok() && Write("order-1").ok() && Write("order-2").ok());
  const std::string first =
      kQueue + "/tasks/0bafe22156d2698c143b86040446d366ead863ba600d5c924f3d15c786ef4057";
  EXPECT_EQ(creator->requests[0].task().name(), first);
  EXPECT_EQ(creator->requests[1].task().name(), first);
  EXPECT_NE(creator->requests[2].task().name(), first);
  const std::string other = creator->requests[2].task().name();
  EXPECT_EQ(other.size(), first.size());
  EXPECT_EQ(other.find_first_not_of("0123456789abcdef", other.size() - 64), std::string::npos);
}

TEST_F(EagerWriterTest, CreatesAreBatchedWhileRecordsFollowAtOnce) {
  ASSERT_TRUE(Write("a", true).ok() && Write("b", true).ok() && Write("c").ok());
  EXPECT_EQ(creator->left_together, std::vector<std::size_t>{3});
}

TEST_F(EagerWriterTest, NoCreateWaitsWhileTheWriterDoes) {
  options.set_max_in_flight_tasks(2);
  creator->Succeed();
  creator->Fail(Code::kUnavailable);
  creator->Fail(Code::kUnavailable);
  ASSERT_TRUE(Write("a", true).ok() && Write("b", true).ok() && Write("c", true).ok());
  EXPECT_EQ(creator->left_together, std::vector<std::size_t>{}) << "a result was there";
  ASSERT_TRUE(Write("d").ok());
  EXPECT_EQ(creator->left_together, (std::vector<std::size_t>{3, 2}));
}

TEST_F(EagerWriterTest, ASerializedTaskIsSentWithItsName) {
  testing::Task task;
  task.mutable_http_request()->set_url("https://worker.example/x");
  task.mutable_http_request()->set_body("order");
  mapper.is_encoded = true;
  HashKeys();
  creator->Fail(Code::kUnavailable);
  creator->Succeed();
  creator->Fail(Code::kAlreadyExists);
  const std::string record = task.SerializeAsString();
  ASSERT_TRUE(Write(record).ok() && Flush().ok() && Write(record).ok() && Flush().ok());
  ASSERT_EQ(sent(), 3U) << "the first is retried";
  for (const testing::Request& request : creator->requests) {
    EXPECT_EQ(request.parent(), kQueue);
    EXPECT_EQ(request.task().http_request().body(), "order");
    EXPECT_EQ(request.task().name().size(), (kQueue + "/tasks/").size() + 64);
  }
  EXPECT_EQ(Metric("tasksDeduplicated"), 1);
  EXPECT_EQ(Metric("numBytesSend"),
            static_cast<std::int64_t>(2 * creator->requests[0].task().ByteSizeLong()));
}

TEST_F(EagerWriterTest, ARefusedSerializedTaskReachesTheHandler) {
  testing::Task task;
  task.mutable_http_request()->set_url("https://worker.example/x");
  mapper.is_encoded = true;
  Record();
  creator->Fail(Code::kInvalidArgument);
  ASSERT_TRUE(Write(task.SerializeAsString()).ok() && Flush().ok());
  ASSERT_EQ(log->elements.size(), 1U);
  EXPECT_EQ(log->elements[0].task->http_request().url(), "https://worker.example/x");
}

TEST_F(EagerWriterTest, WithoutAnExtractorTasksAreUnnamed) {
  ASSERT_TRUE(Write("a").ok());
  EXPECT_EQ(creator->requests[0].task().name(), "");
}

TEST_F(EagerWriterTest, AlreadyExistsOfANamedTaskIsSuccess) {
  HashKeys();
  creator->Fail(Code::kAlreadyExists);
  ASSERT_TRUE(Write("a").ok());
  EXPECT_TRUE(Flush().ok());
  EXPECT_EQ(sent(), 1U);
  EXPECT_EQ(Metric("tasksDeduplicated"), 1);
  EXPECT_EQ(Metric("numRecordsSendErrors"), 0);
  EXPECT_EQ(metrics.Sample("errorClass.ALREADY_EXISTS.errors"), std::nullopt);
}

TEST_F(EagerWriterTest, AlreadyExistsOfAnUnnamedTaskFailsTheJob) {
  creator->Fail(Code::kAlreadyExists);
  ASSERT_TRUE(Write("a").ok());
  EXPECT_TRUE(FailsWith(Flush(), "unexpected for an unnamed task"));
}

TEST_F(EagerWriterTest, TransientFailuresAreRetriedUnchanged) {
  options.set_recovery_max_attempts(3);
  creator->Fail(Code::kUnavailable);
  creator->Fail(Code::kResourceExhausted);
  ASSERT_TRUE(Write("a").ok());
  ASSERT_TRUE(Flush().ok());
  ASSERT_EQ(sent(), 3U);
  EXPECT_EQ(creator->requests[0].SerializeAsString(), creator->requests[1].SerializeAsString());
  EXPECT_EQ(creator->requests[0].SerializeAsString(), creator->requests[2].SerializeAsString());
  EXPECT_GT(mailbox->slept, 0ns);
}

TEST_F(EagerWriterTest, CallsCancelledByTheServiceAreRetried) {
  options.set_recovery_max_attempts(4);
  creator->Fail(Code::kInternal);
  creator->Fail(Code::kCancelled);
  creator->Fail(Code::kUnknown, "Error occurred when fetching oauth2 token.");
  ASSERT_TRUE(Write("a").ok());
  ASSERT_EQ(Flush(), Status());
  EXPECT_EQ(sent(), 4U);
}

TEST_F(EagerWriterTest, LostResponseOfANamedTaskEndsInDeduplication) {
  HashKeys();
  creator->Fail(Code::kDeadlineExceeded);
  creator->Fail(Code::kAlreadyExists);
  ASSERT_TRUE(Write("a").ok());
  EXPECT_TRUE(Flush().ok());
  ASSERT_EQ(sent(), 2U);
  EXPECT_EQ(creator->requests[0].task().name(), creator->requests[1].task().name());
}

TEST_F(EagerWriterTest, TransientBudgetEnds) {
  options.set_recovery_max_attempts(2);
  creator->Fail(Code::kDeadlineExceeded);
  creator->Fail(Code::kDeadlineExceeded);
  ASSERT_TRUE(Write("a").ok());
  const Status flushed = Flush();
  EXPECT_TRUE(FailsWith(flushed, "DEADLINE_EXCEEDED"));
  EXPECT_TRUE(FailsWith(flushed, "2 attempt(s)"));
  EXPECT_EQ(sent(), 2U);
}

TEST_F(EagerWriterTest, NotFoundHasItsOwnBudgetAndSchedule) {
  options.set_recovery_max_attempts(20).set_not_found_recovery_max_attempts(2);
  creator->Fail(Code::kNotFound);
  creator->Fail(Code::kNotFound);
  ASSERT_TRUE(Write("a").ok());
  const Status flushed = Flush();
  EXPECT_TRUE(FailsWith(flushed, "NOT_FOUND"));
  EXPECT_TRUE(FailsWith(flushed, "2 attempt(s)"));
  EXPECT_EQ(sent(), 2U);
  EXPECT_GE(mailbox->slept, 375ms);
  EXPECT_LE(mailbox->slept, 625ms);
}

TEST_F(EagerWriterTest, NotFoundIsRetriedForTheQueueWakeTime) {
  options.set_queue_wake_time(5min);
  for (int i = 0; i < 100; ++i) creator->Fail(Code::kNotFound);
  ASSERT_TRUE(Write("a").ok());
  EXPECT_EQ(Flush(), Status());
  EXPECT_EQ(sent(), 101U);
  EXPECT_GT(mailbox->slept, 2min);
}

TEST_F(EagerWriterTest, NotFoundFailsAfterTheQueueWakeTime) {
  options.set_queue_wake_time(5min);
  for (int i = 0; i < 300; ++i) creator->Fail(Code::kNotFound);
  ASSERT_TRUE(Write("a").ok());
  EXPECT_TRUE(FailsWith(Flush(), "NOT_FOUND"));
  EXPECT_GE(mailbox->slept, 5min);
  EXPECT_LT(mailbox->slept, 5min + 3s);
}

TEST_F(EagerWriterTest, BudgetsInterleaveWithoutUsingEachOtherUp) {
  options.set_recovery_max_attempts(2).set_not_found_recovery_max_attempts(2);
  creator->Fail(Code::kNotFound);
  creator->Fail(Code::kUnavailable);
  ASSERT_TRUE(Write("a").ok());
  EXPECT_TRUE(Flush().ok());
  EXPECT_EQ(sent(), 3U);
}

TEST_F(EagerWriterTest, InvalidArgumentUnderFailJobFailsTheFlush) {
  creator->Fail(Code::kInvalidArgument);
  ASSERT_TRUE(Write("a").ok());
  EXPECT_TRUE(FailsWith(Flush(), "INVALID_ARGUMENT"));
  EXPECT_EQ(sent(), 1U);
}

TEST_F(EagerWriterTest, FatalResponseFailsTheNextWrite) {
  creator->Fail(Code::kPermissionDenied);
  ASSERT_TRUE(Write("a").ok());
  mailbox->RunAll();
  EXPECT_TRUE(FailsWith(Write("b"), "PERMISSION_DENIED"));
  EXPECT_EQ(sent(), 1U);
}

TEST_F(EagerWriterTest, BoundIsKeptByWaitingForACompletion) {
  options.set_max_in_flight_tasks(2);
  for (int i = 0; i < 3; ++i) creator->Hold();
  ASSERT_TRUE(Write("a").ok() && Write("b").ok());
  Respond(0, std::nullopt);
  ASSERT_TRUE(Write("c").ok());
  EXPECT_EQ(sent(), 3U);
  EXPECT_EQ(writer->in_flight(), 2);
}

TEST_F(EagerWriterTest, ParkedCreatesCountInTheBound) {
  options.set_max_in_flight_tasks(1);
  creator->Fail(Code::kUnavailable);
  ASSERT_TRUE(Write("a").ok());
  mailbox->RunAll();
  EXPECT_EQ(writer->in_flight(), 0);
  EXPECT_EQ(writer->parked(), 1);
  ASSERT_TRUE(Write("b").ok());
  ASSERT_EQ(sent(), 3U);
  EXPECT_EQ(creator->requests[1].task().http_request().body(), "a");
  EXPECT_EQ(creator->requests[2].task().http_request().body(), "b");
  EXPECT_EQ(writer->parked(), 0);
  EXPECT_GT(mailbox->slept, 0ns);
}

TEST_F(EagerWriterTest, FlushDrainsParkedCreates) {
  creator->Fail(Code::kUnavailable);
  ASSERT_TRUE(Write("a").ok());
  mailbox->RunAll();
  ASSERT_TRUE(writer->Flush(true).ok());
  EXPECT_EQ(writer->parked(), 0);
  EXPECT_EQ(writer->in_flight(), 0);
  EXPECT_EQ(sent(), 2U);
}

TEST_F(EagerWriterTest, DueCreatesAreSentBeforeTheNewRecord) {
  creator->Fail(Code::kUnavailable);
  ASSERT_TRUE(Write("a").ok());
  mailbox->RunAll();
  clock.now += 1s;
  ASSERT_TRUE(Write("b").ok());
  ASSERT_EQ(sent(), 3U);
  EXPECT_EQ(creator->requests[1].task().http_request().body(), "a");
}

TEST_F(EagerWriterTest, NullQueueFailsTheJobAlsoForASkippedRecord) {
  mapper.resolve = [](const std::string&) { return std::nullopt; };
  mapper.serialize = [](const std::string&, auto&) { return false; };
  EXPECT_TRUE(FailsWith(Write("a"), "returned null"));
}

TEST_F(EagerWriterTest, NamedTaskFromTheSerializerFailsTheJob) {
  mapper.serialize = [](const std::string&, auto& task) {
    task.set_name("mine");
    return true;
  };
  const Status written = Write("a");
  EXPECT_TRUE(FailsWith(written, "already named"));
  EXPECT_TRUE(FailsWith(written, "\"mine\""));
}

TEST_F(EagerWriterTest, EmptyKeyFailsTheJob) {
  HashKeys();
  EXPECT_TRUE(FailsWith(Write(""), "empty key"));
}

TEST_F(EagerWriterTest, SerializerErrorUnderFailJobKeepsTheRootCause) {
  mapper.serialize = [](const std::string&, auto&) -> StatusOr<bool> { return Internal("odd"); };
  const Status written = Write("a");
  EXPECT_TRUE(FailsWith(written, "could not be serialized"));
  EXPECT_TRUE(FailsWith(written, "odd"));
}

TEST_F(EagerWriterTest, ClosesTheCreatorOnceAndIgnoresLateResponses) {
  creator->Hold();
  ASSERT_TRUE(Write("a").ok());
  EXPECT_TRUE(writer->Close().ok());
  EXPECT_TRUE(writer->Close().ok());
  EXPECT_EQ(creator->closed, 1);
  EXPECT_TRUE(FailsWith(Write("b"), "closed"));
  writer.reset();
  Respond(0, Failure(Code::kInternal, "late"));
  mailbox->RunAll();
  EXPECT_EQ(creator->closed, 1);
}

TEST_F(EagerWriterTest, CountsRecordsAndBytes) {
  ASSERT_TRUE(Write("a").ok() && Write("bb").ok() && Flush().ok());
  EXPECT_EQ(Metric("numRecordsSend"), 2);
  EXPECT_EQ(Metric("numBytesSend"),
            static_cast<std::int64_t>(creator->requests[0].task().ByteSizeLong() +
                                      creator->requests[1].task().ByteSizeLong()));
  EXPECT_EQ(Metric("numRecordsSendErrors"), 0);
}

TEST_F(EagerWriterTest, RetriesCountAsErrorsOfTheirClassOnly) {
  creator->Fail(Code::kUnavailable);
  creator->Fail(Code::kUnavailable);
  ASSERT_TRUE(Write("a").ok() && Flush().ok());
  EXPECT_EQ(sent(), 3U);
  EXPECT_EQ(Metric("numRecordsSend"), 1);
  EXPECT_EQ(Metric("numBytesSend"),
            static_cast<std::int64_t>(creator->requests[0].task().ByteSizeLong()));
  EXPECT_EQ(Metric("errorClass.UNAVAILABLE.errors"), 2);
  creator->Fail(Code::kDeadlineExceeded);
  creator->Fail(Code::kDeadlineExceeded);
  ASSERT_TRUE(Write("b").ok() && Flush().ok());
  EXPECT_EQ(Metric("errorClass.DEADLINE_EXCEEDED.errors"), 2);
  EXPECT_EQ(Metric("numRecordsSend"), 2);
}

TEST_F(EagerWriterTest, GaugesFollowInFlightAndParked) {
  creator->Hold();
  ASSERT_TRUE(Write("a").ok());
  EXPECT_EQ(Metric("inFlightTasks"), 1);
  EXPECT_EQ(Metric("parkedTasks"), 0);
  Respond(0, Failure(Code::kUnavailable, "down"));
  mailbox->RunAll();
  EXPECT_EQ(Metric("inFlightTasks"), 0);
  EXPECT_EQ(Metric("parkedTasks"), 1);
  ASSERT_TRUE(Flush().ok());
  EXPECT_EQ(Metric("parkedTasks"), 0);
}

TEST_F(EagerWriterTest, CallThatCannotStartFailsTheWriteWithoutAMetric) {
  creator->Throw();
  EXPECT_TRUE(FailsWith(Write("a"), kQueue));
  EXPECT_EQ(Metric("numRecordsSend"), 0);
  EXPECT_EQ(Metric("numBytesSend"), 0);
  EXPECT_EQ(writer->in_flight(), 0);
}

TEST_F(EagerWriterTest, CountersPerDestinationOnlyWhenAskedFor) {
  Record();
  options.set_per_destination_metrics(true);
  mapper.resolve = [](const std::string& record) { return QueueNamed(record); };
  creator->Fail(Code::kInvalidArgument);
  ASSERT_TRUE(Write("A").ok() && Write("B").ok() && Write("A").ok() && Flush().ok());
  const std::string prefix = "destination.projects/my-project/locations/asia-northeast1/queues/";
  EXPECT_EQ(Metric(prefix + "A.recordsSend"), 2);
  EXPECT_EQ(Metric(prefix + "A.sendErrors"), 1);
  EXPECT_EQ(Metric(prefix + "B.recordsSend"), 1);
  EXPECT_EQ(Metric(prefix + "B.sendErrors"), 0);
}

TEST_F(EagerWriterTest, NoOtherNamesAreRegistered) {
  ASSERT_TRUE(Write("a").ok() && Flush().ok());
  std::vector<std::string> names;
  for (const auto& [name, value] : metrics.SampleAll()) names.push_back(name);
  EXPECT_EQ(names, (std::vector<std::string>{"inFlightTasks", "numBytesSend", "numRecordsSend",
                                             "numRecordsSendErrors", "parkedTasks",
                                             "recordsSkipped", "tasksDeduplicated"}));
}

}  // namespace
}  // namespace sluice::sink::eager_writer_test
