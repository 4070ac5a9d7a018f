// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "core/tasks/names/task_id.h"
#include "core/tasks/testing/machine_harness.h"

// Batches of tasks and their operations.

namespace sluice::core {
namespace {

using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::IsEmpty;
using testing::MachineHarness;
using ::testing::SizeIs;
using testing::TestQueue;

constexpr std::int32_t kAlreadyExists = 6;
constexpr std::int32_t kNotFound = 5;

class Batches : public ::testing::Test {
 protected:
  static TaskLimits Limits() {
    TaskLimits limits;
    limits.operations_max = 3;
    limits.operation_bytes_max = 20'000;
    return limits;
  }

  void SetUp() override { ASSERT_TRUE(h.CreateQueue("q").ok()); }

  static BatchTask Named(std::string_view id) {
    BatchTask each;
    each.task.task_id = std::string(id);
    each.task.request.url = "http://t/";
    return each;
  }
  static std::vector<BatchTask> Tasks(const std::vector<std::string>& ids) {
    std::vector<BatchTask> tasks;
    for (const std::string& id : ids) tasks.push_back(Named(id));
    return tasks;
  }
  static Operation Call(std::string_view operation_id = "", std::string_view queue = "q") {
    return {.queue = TestQueue(queue), .operation_id = std::string(operation_id)};
  }
  StatusOr<BatchResult> Create(const std::vector<std::string>& ids,
                               std::string_view operation_id = "") {
    return h.CreateTasks(Call(operation_id), Tasks(ids));
  }
  static auto Failure(std::uint32_t index, std::int32_t code) {
    return ::testing::AllOf(Field(&Operation::Failure::index, index),
                            Field(&Operation::Failure::code, code));
  }
  std::size_t TaskCount() { return h.machine().Stats(TestQueue("q"), h.now())->task_count; }

