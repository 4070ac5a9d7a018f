// SPDX-License-Identifier: Apache-2.0
// The order of each key, in the at-least-once writer and in the committer. sim/sink_simulation.cc
// also runs their batches against a service that fails at random.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "key_batch.h"
#include "observed_creator.h"
#include "sluice/sink/order_key.h"
#include "sluice/sink/staged/committable_collector.h"
#include "testing/staged_harness.h"
#include "testing/writer_harness.h"

namespace sluice::sink::key_turns_test {
namespace {

using Code = absl::StatusCode;
using testing::Task;

constexpr unsigned kSeeds = 300;
constexpr int kRecords = 40;

bool Always(const QueueDestination& /*queue*/) { return true; }

/// The first character of a record is its key. `-` stands for a task without one.
Task TaskOf(const std::string& record) {
  Task task = testing::HttpTask(record);
  if (record[0] != '-') (*task.mutable_http_request()->mutable_headers())["sluice-key"] = record[0];
  return task;
}

StatusOr<bool> Serialize(const std::string& record, Task& task) {
  task = TaskOf(record);
  return true;
}

/// A service that answers its open calls in a random order, and fails some of them. It checks that
/// each call is for the oldest unfinished record of its key, and the only open call of that key.
class RandomService {
 public:
  RandomService(unsigned seed, testing::World& world) : random_(seed) {
    const auto keys = 1 + random_() % 5;
    for (int i = 0; i < kRecords; ++i) {
      records.push_back(std::string("-abcd").at(random_() % keys) + std::to_string(i));
      unfinished_[records.back()[0]].push_back(records.back());
    }
    options.set_max_in_flight_tasks(1 + static_cast<int>(random_() % 20))
        .set_recovery_max_attempts(seed % 3 == 0 ? 2 : 1000);
    world.on_idle = [this] { AnswerOne(); };
    calls.on_create = [this] { OnCreate(); };
  }

  [[nodiscard]] bool is_finished() const {
    return std::ranges::all_of(unfinished_, [](const auto& key) { return key.second.empty(); });
  }

  std::vector<std::string> records;
  WriterOptions::Builder options;
  testing::Calls calls;
  std::size_t most_open = 0;
  bool has_refused = false;

 private:
  void OnCreate() {
    testing::Request request;
    ASSERT_TRUE(request.ParseFromString(calls.all.back().request));
    const std::string& record = request.task().http_request().body();
    ASSERT_FALSE(unfinished_[record[0]].empty()) << record;
    ASSERT_EQ(record, unfinished_[record[0]].front());
    ASSERT_TRUE(open_.emplace(record[0], calls.size() - 1).second) << record;
    most_open = std::max(most_open, open_.size());
  }

  void AnswerOne() {
    // Also answers calls that failed the checks, so that a broken sink does not wait for ever.
    std::vector<std::size_t> unanswered;
    for (std::size_t i = 0; i < calls.size(); ++i) {
      if (calls.all[i].done) unanswered.push_back(i);
    }
    if (unanswered.empty()) return;
    const std::size_t call = unanswered[random_() % unanswered.size()];
    const auto luck = random_() % 40;
    const bool is_transient = luck < 8;
    const auto open = std::ranges::find_if(open_, [&](auto each) { return each.second == call; });
    if (open != open_.end()) {
      if (!is_transient) unfinished_[open->first].pop_front();
      open_.erase(open);
    }
    if (is_transient) return calls.Complete(call, testing::Fails(Code::kUnavailable));
    has_refused |= luck == 8;
    calls.Complete(call, luck == 8 ? testing::Fails(Code::kInvalidArgument) : testing::Ok());
  }

