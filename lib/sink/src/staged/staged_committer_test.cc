// SPDX-License-Identifier: Apache-2.0
#include "sluice/sink/staged/staged_committer.h"

#include <gmock/gmock.h>

#include <thread>

#include "sluice/sink/staged/envelope_codec.h"
#include "testing/staged_harness.h"

namespace sluice::sink::staged_committer_test {
namespace {

using absl::StatusCode;
using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::AllOf;
using testing::AnEnvelope;
using testing::Fails;
using ::testing::HasSubstr;
using ::testing::Not;
using testing::Ok;
using testing::RecordingRequest;

constexpr std::string_view kAge = "currentCommitOldestTaskAgeMillis";
constexpr std::string_view kBudget = "currentCommitReplayBudgetMillis";
constexpr ExpiredEnvelopePolicy kPolicies[] = {
    ExpiredEnvelopePolicy::kFail, ExpiredEnvelopePolicy::kAssumeCommitted,
    ExpiredEnvelopePolicy::kCreateAnyway, ExpiredEnvelopePolicy::kDrop};

StagedOptions Staged(ExpiredEnvelopePolicy policy) {
  return *StagedOptions::Builder().set_expired_envelope_policy(policy).Build();
}

/// A window of exactly `window`.
StagedOptions Window(milliseconds window, milliseconds timeout = seconds(1)) {
  return *StagedOptions::Builder()
              .set_name_retention(window + timeout)
              .set_clock_skew_allowance(milliseconds(0))
              .set_request_timeout(timeout)
              .Build();
}

class StagedCommitterTest : public ::testing::Test {
 protected:
  void Open(StagedOptions staged = {}, WriterOptions::Builder writer = {}) {
    committer_.reset();
    StagedCommitterConfig config{.queue = testing::Queue(),
                                 .writer = *writer.set_per_destination_metrics(true).Build(),
                                 .staged = staged};
    committer_ = MakeStagedCommitter(
        std::move(config), std::make_unique<testing::FakeCreator>(calls_), Services(world_));
  }
  RecordingRequest& Add(char id, std::int64_t origin, std::int64_t deadline) {
    return requests_.emplace_back(AnEnvelope(id, origin, deadline));
  }
  Status Commit() {
    std::vector<CommitRequest*> pointers;
    for (RecordingRequest& request : requests_) pointers.push_back(&request);
    return committer_->Commit(pointers);
  }
  std::string Refusal() {
    const Status status = Commit();
    EXPECT_FALSE(status.ok());
    EXPECT_THAT(std::string(Message(status)), Not(HasSubstr("secret")));
    return std::string(Message(status));
  }
  std::int64_t Metric(std::string_view name) { return world_.metrics.Sample(name).value_or(0); }
  std::int64_t PerQueue(std::string_view name) {
    return Metric(fmt::format("destination.{}.{}", testing::kQueuePath, name));
  }