  MachineHarness h{Limits()};
};

TEST_F(Batches, TasksComeBackInTheOrderOfTheRequests) {
  const auto result = Create({"c", "a", "", "b"});
  ASSERT_TRUE(result.ok()) << result.status();
  const Operation& operation = result->operation;
  EXPECT_EQ(operation.request_count, 4u);
  EXPECT_THAT(operation.failures, IsEmpty());
  ASSERT_THAT(operation.created, SizeIs(4));
  ASSERT_THAT(result->tasks, SizeIs(4));
  EXPECT_EQ(operation.created[0].task_id, "c");
  EXPECT_EQ(operation.created[1].task_id, "a");
  EXPECT_EQ(operation.created[3].task_id, "b");
  for (const Operation::Created& task : operation.created) {
    EXPECT_TRUE(h.GetTask("q", task.task_id).ok()) << task.task_id;
  }
  EXPECT_EQ(h.GetOperation(operation.operation_id).value(), operation);
}

TEST_F(Batches, AFailedTaskDoesNotAffectTheOthers) {
  ASSERT_TRUE(Create({"there"}).ok());
  std::vector<BatchTask> tasks = Tasks({"a", "there", "b", "a", ""});
  tasks[2].refusal = InvalidArgument("no URL");
  const auto result = h.CreateTasks(Call(), tasks);
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_THAT(result->operation.failures,
              ElementsAre(Failure(1, kAlreadyExists), Failure(2, 3), Failure(3, kAlreadyExists)));
  EXPECT_THAT(result->operation.created, SizeIs(2));
  EXPECT_EQ(TaskCount(), 3u);
}

TEST_F(Batches, ACallWhoseTasksAllFailStoresNothing) {
  ASSERT_TRUE(Create({"x", "y"}).ok());
  const std::size_t writes = h.ledger().writes();
  EXPECT_TRUE(absl::IsAlreadyExists(Create({"x", "y"}, "id").status()));
  EXPECT_EQ(h.ledger().writes(), writes);
  EXPECT_TRUE(Create({"z"}, "id").ok()) << "its id is free";
}

TEST_F(Batches, AMissingQueueGivesAFailedOperation) {
  const auto result = h.CreateTasks(Call("", "none"), Tasks({"", ""}));
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_THAT(result->operation.failures,
              ElementsAre(Failure(0, kNotFound), Failure(1, kNotFound)));
  EXPECT_TRUE(h.GetOperation(result->operation.operation_id).ok());
}

TEST_F(Batches, ARepeatedIdReturnsTheFirstOperationAndChangesNothing) {
  const Operation first = Create({"", ""}, "id")->operation;
  h.RunFor(absl::Seconds(5));
  const std::size_t writes = h.ledger().writes();
  const auto again = Create({"", ""}, "id");
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_EQ(again->operation, first);
  EXPECT_THAT(again->tasks, IsEmpty());
  EXPECT_EQ(h.ledger().writes(), writes);

  Operation other = Call("id");
  other.kind = Operation::Kind::kDeleteTasks;
  EXPECT_EQ(h.RecordOperation(other).value(), first);
}

TEST_F(Batches, AnOperationAndItsTasksSurviveACrash) {
  h.ledger().MakeReadsCold();
  ASSERT_TRUE(Create({"old"}).ok());
  const Operation first = Create({"a", "", "old", "b"}, "id")->operation;
  EXPECT_THAT(first.created, SizeIs(3));
  h.Restart();
  EXPECT_EQ(h.GetOperation("id").value(), first);
  EXPECT_EQ(Create({"a", "", "old", "b"}, "id")->operation, first);
  EXPECT_GT(h.cold_commands(), 0u) << "names and operations were read from disk";
  EXPECT_EQ(TaskCount(), 4u);
}

TEST_F(Batches, GeneratedIdsSkipNamesOfTheSameBatch) {
  // Another machine with the same key generates the same ids.
  MachineHarness twin{Limits()};
  ASSERT_TRUE(twin.CreateQueue("q").ok());
  ASSERT_TRUE(twin.CreateTask("q").ok());
  const std::string second = twin.CreateTask("q")->body->task_id;
  const auto result = Create({second, "", ""});
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_THAT(result->operation.failures, IsEmpty());
  for (const Operation::Created& task : result->operation.created) {
    EXPECT_TRUE(h.GetTask("q", task.task_id).ok()) << task.task_id;
  }
}

TEST_F(Batches, GeneratedIdsHaveTheFormOfAUuidAndDiffer) {
  const std::string a = Create({""})->operation.operation_id;
  const std::string b = Create({""})->operation.operation_id;
  EXPECT_THAT(a, ::testing::MatchesRegex("[0-9]{8}-[0-9]{4}-4[0-9]{3}-8[0-9]{3}-[0-9]{12}"));
  EXPECT_NE(a, b);
}

TEST_F(Batches, TheOldestOperationsAreEvictedAtTheBounds) {
  for (const char* id : {"1", "2", "3"}) {
    ASSERT_TRUE(Create({""}, id).ok());
    h.RunFor(absl::Seconds(1));
  }
  EXPECT_TRUE(h.GetOperation("1").ok()) << "the maximum";
  ASSERT_TRUE(Create({""}, "4").ok());
  EXPECT_TRUE(absl::IsNotFound(h.GetOperation("1").status()));
  EXPECT_TRUE(h.GetOperation("2").ok());

  Operation large = Call("large");
  large.failures.push_back({0, kNotFound, std::string(19'000, 'x')});
  ASSERT_TRUE(h.RecordOperation(large).ok());
  EXPECT_THAT(h.ledger().operations(), SizeIs(::testing::Lt(4)));
  EXPECT_TRUE(h.GetOperation("large").ok());
  EXPECT_TRUE(absl::IsNotFound(h.GetOperation("2").status())) << "the bytes are bounded too";
}

TEST_F(Batches, AnOrderedBatchEndsAtItsFirstFailureAndIsNotRepeated) {
  h.ledger().MakeReadsCold();
  ASSERT_TRUE(Create({"there"}).ok());
  std::vector<BatchTask> tasks = Tasks({"", "there", "a", "a", "denied", "b", ""});
  tasks[4].refusal = absl::PermissionDeniedError("service account");
  for (int repeat = 0; repeat < 2; ++repeat) {
    EXPECT_THAT(h.CreateTasks(Call("ordered:1"), tasks).value().operation.failures,
                ElementsAre(Failure(1, kAlreadyExists), Failure(3, kAlreadyExists), Failure(4, 7),
                            Failure(5, 10), Failure(6, 10)));
    EXPECT_EQ(TaskCount(), 3u);
    h.Restart();
  }
  EXPECT_TRUE(absl::IsNotFound(h.CreateTasks(Call("ordered:2", "none"), tasks).status()));
}

TEST_F(Batches, AnOrderedBatchIsStoredOnlyIfItHasAnIdAndCreatesATask) {
  ASSERT_TRUE(Create({"x", "y"}, "ordered:").ok());
  EXPECT_THAT(Create({"x", "y"}, "ordered:1").value().operation.failures,
              ElementsAre(Failure(0, kAlreadyExists), Failure(1, kAlreadyExists)));
  EXPECT_THAT(h.ledger().operations(), IsEmpty());
}

TEST_F(Batches, OrderedBatchesDisplaceOnlyEachOther) {
  for (const char* id : {"ordered:1", "1", "2", "3", "ordered:2", "ordered:3", "ordered:4"}) {
    ASSERT_TRUE(Create({""}, id).ok());
    h.RunFor(absl::Seconds(1));
    h.Restart();
  }
  EXPECT_TRUE(h.GetOperation("1").ok());
  EXPECT_FALSE(h.GetOperation("ordered:1").ok());
  EXPECT_THAT(h.ledger().operations(), SizeIs(6));
  h.RunFor(kOperationTtl);
  EXPECT_THAT(h.ledger().operations(), IsEmpty());
}

TEST_F(Batches, AnOperationExpires) {
  ASSERT_TRUE(Create({"t"}, "id").ok());
  h.RunFor(kOperationTtl - absl::Seconds(1));
  EXPECT_TRUE(h.GetOperation("id").ok());
  h.RunFor(absl::Seconds(1));
  EXPECT_TRUE(absl::IsNotFound(h.GetOperation("id").status()));
  EXPECT_THAT(h.ledger().operations(), IsEmpty());
}

TEST_F(Batches, AReplayReportsEachTaskAndItsDryRunCreatesNone) {
  ASSERT_TRUE(Create({"there"}).ok());
  for (const bool is_dry_run : {true, false}) {
    const std::vector<Status> results =
        *h.machine().AddTasks(TestQueue("q"), Tasks({"a", "there", "a", "b"}), h.now(), is_dry_run);
    h.Settle();
    std::vector<bool> are_ok;
    are_ok.reserve(results.size());
    for (const Status& result : results) are_ok.push_back(result.ok());
    EXPECT_THAT(are_ok, ElementsAre(true, false, false, true));
    EXPECT_EQ(TaskCount(), is_dry_run ? 1u : 3u);
  }
}

TEST_F(Batches, ACallWhoseNamesAreAllTakenUsesUpItsIdInStrictMode) {
  MachineHarness strict({.compatibility = Compatibility(/*is_strict=*/true)});
  ASSERT_TRUE(strict.CreateQueue("q").ok());
  ASSERT_TRUE(strict.CreateTasks(Call(), Tasks({"a"})).ok());
  EXPECT_THAT(strict.CreateTasks(Call("id"), Tasks({"a"})).value().operation.failures,
              ElementsAre(Failure(0, kAlreadyExists)));
  std::vector<BatchTask> tasks = Tasks({"b"});
  tasks[0].refusal = FailedPrecondition("no secret");
  EXPECT_EQ(strict.CreateTasks(Call("other"), tasks).status(), tasks[0].refusal);
}

}  // namespace
}  // namespace sluice::core