  std::mt19937 random_;
  std::map<char, std::deque<std::string>> unfinished_;
  std::map<char, std::size_t> open_;  // the call of each key
};

TEST(KeyTurns, TheWriterKeepsTheOrderOfEachKeyWhateverFails) {
  std::size_t most_open = 0;
  for (unsigned seed = 0; seed < kSeeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    testing::World world(1500);
    RandomService service(seed, world);
    testing::MapperScript mapper;
    mapper.serialize = Serialize;
    EagerWriter writer(
        std::make_unique<testing::ScriptedMapper>(mapper),
        std::make_unique<testing::RecordingHandler>(std::make_shared<testing::HandlerLog>()),
        std::make_unique<testing::FakeCreator>(service.calls),
        *service.options.set_startup_guard(seed % 2 == 0).Build(), Services(world),
        {.keeps_order = Always});
    Status status;
    for (const std::string& record : service.records) {
      if (status.ok()) status = writer.Write({.value = &record, .context = {}});
    }
    if (status.ok()) status = writer.Flush(true);
    EXPECT_EQ(status.ok(), service.is_finished()) << status;
    EXPECT_TRUE(status.ok() || seed % 3 == 0) << status;
    most_open = std::max(most_open, service.most_open);
  }
  EXPECT_EQ(most_open, 5U) << "different keys do not wait for each other";
}

TEST(KeyTurns, TheCommitterKeepsTheOrderOfEachKeyWhateverFails) {
  std::size_t most_open = 0;
  for (unsigned seed = 0; seed < kSeeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    testing::World world(1500);
    RandomService service(seed, world);
    // The committer sleeps through the results that it does not need yet.
    world.on_idle = [&world, answer = world.on_idle] {
      for (int i = 0; i < kRecords && world.mails.empty(); ++i) answer();
    };
    std::vector<Envelope> envelopes;
    for (const std::string& record : service.records) {
      Task task = TaskOf(record);
      task.set_name(fmt::format("{}/tasks/{:032}", testing::kQueuePath, envelopes.size()));
      envelopes.push_back(testing::AnEnvelope('a', 1000, 3'000'000));
      envelopes.back().task = task.SerializeAsString();
    }
    const auto committer =
        MakeStagedCommitter({.queue = testing::Queue(),
                             .writer = *service.options.Build(),
                             .staged = {},
                             .keeps_order = Always},
                            std::make_unique<testing::FakeCreator>(service.calls), Services(world));
    const Status status = CommitBatch(envelopes, *committer);
    EXPECT_EQ(status.ok(), service.is_finished() && !service.has_refused) << status;
    EXPECT_TRUE(service.is_finished() || seed % 3 == 0) << status;
    most_open = std::max(most_open, service.most_open);
  }
  EXPECT_EQ(most_open, 5U) << "different keys do not wait for each other";
}

class KeyTurnsTest : public ::testing::Test, public testing::WriterHarness {
 protected:
  void StartWith(ResultHooks hooks) {
    mapper.serialize = Serialize;
    writer = std::make_unique<EagerWriter>(std::make_unique<testing::ScriptedMapper>(mapper),
                                           std::move(handler),
                                           std::make_unique<testing::ScriptedCreator>(creator),
                                           *options.Build(), Host(), std::move(hooks));
  }
};

TEST_F(KeyTurnsTest, TasksOfAQueueThatIsNotOrderedDoNotWait) {
  StartWith({.keeps_order = [](const QueueDestination& /*queue*/) { return false; }});
  creator->Hold();
  ASSERT_TRUE(Write("a1").ok() && Write("a2").ok());
  EXPECT_EQ(sent(), 2U);
}

TEST_F(KeyTurnsTest, TasksThatWaitForOneThatIsGivenUpAreReportedAndNotSent) {
  std::map<std::string, std::optional<Code>> codes;
  StartWith({.on_result =
                 [&](const RecordTag& /*tag*/, const Task* task, const CreateOutcome& outcome) {
                   codes[task->http_request().body()] = outcome ? outcome->code() : Code::kOk;
                 },
             .keeps_order = Always});
  creator->Fail(Code::kPermissionDenied);
  creator->Fail(Code::kInvalidArgument);
  for (const char* record : {"a1", "a2", "b1", "b2", "a3"}) ASSERT_EQ(Write(record), Status());
  EXPECT_EQ(writer->waiting_for_key(), 3);
  ASSERT_EQ(Flush(), Status());
  EXPECT_EQ(sent(), 3U);
  EXPECT_EQ(codes, (decltype(codes){{"a1", Code::kPermissionDenied},
                                    {"a2", Code::kAborted},
                                    {"a3", Code::kAborted},
                                    {"b1", Code::kInvalidArgument},
                                    {"b2", Code::kOk}}));
}

/// Answers each call at once. `calls` has the bodies of each call.
struct BatchService {
  std::vector<std::vector<std::string>> calls;
  std::vector<std::string> request_ids;
  std::map<std::string, Code> failures;  // by body
  std::deque<Code> batch_failures;       // of the next batches as a whole