  testing::World world_{1500};
  testing::Calls calls_;
  std::deque<RecordingRequest> requests_;
  std::unique_ptr<SinkCommitter> committer_;
};

TEST_F(StagedCommitterTest, GaugesShowTheMinimaOfTheRunningCommitOnly) {
  Open(Window(milliseconds(1200)));  // tightens the first to 2,100 and the second to 2,200
  Add('a', 900, 5000);
  Add('b', 1000, 2500);
  calls_.responses = {Ok(), Ok()};
  calls_.on_create = [this] {
    const std::int64_t now = absl::ToUnixMillis(world_.wall.Now());
    EXPECT_EQ(Metric(kAge), now - 900);
    EXPECT_EQ(Metric(kBudget), 2100 - now);
    world_.Advance(milliseconds(100));
  };
  EXPECT_EQ(Metric(kAge), -1);
  ASSERT_TRUE(Commit().ok());
  EXPECT_EQ(PerQueue("recordsSend"), 2);
  EXPECT_EQ(Metric(kAge), -1);
  EXPECT_EQ(Metric(kBudget), -1);
}

TEST_F(StagedCommitterTest, CreatesAreBatched) {
  Open();
  calls_.responses = {Ok(), Ok()};
  Add('1', 1000, 9000);
  Add('2', 1000, 9000);
  EXPECT_TRUE(Commit().ok());
  EXPECT_EQ(calls_.uncorked_after, std::vector<std::size_t>{2});
}

TEST_F(StagedCommitterTest, ACallWithoutAResponseIsRetriedUnchanged) {
  Open();
  RecordingRequest& request = Add('a', 1000, 100'000);
  calls_.responses = {Fails(StatusCode::kDeadlineExceeded), Fails(StatusCode::kAlreadyExists)};
  ASSERT_TRUE(Commit().ok());
  ASSERT_EQ(calls_.size(), 2U);
  EXPECT_EQ(calls_.all[0].request, calls_.all[1].request);
  google::cloud::tasks::v2::CreateTaskRequest sent;
  ASSERT_TRUE(sent.ParseFromString(calls_.all[0].request));
  EXPECT_EQ(sent.parent(), testing::kQueuePath);
  EXPECT_EQ(sent.task().SerializeAsString(), request.held.task);
  EXPECT_EQ(request.signals, 1);
  EXPECT_EQ(Metric("tasksDeduplicated"), 1);
  EXPECT_EQ(Metric("errorClass.DEADLINE_EXCEEDED.errors"), 1);
  EXPECT_EQ(PerQueue("recordsSend"), 1);
  EXPECT_EQ(PerQueue("sendErrors"), 0);
  ASSERT_TRUE(committer_->Close().ok());
  ASSERT_TRUE(committer_->Close().ok());
  EXPECT_EQ(calls_.closed, 1);
}

TEST_F(StagedCommitterTest, CallsCancelledByTheServiceAreRetriedUnderTheSameName) {
  Open();
  RecordingRequest& request = Add('a', 1000, 100'000);
  calls_.responses = {Fails(StatusCode::kInternal), Fails(StatusCode::kCancelled),
                      Fails(StatusCode::kAlreadyExists)};
  ASSERT_TRUE(Commit().ok());
  ASSERT_EQ(calls_.size(), 3U);
  EXPECT_EQ(calls_.all[0].request, calls_.all[2].request);
  EXPECT_EQ(request.signals, 1) << "one of the first two had created it";
}

TEST_F(StagedCommitterTest, NotFoundIsRetriedForTheQueueWakeTimeButNotAfterTheDeadline) {
  Open({}, WriterOptions::Builder().set_queue_wake_time(std::chrono::minutes(5)));
  Add('a', 1000, 200'000);
  for (int i = 0; i < 50; ++i) calls_.responses.push_back(Fails(StatusCode::kNotFound));
  calls_.responses.push_back(Ok());
  EXPECT_EQ(Commit(), Status());
  EXPECT_EQ(calls_.size(), 51U);
  for (int i = 0; i < 100; ++i) calls_.responses.push_back(Fails(StatusCode::kNotFound));
  EXPECT_THAT(Refusal(), HasSubstr("expired"));
}

TEST_F(StagedCommitterTest, RetryBudgetsAreIndependent) {
  Open(
      {},
      WriterOptions::Builder().set_recovery_max_attempts(3).set_not_found_recovery_max_attempts(2));
  RecordingRequest& request = Add('a', 1000, 100'000);
  calls_.responses = {Fails(StatusCode::kUnavailable), Fails(StatusCode::kNotFound),
                      Fails(StatusCode::kResourceExhausted), Fails(StatusCode::kNotFound)};
  EXPECT_THAT(Refusal(), AllOf(HasSubstr("NOT_FOUND"), HasSubstr("transientFailures=2"),
                               HasSubstr("notFoundFailures=2")));
  EXPECT_EQ(calls_.size(), 4U);
  EXPECT_EQ(request.signals, 0);
  EXPECT_EQ(PerQueue("sendErrors"), 1);
}

TEST_F(StagedCommitterTest, AnUnclassifiedFailureAndEveryOtherStatusEndTheCommit) {
  Add('a', 1000, 100'000);
  for (const StatusCode code :
       {StatusCode::kInvalidArgument, StatusCode::kUnknown, StatusCode::kPermissionDenied,
        StatusCode::kUnauthenticated, StatusCode::kFailedPrecondition, StatusCode::kAborted,
        StatusCode::kOutOfRange, StatusCode::kUnimplemented, StatusCode::kDataLoss}) {
    Open();
    calls_.responses = {Fails(code, "secret")};
    EXPECT_THAT(Refusal(), HasSubstr(StatusCodeName(code)));
  }
  Open();
  calls_.responses = {Failure(std::nullopt, "secret")};
  EXPECT_THAT(Refusal(), HasSubstr("UNCLASSIFIED"));
  EXPECT_EQ(Metric("errorClass.UNCLASSIFIED.errors"), 1);
  Open();
  calls_.responses = {Failure(StatusCode::kUnavailable, "x").WrappedIn("y", StatusCode::kInternal),
                      Ok()};
  EXPECT_TRUE(Commit().ok());
  EXPECT_EQ(requests_.front().signals, 0);
}

TEST_F(StagedCommitterTest, AnInvalidUrlInAnEarlierCheckpointIsLeftToTheService) {
  Open();
  for (const std::string& url :
       std::vector<std::string>{"http:///a", "http://h/\r", "http://h/" + std::string(2083, 'a')}) {
    Envelope& envelope = Add('a', 1000, 100'000).held;
    testing::pb::Task task;
    ASSERT_TRUE(task.ParseFromString(envelope.task));
    task.mutable_http_request()->set_url(url);
    envelope.task = task.SerializeAsString();
    calls_.responses.push_back(Fails(StatusCode::kInvalidArgument));
  }
  Add('b', 1000, 100'000);
  calls_.responses.push_back(Ok());
  EXPECT_THAT(Refusal(), HasSubstr("INVALID_ARGUMENT"));
  EXPECT_EQ(calls_.size(), 4U);
}

TEST_F(StagedCommitterTest, ARefusedTaskDoesNotBlockOthers) {
  Open({}, WriterOptions::Builder().set_max_in_flight_tasks(1));
  for (const char id : {'a', 'b', 'c', 'd'}) Add(id, 1000, 100'000);
  calls_.responses = {Ok(), Fails(StatusCode::kInvalidArgument, "secret"),
                      Fails(StatusCode::kInvalidArgument), Fails(StatusCode::kAlreadyExists)};
  EXPECT_THAT(Refusal(), HasSubstr("INVALID_ARGUMENT"));
  EXPECT_EQ(calls_.size(), 4U);
  EXPECT_EQ(requests_[1].signals + requests_[2].signals, 0);
  EXPECT_EQ(requests_[3].signals, 1);
  EXPECT_EQ(PerQueue("sendErrors"), 2);
  calls_.responses = {Ok(), Fails(StatusCode::kInvalidArgument),
                      Fails(StatusCode::kPermissionDenied)};
  EXPECT_THAT(Refusal(), HasSubstr("PERMISSION_DENIED")) << "which more than one task may have";
  EXPECT_EQ(calls_.size(), 7U);
}

TEST_F(StagedCommitterTest, AnUnknownSecretIsNamedAndDoesNotBlockOthers) {
  Open({}, WriterOptions::Builder().set_max_in_flight_tasks(1));
  for (const char id : {'a', 'b'}) Add(id, 1000, 100'000);
  calls_.responses = {Fails(StatusCode::kFailedPrecondition,
                            R"(Sluice-Sign: dispatch.signing_secrets has no secret "old" for q)"),
                      Ok()};
  EXPECT_THAT(std::string(Commit().message()), HasSubstr(R"(no secret "old")"));
  EXPECT_EQ(calls_.size(), 2U);
}

TEST_F(StagedCommitterTest, AnEnvelopeAtItsDeadlineIsExpired) {
  Open();
  Add('a', 1000, 2000);
  world_.Advance(milliseconds(500));
  EXPECT_THAT(Refusal(),
              AllOf(HasSubstr("expired"), HasSubstr("origin 1000"), HasSubstr("deadline 2000"),
                    HasSubstr("now 2000"), HasSubstr("sink.staged.expired-envelope-policy")));
  EXPECT_EQ(Metric("expiredEnvelopesFailed"), 1);
  EXPECT_EQ(calls_.size(), 0U);
  EXPECT_EQ(PerQueue("recordsSend"), 0);
  EXPECT_EQ(Metric(kAge), -1);
  EXPECT_EQ(Metric(kBudget), -1);
}

TEST_F(StagedCommitterTest, TheEarlierDeadlineApplies) {
  Open(Window(std::chrono::hours(9 * 24)));
  Add('a', 1000, 2000);
  world_.Advance(milliseconds(500));
  EXPECT_THAT(Refusal(), HasSubstr("effective deadline 2000"));
  Open(Window(seconds(2)));
  requests_.clear();
  Add('a', 1000, 100'000);
  world_.Advance(seconds(1));
  EXPECT_THAT(Refusal(), HasSubstr("effective deadline 3000"));
  EXPECT_EQ(calls_.size(), 0U);
}

TEST_F(StagedCommitterTest, RetriedAndQueuedEnvelopesExpireToo) {
  Open();
  Add('a', 1000, 2000);
  calls_.responses = {Fails(StatusCode::kUnavailable)};
  calls_.on_create = [this] { world_.Advance(milliseconds(499)); };
  EXPECT_THAT(Refusal(), HasSubstr("expired"));
  EXPECT_EQ(calls_.size(), 1U);

  Open({}, WriterOptions::Builder().set_max_in_flight_tasks(1));
  requests_.clear();
  Add('b', 1500, 90'000);
  Add('c', 1500, 3000);
  calls_.responses = {Ok()};
  calls_.on_create = [this] { world_.Advance(seconds(2)); };
  EXPECT_THAT(Refusal(), HasSubstr("expired"));
  EXPECT_EQ(calls_.size(), 2U);
}

TEST_F(StagedCommitterTest, EachExpiryPolicyIsAppliedAndCounted) {
  const std::pair<ExpiredEnvelopePolicy, std::string_view> counters[] = {
      {ExpiredEnvelopePolicy::kFail, "expiredEnvelopesFailed"},
      {ExpiredEnvelopePolicy::kAssumeCommitted, "expiredEnvelopesAssumedCommitted"},
      {ExpiredEnvelopePolicy::kCreateAnyway, "expiredEnvelopeCreatesAuthorized"},
      {ExpiredEnvelopePolicy::kDrop, "expiredEnvelopesDropped"}};
  std::size_t decided = 0;
  for (const auto& [policy, counter] : counters) {
    Open(Staged(policy));
    requests_.clear();
    RecordingRequest& request = Add('a', 100, 200);
    calls_.responses = {Ok()};
    const std::size_t before = calls_.size();
    EXPECT_EQ(Commit().ok(), policy != ExpiredEnvelopePolicy::kFail);
    EXPECT_EQ(calls_.size() - before, policy == ExpiredEnvelopePolicy::kCreateAnyway ? 1U : 0U);
    EXPECT_EQ(request.signals, policy == ExpiredEnvelopePolicy::kAssumeCommitted ? 1 : 0);
    ++decided;
    EXPECT_EQ(Metric(counter), 1);
    std::int64_t all = 0;
    for (const auto& [other, name] : counters) all += Metric(name);
    EXPECT_EQ(all, decided);
  }
  EXPECT_EQ(Metric("tasksDeduplicated"), 0);
}

TEST_F(StagedCommitterTest, AuthorizedCreatesAreCountedByAttempt) {
  Open(Staged(ExpiredEnvelopePolicy::kCreateAnyway));
  Add('a', 1000, 100'000);
  Add('b', 1000, 1200);
  calls_.responses = {Ok(), Fails(StatusCode::kUnavailable), Ok()};
  ASSERT_TRUE(Commit().ok());
  EXPECT_EQ(calls_.size(), 3U);
  EXPECT_EQ(Metric("expiredEnvelopeCreatesAuthorized"), 2);
}

TEST_F(StagedCommitterTest, ExpiryPoliciesDoNotApplyToInvalidEnvelopes) {
  for (const ExpiredEnvelopePolicy policy : kPolicies) {
    Open(Staged(policy));
    requests_.clear();
    Add('a', 100, 200);
    RecordingRequest& bad = Add('b', 100, 200);
    bad.held.queue = *QueueDestination::Of("my-project", "asia-northeast1", "other");
    EXPECT_THAT(Refusal(), HasSubstr("original fixed destination"));
    EXPECT_EQ(requests_.front().signals, 0);
    EXPECT_EQ(bad.signals, 0);

    requests_.clear();
    Add('a', 100, 0);
    EXPECT_THAT(Refusal(), HasSubstr("unknown deadline"));
    EXPECT_EQ(Commit().code(), StatusCode::kDataLoss);
    EXPECT_EQ(requests_.front().signals, 0);

    requests_.clear();
    Add('a', 100, 200).held.task = "\xff\xff\xff";
    EXPECT_EQ(Commit().code(), StatusCode::kDataLoss);
    EXPECT_EQ(requests_.front().signals, 0);
  }
  EXPECT_EQ(calls_.size(), 0U);
}

TEST_F(StagedCommitterTest, ActiveEnvelopesAreLimited) {
  Open({}, WriterOptions::Builder().set_max_in_flight_tasks(2));
  for (const char id : {'a', 'b', 'c'}) Add(id, 1000, 100'000);
  int waits = 0;
  world_.on_idle = [&] {
    ++waits;
    if (waits == 1) {
      EXPECT_EQ(calls_.size(), 2U);
      calls_.Complete(0, Ok());
    } else {
      EXPECT_EQ(calls_.size(), 3U);
      calls_.Complete(1, Ok());
      calls_.Complete(2, Ok());
    }
  };
  ASSERT_TRUE(Commit().ok());
  EXPECT_EQ(waits, 2);
}

TEST_F(StagedCommitterTest, CloseDuringACommitFailsItAndCancelsItsCalls) {
  Open({}, WriterOptions::Builder().set_max_in_flight_tasks(1));
  Add('a', 1000, 100'000);
  Add('b', 1000, 100'000);
  world_.on_idle = [&] {
    EXPECT_TRUE(committer_->Close().ok());
    EXPECT_FALSE(committer_->Commit({}).ok());
  };
  EXPECT_THAT(Refusal(), HasSubstr("closed"));
  EXPECT_EQ(calls_.size(), 1U);
  EXPECT_EQ(calls_.all[0].cancelled, 1);
  ASSERT_TRUE(committer_->Close().ok());
  EXPECT_EQ(calls_.closed, 1);
  // A late success of the service has no effect.
  calls_.Complete(0, Fails(StatusCode::kAlreadyExists));
  while (world_.RunOneUntil(env::MonotonicTime::min())) {
  }
  EXPECT_EQ(calls_.size(), 1U);
  EXPECT_EQ(Metric("tasksDeduplicated"), 0);
  EXPECT_THAT(std::string(Message(Commit())), HasSubstr("closed"));
}

TEST_F(StagedCommitterTest, CloseFromAnotherThreadWakesARealMailbox) {
  HostServices host = Services(world_);
  host.mailbox = std::make_shared<ThreadMailbox>();
  std::unique_ptr<SinkCommitter> committer =
      MakeStagedCommitter({.queue = testing::Queue(), .writer = {}, .staged = {}},
                          std::make_unique<testing::FakeCreator>(calls_), host);
  RecordingRequest request(AnEnvelope('a', 1000, 100'000));
  std::thread closer;
  calls_.on_create = [&] { closer = std::thread([&] { EXPECT_TRUE(committer->Close().ok()); }); };
  const Status status = committer->Commit({&request});
  closer.join();
  EXPECT_EQ(status.code(), StatusCode::kCancelled);
  EXPECT_EQ(calls_.closed, 1);
}

TEST_F(StagedCommitterTest, ACallWithoutResponseEndsAtItsOwnDeadline) {
  Open(*StagedOptions::Builder().set_request_timeout(milliseconds(200)).Build());
  RecordingRequest& request = Add('a', 1000, 100'000);
  const env::MonotonicTime start = world_.mono.now;
  world_.on_idle = [&] {
    if (calls_.size() == 2) {
      calls_.Complete(0, Fails(StatusCode::kInternal));  // the late result of the first call
      calls_.Complete(1, Ok());
    }
  };
  ASSERT_TRUE(Commit().ok());
  ASSERT_EQ(calls_.size(), 2U);
  EXPECT_EQ(calls_.all[0].deadline, start + milliseconds(200));
  EXPECT_EQ(calls_.all[0].cancelled, 1);
  EXPECT_EQ(request.signals, 0);
  EXPECT_EQ(Metric("errorClass.DEADLINE_EXCEEDED.errors"), 1);
  EXPECT_EQ(world_.metrics.Sample("errorClass.INTERNAL.errors"), std::nullopt);
}

TEST_F(StagedCommitterTest, CallsMayEndInAnyOrder) {
  Open();
  for (const char id : {'a', 'b', 'c'}) Add(id, 1000, 100'000);
  bool is_first = true;
  world_.on_idle = [&] {
    if (std::exchange(is_first, false)) calls_.Complete(1, Ok());
    if (calls_.size() < 5) return;  // until the other two are retried
    for (const std::size_t call : {0U, 3U, 4U}) calls_.Complete(call, Ok());
  };
  ASSERT_TRUE(Commit().ok());
  EXPECT_EQ(calls_.size(), 5U);
  EXPECT_EQ(calls_.all[0].cancelled + calls_.all[2].cancelled, 2);
  EXPECT_EQ(calls_.all[1].cancelled, 0);
  EXPECT_EQ(Metric("errorClass.DEADLINE_EXCEEDED.errors"), 2);
}

TEST_F(StagedCommitterTest, SlowCallsDoNotDelayWaitingEnvelopes) {
  Open({}, WriterOptions::Builder().set_max_in_flight_tasks(16));
  for (int i = 0; i < 17; ++i) Add('a', 1000, 100'000);
  const env::MonotonicTime start = world_.mono.now;
  world_.on_idle = [&] {
    if (calls_.size() == 16) return calls_.Complete(0, Ok());
    for (std::size_t call = 1; call < 17; ++call) calls_.Complete(call, Ok());
  };
  ASSERT_TRUE(Commit().ok());
  EXPECT_LT(world_.mono.now - start, seconds(1)) << "long before their deadline";
}

TEST_F(StagedCommitterTest, EachCommitHasNewRetryBudgets) {
  Open({}, WriterOptions::Builder().set_recovery_max_attempts(2));
  Add('a', 1000, 3'000'000);
  for (int round = 0; round < 3; ++round) {
    calls_.responses = {Fails(StatusCode::kUnavailable), Ok()};
    EXPECT_TRUE(Commit().ok());
  }
}

TEST_F(StagedCommitterTest, AnEnvelopeIsSentUntilTheMomentBeforeItsDeadline) {
  Open();
  Add('a', 1500, 1501);
  calls_.responses = {Ok()};
  EXPECT_EQ(Commit(), Status());
  Add('b', 1501, 1501);
  EXPECT_THAT(Refusal(), HasSubstr("unknown deadline"));
  EXPECT_EQ(calls_.size(), 1U);
}

TEST_F(StagedCommitterTest, ACommitFailsWhenItsRetriesAreUsedUp) {
  Open({}, WriterOptions::Builder().set_recovery_max_attempts(2));
  RecordingRequest& request = Add('a', 1000, 3'000'000);
  calls_.responses = {Fails(StatusCode::kUnavailable), Fails(StatusCode::kUnavailable), Ok()};
  EXPECT_THAT(Refusal(), AllOf(HasSubstr("UNAVAILABLE"), HasSubstr("transientFailures=2")));
  EXPECT_EQ(request.signals, 0);
}

TEST_F(StagedCommitterTest, ACreateThatCannotBeginIsAFailureToo) {
  struct Refusing : testing::FakeCreator {
    using FakeCreator::FakeCreator;
    StatusOr<std::unique_ptr<PendingCreate>> Create(const testing::pb::CreateTaskRequest&,
                                                    std::optional<env::MonotonicTime>,
                                                    CreateDone) override {
      return absl::UnauthenticatedError("secret");
    }
  };
  committer_ = MakeStagedCommitter({.queue = testing::Queue(), .writer = {}, .staged = {}},
                                   std::make_unique<Refusing>(calls_), Services(world_));
  Add('a', 1000, 100'000);
  EXPECT_THAT(Refusal(), HasSubstr("UNAUTHENTICATED"));
}

TEST_F(StagedCommitterTest, ASecondCommitIsRefusedWhileOneRuns) {
  Open();
  Add('a', 1000, 100'000);
  world_.on_idle = [&] {
    EXPECT_THAT(std::string(Message(committer_->Commit({}))), HasSubstr("another commit"));
    calls_.Complete(0, Ok());
  };
  EXPECT_EQ(Commit(), Status());
  ASSERT_TRUE(committer_->Close().ok());
  EXPECT_FALSE(committer_->Commit({}).ok()) << "even if it has nothing to send";
}

TEST_F(StagedCommitterTest, TasksThatWaitForARetryCountTowardsTheLimit) {
  Open({}, WriterOptions::Builder().set_max_in_flight_tasks(1));
  for (const char id : {'a', 'b'}) Add(id, 1000, 100'000);
  calls_.responses = {Fails(StatusCode::kUnavailable), Ok(), Ok()};
  ASSERT_TRUE(Commit().ok());
  EXPECT_EQ(calls_.all.at(1).name, calls_.all[0].name);
}

}  // namespace
}  // namespace sluice::sink::staged_committer_test
