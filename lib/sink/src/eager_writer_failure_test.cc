// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <array>
#include <string>

#include "testing/writer_harness.h"

namespace sluice::sink {
namespace {

using testing::FailsWith;
using testing::RecordingHandler;
using testing::ScriptedCreator;
using testing::ScriptedMapper;
using testing::WriterHarness;
using Calls = std::vector<std::string>;
using Code = absl::StatusCode;

class EagerWriterFailureTest : public ::testing::Test, public WriterHarness {
 protected:
  EagerWriterFailureTest() { Record(); }

  EagerWriterParts Parts(int subtask = 0) {
    return {std::make_unique<ScriptedMapper>(mapper), std::make_unique<RecordingHandler>(log),
            [this]() -> StatusOr<std::unique_ptr<TaskCreator>> {
              return std::make_unique<ScriptedCreator>(creator);
            },
            *options.Build(), Host(subtask)};
  }
  void FailSerializer() {
    mapper.serialize = [](const std::string&, auto&) -> StatusOr<bool> { return Internal("odd"); };
  }
};

TEST_F(EagerWriterFailureTest, SerializerErrorGoesToTheHandlerWithoutATask) {
  FailSerializer();
  ASSERT_TRUE(Write("a").ok());
  ASSERT_EQ(log->elements.size(), 1U);
  EXPECT_TRUE(log->elements[0].queue.ends_with("/queues/webhooks"));
  EXPECT_FALSE(log->elements[0].task.has_value());
  EXPECT_EQ(log->elements[0].message, "record could not be serialized");
  EXPECT_EQ(log->elements[0].cause->ToString(), "INTERNAL odd");
  EXPECT_EQ(sent(), 0U);
  EXPECT_EQ(writer->in_flight(), 0);
  EXPECT_EQ(Metric("numRecordsSendErrors"), 1);
  EXPECT_EQ(Metric("numRecordsSend"), 0);
}

TEST_F(EagerWriterFailureTest, InvalidUtf8FailsTheRecord) {
  mapper.serialize = [](const std::string& record, auto& task) {
    task.mutable_http_request()->set_url("http://h/");
    (*task.mutable_http_request()->mutable_headers())["X-Name"] = record;
    return true;
  };
  ASSERT_TRUE(Write("caf\xe9").ok() && Write("caf\xc3\xa9").ok() && Flush().ok());
  ASSERT_EQ(log->elements.size(), 1U);
  EXPECT_NE(log->elements[0].cause->ToString().find("header X-Name is not UTF-8"),
            std::string::npos);
  EXPECT_EQ(sent(), 1U);
}

TEST_F(EagerWriterFailureTest, AFailedHandlerFlushIsPermanent) {
  log->flush = DataLoss("disk full");
  ASSERT_TRUE(Write("a").ok());
  EXPECT_EQ(Flush(), DataLoss("disk full"));
  log->flush = {};
  EXPECT_EQ(Flush(), DataLoss("disk full")) << "accepted records may be lost";
}

TEST_F(EagerWriterFailureTest, AFailedHandlerFailsTheNextFlush) {
  FailSerializer();
  log->result = DataLoss("no topic");
  EXPECT_EQ(Write("a"), DataLoss("no topic"));
  log->result = {};
  EXPECT_EQ(Flush(), DataLoss("no topic")) << "other accepted records may be lost";
}

TEST_F(EagerWriterFailureTest, PollSendsDueRetriesAndReturnsFailures) {
  creator->Fail(Code::kUnavailable);
  ASSERT_TRUE(Write("a").ok() && writer->Poll().ok());
  EXPECT_EQ(writer->parked(), 1);
  EXPECT_EQ(sent(), 1U) << "not before it is due";
  clock.now += std::chrono::seconds(10);
  creator->Fail(Code::kPermissionDenied);
  ASSERT_TRUE(writer->Poll().ok());
  EXPECT_EQ(sent(), 2U);
  EXPECT_EQ(writer->Poll().code(), Code::kPermissionDenied);
}

TEST_F(EagerWriterFailureTest, RetriesUseTheSystemsClockAndRandomSourceByDefault) {
  options.set_recovery_initial_backoff(std::chrono::milliseconds(1));
  auto parts = Parts();
  parts.options = *options.Build();
  parts.host = {.mailbox = std::make_shared<ThreadMailbox>(), .metrics = &metrics};
  const auto opened = *OpenEagerWriter(std::move(parts));
  creator->Fail(Code::kUnavailable);
  const std::string record = "a";
  ASSERT_EQ(opened->Write({.value = &record, .context = {}}), Status());
  EXPECT_EQ(opened->Flush(true), Status());
  EXPECT_EQ(sent(), 2U);
}

TEST_F(EagerWriterFailureTest, AMissingHostServiceIsNamed) {
  auto parts = Parts();
  parts.host.metrics = nullptr;
  EXPECT_TRUE(FailsWith(OpenEagerWriter(std::move(parts)).status(), "HostServices.metrics"));
  parts = Parts();
  parts.make_creator = nullptr;
  EXPECT_TRUE(FailsWith(OpenEagerWriter(std::move(parts)).status(), "make_creator"));
}

TEST_F(EagerWriterFailureTest, SkippedRecordIsNotAFailure) {
  mapper.serialize = [](const std::string& record, auto&) { return record != "skip"; };
  ASSERT_TRUE(Write("skip").ok() && Write("a").ok() && Flush().ok());
  EXPECT_EQ(sent(), 1U);
  EXPECT_TRUE(log->elements.empty());
  EXPECT_EQ(Metric("numRecordsSend"), 1);
  EXPECT_EQ(Metric("numRecordsSendErrors"), 0);
  EXPECT_EQ(Metric("recordsSkipped"), 1);
}

TEST_F(EagerWriterFailureTest, SkippedRecordWaitsForNoSlot) {
  options.set_max_in_flight_tasks(1);
  mapper.serialize = [](const std::string& record, auto&) { return record != "skip"; };
  creator->Hold();
  ASSERT_TRUE(Write("a").ok());
  EXPECT_TRUE(Write("skip").ok());  // would abort if it waited
}

TEST_F(EagerWriterFailureTest, ExtractorErrorGoesToTheHandlerWithTheUnnamedTask) {
  mapper.key = [](const std::string&) -> StatusOr<std::optional<std::string>> {
    return Internal("no id");
  };
  ASSERT_TRUE(Write("a").ok());
  ASSERT_EQ(log->elements.size(), 1U);
  ASSERT_TRUE(log->elements[0].task.has_value());
  EXPECT_EQ(log->elements[0].task->name(), "");
  EXPECT_EQ(log->elements[0].task->http_request().body(), "a");
  EXPECT_EQ(log->elements[0].message, "task id could not be extracted");
  EXPECT_EQ(log->elements[0].cause->ToString(), "INTERNAL no id");
  EXPECT_EQ(sent(), 0U);
  EXPECT_EQ(Metric("numRecordsSend"), 0);
  EXPECT_EQ(Metric("numRecordsSendErrors"), 1);
}

TEST_F(EagerWriterFailureTest, BrokenContractsFailTheJobAndAreNotRouted) {
  mapper.key = [](const std::string& record) -> StatusOr<std::optional<std::string>> {
    return record == "null" ? std::nullopt : std::optional<std::string>(record);
  };
  const Status null_key = Write("null");
  EXPECT_TRUE(FailsWith(null_key, "returned null"));
  EXPECT_TRUE(FailsWith(null_key, "deduplication"));
  EXPECT_FALSE(Write("").ok());
  EXPECT_TRUE(log->calls.empty());
  EXPECT_EQ(sent(), 0U);
}

TEST_F(EagerWriterFailureTest, ANamedTaskAndANullQueueAreNotRouted) {
  mapper.serialize = [](const std::string&, auto& task) {
    task.set_name("mine");
    return true;
  };
  EXPECT_TRUE(FailsWith(Write("a"), "already named"));
  writer.reset();
  log->calls.clear();
  Record();
  mapper.resolve = [](const std::string&) { return std::nullopt; };
  EXPECT_TRUE(FailsWith(Write("a"), "returned null"));
  EXPECT_TRUE(log->calls.empty());
}

TEST_F(EagerWriterFailureTest, InvalidArgumentIsRouted) {
  creator->Fail(Code::kInvalidArgument, "bad url");
  ASSERT_TRUE(Write("a").ok());
  EXPECT_TRUE(Flush().ok());
  ASSERT_EQ(log->elements.size(), 1U);
  EXPECT_TRUE(log->elements[0].queue.ends_with("/queues/webhooks"));
  EXPECT_EQ(log->elements[0].task->http_request().body(), "a");
  EXPECT_NE(log->elements[0].message.find("INVALID_ARGUMENT"), std::string::npos);
  EXPECT_EQ(sent(), 1U);
  EXPECT_EQ(writer->parked(), 0);
  EXPECT_EQ(Metric("numRecordsSend"), 1);
  EXPECT_EQ(Metric("numRecordsSendErrors"), 1);
  EXPECT_EQ(Metric("errorClass.INVALID_ARGUMENT.errors"), 1);
}

TEST_F(EagerWriterFailureTest, TransientCauseUnderInvalidArgumentIsNotRouted) {
  options.set_recovery_max_attempts(1);
  creator->Fail(Failure(Code::kUnavailable, "down").WrappedIn("bad", Code::kInvalidArgument));
  ASSERT_TRUE(Write("a").ok());
  EXPECT_TRUE(FailsWith(Flush(), "UNAVAILABLE after 1 attempt(s)"));
  EXPECT_TRUE(log->elements.empty());
}

TEST_F(EagerWriterFailureTest, TransientCauseUnderInternalIsRetried) {
  options.set_recovery_max_attempts(2);
  creator->Fail(Failure(Code::kUnavailable, "down").WrappedIn("odd", Code::kInternal));
  ASSERT_TRUE(Write("a").ok());
  EXPECT_TRUE(Flush().ok());
  EXPECT_EQ(sent(), 2U);
  EXPECT_TRUE(log->elements.empty());
  EXPECT_EQ(Metric("errorClass.INTERNAL.errors"), 1);
}

TEST_F(EagerWriterFailureTest, InvalidArgumentUnderInternalFailsTheJob) {
  creator->Fail(Failure(Code::kInvalidArgument, "bad").WrappedIn("odd", Code::kInternal));
  ASSERT_TRUE(Write("a").ok());
  EXPECT_TRUE(FailsWith(Flush(), "INTERNAL"));
  EXPECT_TRUE(log->elements.empty());
}

TEST_F(EagerWriterFailureTest, WrapperWithoutACodeIsLookedThrough) {
  creator->Fail(Failure(Code::kInvalidArgument, "bad").WrappedIn("wrapper"));
  ASSERT_TRUE(Write("a").ok());
  EXPECT_TRUE(Flush().ok());
  EXPECT_EQ(log->elements.size(), 1U);
}

TEST_F(EagerWriterFailureTest, ExhaustedBudgetsAndDenialsAreNeverRouted) {
  for (const Code code : {Code::kUnavailable, Code::kNotFound, Code::kPermissionDenied}) {
    writer.reset();
    Record();
    options.set_recovery_max_attempts(2).set_not_found_recovery_max_attempts(2);
    creator->responses.clear();
    creator->Fail(code);
    creator->Fail(code);
    ASSERT_TRUE(Write("a").ok());
    EXPECT_TRUE(FailsWith(Flush(), StatusCodeName(code)));
  }
  EXPECT_TRUE(log->elements.empty());
}

TEST_F(EagerWriterFailureTest, UnclassifiedFailuresFailTheJobAndAreCounted) {
  creator->Hold();
  creator->Hold();
  ASSERT_TRUE(Write("a").ok() && Write("b").ok());
  Respond(0, Failure(std::nullopt, "broken pipe"));
  Respond(1, Failure(std::nullopt, "broken pipe"));
  mailbox->RunAll();
  EXPECT_TRUE(FailsWith(Flush(), "broken pipe"));
  EXPECT_EQ(Metric("errorClass.UNCLASSIFIED.errors"), 2);
}

TEST_F(EagerWriterFailureTest, EachStatusCountsUnderItsOwnNameOnly) {
  constexpr std::array kNames = {"CANCELLED",
                                 "UNKNOWN",
                                 "INVALID_ARGUMENT",
                                 "DEADLINE_EXCEEDED",
                                 "NOT_FOUND",
                                 "ALREADY_EXISTS",
                                 "PERMISSION_DENIED",
                                 "RESOURCE_EXHAUSTED",
                                 "FAILED_PRECONDITION",
                                 "ABORTED",
                                 "OUT_OF_RANGE",
                                 "UNIMPLEMENTED",
                                 "INTERNAL",
                                 "UNAVAILABLE",
                                 "DATA_LOSS",
                                 "UNAUTHENTICATED"};
  for (std::size_t i = 0; i < kNames.size(); ++i) creator->Hold();
  for (std::size_t i = 0; i < kNames.size(); ++i) ASSERT_TRUE(Write("a").ok());
  for (std::size_t i = 0; i < kNames.size(); ++i) {
    const std::string counter = fmt::format("errorClass.{}.errors", kNames.at(i));
    EXPECT_EQ(metrics.Sample(counter), std::nullopt);
    Respond(i, Failure(static_cast<Code>(i + 1), ""));  // gRPC numbers them in this order
    mailbox->RunAll();
    EXPECT_EQ(Metric(counter), 1);
  }
  EXPECT_EQ(metrics.Sample("errorClass.UNCLASSIFIED.errors"), std::nullopt);
}

TEST_F(EagerWriterFailureTest, DeduplicationDoesNotTouchTheHandler) {
  HashKeys();
  creator->Fail(Failure(Code::kUnavailable, "x").WrappedIn("there", Code::kAlreadyExists));
  ASSERT_TRUE(Write("a").ok() && Flush().ok());
  EXPECT_EQ(log->calls, Calls{"flush"});
}

TEST_F(EagerWriterFailureTest, RefusedRecordIsRoutedAlsoWhileTheJobFails) {
  creator->Hold();
  creator->Hold();
  ASSERT_TRUE(Write("a").ok() && Write("b").ok());
  Respond(0, Failure(Code::kPermissionDenied, "no"));
  Respond(1, Failure(Code::kInvalidArgument, "bad"));
  mailbox->RunAll();
  EXPECT_EQ(log->elements.size(), 1U);
  EXPECT_TRUE(FailsWith(Flush(), "PERMISSION_DENIED"));
  EXPECT_EQ(log->calls, Calls{"handle"});  // and a failed drain flushes no handler
}

TEST_F(EagerWriterFailureTest, FailingWriterSchedulesNoRetry) {
  creator->Hold();
  creator->Hold();
  ASSERT_TRUE(Write("a").ok() && Write("b").ok());
  Respond(0, Failure(Code::kPermissionDenied, "no"));
  Respond(1, Failure(Code::kUnavailable, "down"));
  mailbox->RunAll();
  EXPECT_EQ(writer->parked(), 0);
}

TEST_F(EagerWriterFailureTest, HandlerIsFlushedAfterTheLastFailure) {
  creator->Fail(Code::kInvalidArgument);
  ASSERT_TRUE(Write("a").ok() && Flush().ok());
  EXPECT_EQ(log->calls, (Calls{"handle", "flush"}));
}

TEST_F(EagerWriterFailureTest, RefusalOnTheSecondAttemptIsRouted) {
  creator->Fail(Code::kUnavailable);
  creator->Fail(Code::kInvalidArgument);
  ASSERT_TRUE(Write("a").ok() && Flush().ok());
  EXPECT_EQ(sent(), 2U);
  EXPECT_EQ(writer->parked(), 0);
  EXPECT_EQ(log->calls, (Calls{"handle", "flush"}));
}

TEST_F(EagerWriterFailureTest, HandlerErrorFromAMailFailsTheFlushAsItIs) {
  log->result = DataLoss("disk full");
  creator->Fail(Code::kInvalidArgument);
  ASSERT_TRUE(Write("a").ok());
  EXPECT_EQ(Flush(), DataLoss("disk full"));
}

TEST_F(EagerWriterFailureTest, HandlerErrorDuringAWriteIsThatWritesError) {
  log->result = DataLoss("disk full");
  FailSerializer();
  EXPECT_EQ(Write("a"), DataLoss("disk full"));
}

TEST_F(EagerWriterFailureTest, BothAreClosedAndTheFirstErrorIsReported) {
  creator->close_status = Internal("stuck");
  ASSERT_TRUE(Write("a").ok());
  EXPECT_EQ(writer->Close(), Internal("stuck"));
  EXPECT_TRUE(writer->Close().ok());
  EXPECT_EQ(creator->closed, 1);
  EXPECT_EQ(log->calls, Calls{"close"});
}

TEST_F(EagerWriterFailureTest, TheClientIsClosedBeforeTheHandlerAndBothErrorsAreReported) {
  creator->close_status = Internal("stuck");
  creator->on_close = [this] { log->calls.emplace_back("client"); };
  log->close = DataLoss("disk full");
  ASSERT_TRUE(Write("a").ok());
  EXPECT_EQ(writer->Close(),
            Internal("stuck (and closing the failed-task handler failed: disk full)"));
  EXPECT_EQ(log->calls, (Calls{"client", "close"}));
}

TEST_F(EagerWriterFailureTest, ConstructedWriterOpensNoHandler) {
  ASSERT_TRUE(Write("a").ok());
  EXPECT_TRUE(log->calls.empty());
}

TEST_F(EagerWriterFailureTest, CreationOpensTheHandlerOnceWithTheWritersContext) {
  const auto made = OpenEagerWriter(Parts(5));
  ASSERT_TRUE(made.ok());
  EXPECT_EQ(log->calls, Calls{"open"});
  EXPECT_EQ(log->context.subtask_index, 5);
  EXPECT_EQ(log->context.metrics, &metrics);
  EXPECT_EQ(Metric("inFlightTasks"), 0);
  EXPECT_EQ(Metric("tasksDeduplicated"), 0);
}

TEST_F(EagerWriterFailureTest, HandlerThatDoesNotOpenFailsCreationAsItIs) {
  log->open = NotFound("no topic");
  EXPECT_EQ(OpenEagerWriter(Parts()).status(), NotFound("no topic"));
}

TEST_F(EagerWriterFailureTest, ClientThatCannotBeMadeClosesTheHandler) {
  auto parts = Parts();
  parts.make_creator = []() -> StatusOr<std::unique_ptr<TaskCreator>> {
    return InvalidArgument("key file");
  };
  EXPECT_EQ(OpenEagerWriter(std::move(parts)).status(), InvalidArgument("key file"));
  EXPECT_EQ(log->calls, (Calls{"open", "close"}));

  log->close = DataLoss("disk full");
  parts = Parts();
  parts.make_creator = []() -> StatusOr<std::unique_ptr<TaskCreator>> {
    return InvalidArgument("key file");
  };
  EXPECT_EQ(OpenEagerWriter(std::move(parts)).status(),
            InvalidArgument("key file (and closing the failed-task handler failed: disk full)"));
}

TEST_F(EagerWriterFailureTest, AHandlerThatIsNullIsRefused) {
  auto parts = Parts();
  parts.handler = nullptr;
  EXPECT_TRUE(FailsWith(OpenEagerWriter(std::move(parts)).status(), "failed_task_handler"));
}

TEST_F(EagerWriterFailureTest, WriteWithoutAMapperIsRefused) {
  auto parts = Parts();
  parts.mapper = nullptr;
  const auto opened = *OpenEagerWriter(std::move(parts));
  const std::string record = "a";
  EXPECT_EQ(opened->Write({.value = &record, .context = {}}).code(), Code::kFailedPrecondition);
  EXPECT_EQ(sent(), 0U);
}

TEST_F(EagerWriterFailureTest, SerializerThatDoesNotOpenLeavesTheHandlerAlone) {
  mapper.open = Internal("odd");
  EXPECT_TRUE(FailsWith(OpenEagerWriter(Parts()).status(), "schema could not be opened"));
  EXPECT_TRUE(log->calls.empty());
}

}  // namespace
}  // namespace sluice::sink