  [[nodiscard]] std::vector<std::size_t> sizes() const {
    std::vector<std::size_t> sizes;
    sizes.reserve(calls.size());
    for (const auto& call : calls) sizes.push_back(call.size());
    return sizes;
  }
  CreateOutcome Add(const Task& task) {
    calls.back().push_back(task.http_request().body().substr(0, 8));
    const auto failure = failures.find(calls.back().back());
    return failure == failures.end() ? testing::Ok() : testing::Fails(failure->second);
  }
};

class BatchCreator : public TaskCreator {
 public:
  explicit BatchCreator(BatchService& service) : service_(service) {}
  StatusOr<std::unique_ptr<PendingCreate>> Create(const testing::Request& request,
                                                  std::optional<env::MonotonicTime> /*deadline*/,
                                                  CreateDone done) override {
    service_.calls.emplace_back();
    done(service_.Add(request.task()));
    return nullptr;
  }
  StatusOr<std::unique_ptr<PendingCreate>> CreateBatch(
      const std::shared_ptr<TaskBatch>& batch, std::optional<env::MonotonicTime> /*deadline*/,
      CreateDone done) override {
    service_.calls.emplace_back();
    service_.request_ids.push_back(batch->request.request_id());
    batch->outcomes.clear();
    bool has_ended = false;
    for (const auto& request : batch->request.requests()) {
      const CreateOutcome outcome = service_.Add(request.task());
      if (!has_ended) batch->outcomes.push_back(outcome);
      has_ended = has_ended || (outcome && outcome->code() != Code::kAlreadyExists);
    }
    CreateOutcome failure;
    if (!service_.batch_failures.empty()) {
      failure = testing::Fails(service_.batch_failures.front());
      service_.batch_failures.pop_front();
    }
    done(failure);
    return nullptr;
  }
  Status Close() override { return {}; }

 private:
  BatchService& service_;
};

class KeyBatchTest : public ::testing::Test, public testing::WriterHarness {
 protected:
  using Sizes = std::vector<std::size_t>;

  /// Writes the records a0, a1 and so on, each padded to `bytes`.
  void WriteRecords(int count, std::size_t bytes = 0) {
    mapper.serialize = Serialize;
    hooks_.keeps_order = Always;
    const TaskCreatorFactory make =
        ObserveCreates([this] { return std::make_unique<BatchCreator>(service_); },
                       [this](std::string_view /*name*/, CreateDone done) -> CreateDone {
                         return [this, done = std::move(done)](CreateOutcome outcome) mutable {
                           ++observed_[outcome ? outcome->class_name() : "OK"];
                           done(std::move(outcome));
                         };
                       });
    writer = std::make_unique<EagerWriter>(std::make_unique<testing::ScriptedMapper>(mapper),
                                           std::move(handler), *make(), *options.Build(), Host(),
                                           hooks_);
    for (int i = 0; i < count; ++i)
      ASSERT_EQ(Write(fmt::format("a{:<{}}", i, bytes + 1)), Status());
  }

