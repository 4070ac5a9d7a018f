// SPDX-License-Identifier: Apache-2.0
// The order of each key, in the at-least-once writer and in the committer.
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

#include "sluice/sink/order_key.h"
#include "sluice/sink/staged/committable_collector.h"
#include "staged/testing.h"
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

TEST(KeyTurns, FewTasksWaitForOneKeySoThatAStopIsQuick) {
  testing::World world(1500);
  testing::Calls calls;
  world.on_idle = [&calls] { calls.Complete(calls.size() - 1, testing::Ok()); };
  testing::MapperScript mapper;
  mapper.serialize = Serialize;
  EagerWriter writer(
      std::make_unique<testing::ScriptedMapper>(mapper),
      std::make_unique<testing::RecordingHandler>(std::make_shared<testing::HandlerLog>()),
      std::make_unique<testing::FakeCreator>(calls),
      *WriterOptions::Builder().set_startup_guard(false).Build(), Services(world),
      {.keeps_order = Always});
  const std::string record = "a";
  int most_waiting = 0;
  for (int i = 0; i < 300; ++i) {
    ASSERT_EQ(writer.Write({.value = &record, .context = {}}), Status());
    most_waiting = std::max(most_waiting, writer.waiting_for_key());
  }
  EXPECT_EQ(most_waiting, 100);
  EXPECT_EQ(writer.Flush(true), Status());
  EXPECT_EQ(calls.size(), 300U);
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
                 [&](const Task* task, const CreateOutcome& outcome) {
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

}  // namespace
}  // namespace sluice::sink::key_turns_test