  BatchService service_;
  ResultHooks hooks_;
  std::map<std::string, int> observed_;
};

TEST_F(KeyBatchTest, ABusyKeyGetsFullBatchesAndLeavesRoomForOthers) {
  WriteRecords(352);
  ASSERT_EQ(Write("b"), Status());
  EXPECT_EQ(service_.calls.back(), std::vector<std::string>{"b"});
  EXPECT_GT(writer->waiting_for_key(), 200);
  ASSERT_EQ(Flush(), Status());
  EXPECT_EQ(service_.sizes(), (Sizes{1, 100, 1, 1, 100, 100, 50}));
  EXPECT_EQ(Metric("numRecordsSend"), 353);
  EXPECT_EQ(observed_, (decltype(observed_){{"OK", 353}}));
}

TEST_F(KeyBatchTest, FewTasksWaitForOneKeyWithoutBatchesSoThatAStopIsQuick) {
  service_.batch_failures.assign(10, Code::kInvalidArgument);
  WriteRecords(400);
  EXPECT_EQ(writer->waiting_for_key(), 100);
  EXPECT_EQ(service_.request_ids.size(), 1U);
  EXPECT_EQ(Metric("errorClass.INVALID_ARGUMENT.errors"), -1);

  service_.batch_failures.clear();  // the server is upgraded
  clock.now += std::chrono::seconds(1);
  for (int i = 0; i < 400; ++i) ASSERT_EQ(Write("a"), Status());
  EXPECT_GT(writer->waiting_for_key(), 200);
}

TEST_F(KeyBatchTest, FewLargeTasksWaitForOneKey) {
  WriteRecords(300, kHeavyLineBytes / kLongLine);
  EXPECT_LE(writer->waiting_for_key(), 100);
}

TEST_F(KeyBatchTest, AllBatchesShareTheLimitInBytes) {
  WriteRecords(8, kBatchBytesMax / 10);
  for (int i = 0; i < 8; ++i)
    ASSERT_EQ(Write("b" + std::string(kBatchBytesMax / 10, ' ')), Status());
  ASSERT_EQ(writer->Poll(), Status());
  EXPECT_EQ(service_.sizes(), (Sizes{1, 1, 7, 2}));
}

TEST_F(KeyBatchTest, ABatchThatIsTooLargeForAGatewayIsNotRepeatedUnlessItMayExist) {
  service_.batch_failures = {Code::kUnavailable, Code::kResourceExhausted};
  WriteRecords(7);
  ASSERT_EQ(Flush(), Status());
  EXPECT_EQ(service_.sizes(), (Sizes{1, 6, 6, 6}));
  service_ = {{}, {}, {}, {Code::kResourceExhausted}};
  for (int i = 0; i < 8; ++i) ASSERT_EQ(Write("a"), Status());
  ASSERT_EQ(Flush(), Status());
  EXPECT_EQ(service_.sizes(), (Sizes{1, 7, 1, 1, 1, 1, 1, 1, 1}));
}

TEST_F(KeyBatchTest, ABatchHasALimitInBytes) {
  WriteRecords(5, kBatchBytesMax / 3);
  ASSERT_EQ(Write("a" + std::string(kBatchBytesMax, ' ')), Status());
  for (int i = 0; i < 6; ++i) ASSERT_EQ(Write("a"), Status());
  ASSERT_EQ(Flush(), Status());
  EXPECT_EQ(service_.sizes(), (Sizes{1, 2, 2, 1, 6}));
}

TEST_F(KeyBatchTest, AShortLineGetsNoBatch) {
  WriteRecords(6);
  ASSERT_EQ(Flush(), Status());
  EXPECT_EQ(service_.sizes(), Sizes(6, 1));
}

TEST_F(KeyBatchTest, ARetryOfUnnamedTasksRepeatsTheirCallAndItsId) {
  service_.batch_failures = {Code::kUnavailable};
  WriteRecords(108);
  ASSERT_EQ(Flush(), Status());
  EXPECT_EQ(service_.sizes(), (Sizes{1, 100, 100, 1, 6}));
  EXPECT_EQ(service_.request_ids[0], service_.request_ids[1]);
  EXPECT_NE(service_.request_ids[1], service_.request_ids[2]);
  EXPECT_EQ(observed_, (decltype(observed_){{"OK", 108}, {"UNAVAILABLE", 1}}));
}

TEST_F(KeyBatchTest, NamedTasksNeedNoIdAndMayExist) {
  HashKeys();
  service_.failures = {{"a1", Code::kAlreadyExists}, {"a6", Code::kAlreadyExists}};
  WriteRecords(7);
  ASSERT_EQ(Flush(), Status());
  EXPECT_EQ(service_.request_ids, std::vector<std::string>{"ordered:"});
  EXPECT_EQ(Metric("tasksDeduplicated"), 2);
}

TEST_F(KeyBatchTest, RefusalsInARowWasteOneBatch) {
  Record();
  service_.failures = {{"a2", Code::kInvalidArgument}, {"a3", Code::kInvalidArgument}};
  WriteRecords(11);
  ASSERT_EQ(Flush(), Status());
  EXPECT_EQ(service_.sizes(), (Sizes{1, 10, 1, 1, 6}));
  EXPECT_EQ(log->elements.size(), 2U);
  EXPECT_EQ(Metric("numRecordsSend"), 11);
  EXPECT_EQ(observed_, (decltype(observed_){{"OK", 9}, {"INVALID_ARGUMENT", 2}}));
}

TEST_F(KeyBatchTest, NothingFollowsARefusalThatFailsTheJob) {
  options.set_max_in_flight_tasks(7);
  service_.failures = {{"a2", Code::kInvalidArgument}};
  WriteRecords(8);
  EXPECT_FALSE(Write("a8").ok());
  EXPECT_FALSE(Flush().ok());
  EXPECT_EQ(service_.sizes(), (Sizes{1, 6}));
}

TEST_F(KeyBatchTest, TheTasksOfARefusedCallGoAlone) {
  service_.batch_failures = {Code::kUnknown};
  WriteRecords(8);
  ASSERT_EQ(Flush(), Status());
  EXPECT_EQ(service_.sizes(), (Sizes{1, 7, 1, 1, 1, 1, 1, 1, 1}));
  EXPECT_EQ(observed_, (decltype(observed_){{"OK", 8}}));
  EXPECT_EQ(Metric("errorClass.UNKNOWN.errors"), 1);
}

TEST_F(KeyBatchTest, AHostCanHoldEachAttemptBackOrFailIt) {
  std::map<std::string, StatusOr<bool>> answers = {{"a3", false}};
  std::map<std::string, std::optional<Code>> codes;
  hooks_.may_send = [&](const RecordTag& tag) {
    return answers.try_emplace(std::get<std::string>(tag), true).first->second;
  };
  hooks_.on_result = [&](const RecordTag& /*tag*/, const Task* task, const CreateOutcome& outcome) {
    codes[task->http_request().body()] = outcome ? outcome->code() : Code::kOk;
  };
  WriteRecords(7);
  for (int i = 0; i < 5; ++i) ASSERT_EQ(writer->Poll(), Status());
  EXPECT_EQ(service_.sizes(), (Sizes{1, 2}));
  answers["a3"] = absl::AbortedError("changed");
  ASSERT_EQ(writer->Poll(), Status());
  EXPECT_EQ(codes.size(), 3U) << "the result takes the way of a response";
  ASSERT_EQ(writer->Poll(), Status());
  EXPECT_EQ(codes["a3"], Code::kAborted);
  EXPECT_EQ(codes["a4"], Code::kAborted);
  EXPECT_EQ(Metric("numRecordsSend"), 3);

  answers["b"] = false;
  ASSERT_EQ(Write("b"), Status());
  EXPECT_TRUE(absl::IsFailedPrecondition(Flush()));
  EXPECT_EQ(service_.sizes(), (Sizes{1, 2}));
}

}  // namespace
}  // namespace sluice::sink::key_turns_test
