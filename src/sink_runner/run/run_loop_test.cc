// SPDX-License-Identifier: Apache-2.0
//
// Runs the loop with a fake sink that can crash at each of its calls, and checks how many tasks
// each record became.

#include "sink_runner/run/run_loop.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <thread>

#include "env/sim/file_system.h"
#include "sink_runner/sources/file_source.h"
#include "sink_runner/testing/packed_text.h"
#include "sink_runner/testing/run_fakes.h"

namespace sluice::sink_runner {
namespace {

class RunLoopTest : public testing::Test {
 protected:
  RunLoopTest()
      : path_(testing::TempDir() + "/host_test_" + std::to_string(getpid()) + ".ndjson") {}
  ~RunLoopTest() override { std::filesystem::remove(path_); }

  void WriteInput(int lines) {
    std::ofstream out(path_);
    for (int i = 0; i < lines; ++i) out << "{\"n\":" << i << "}\n";
  }

  /// One run of the process, which crashes after `calls` steps of the sink; -1: never.
  Status RunProcess(int calls, const std::string& job = "job") {
    const auto source = *FileSource::Make({path_});
    return RunProcess(calls, job, source.get(), &names_);
  }

  /// The same for a run that reads `subscription_`.
  Status RunSubscription(int calls) {
    MessageSource source(&subscription_, &service_);
    return RunProcess(calls, "job", &source, nullptr);
  }

  Status RunProcess(int calls, const std::string& job, RecordSource* source, int* names) {
    RunState state({});
    StagingSink sink(&state, &service_, names, &calls);
    sink.tasks_max = tasks_max_;
    sink.refuses_late = refuses_late_;
    sink.refuses_batches = refuses_batches_;
    sink.is_eager = is_eager_;
    auto store = CheckpointStore::Open(files_, "/checkpoints");
    SLUICE_RETURN_IF_ERROR(store.status());
    Status status;
    {
      RunLoop loop({.state = &state,
                    .source = source,
                    .sink = &sink,
                    .checkpoints = &*store,
                    .job = job,
                    .interval = interval_,
                    .now = [this] { return now_ += std::chrono::milliseconds(1); },
                    .on_poll = nullptr});
      status = loop.Run();
      checkpoints_ = loop.stats().checkpoints;
      early_ = loop.stats().early_checkpoints;
      duplicates_ = loop.stats().duplicates;
    }
    most_staged_ = sink.most_staged;
    return status;
  }

  /// Crashes the process after each possible number of steps, and again soon after the restart;
  /// then runs to the end.
  void CrashAtEachStep(int records) {
    int crashes = 0;
    for (int calls = 0;; ++calls) {
      service_.ClearTasks();
      DeleteCheckpoints();
      const Status first = RunProcess(calls);
      if (!first.ok()) {
        ++crashes;
        IgnoreError(RunProcess(3), "it may die or end");
        ASSERT_TRUE(RunProcess(-1).ok());
      }
      ExpectEachOnce(records);
      if (first.ok()) break;
    }
    EXPECT_GT(crashes, records);
  }

  /// The number of tasks of each line.
  std::map<std::string, int> Counts() {
    std::map<std::string, int> counts;
    for (const std::string& name : service_.tasks()) ++counts[name.substr(0, name.find('#'))];
    return counts;
  }

  void ExpectEachOnce(int lines) {
    const auto counts = Counts();
    EXPECT_EQ(counts.size(), static_cast<std::size_t>(lines));
    for (const auto& [line, count] : counts) EXPECT_EQ(count, 1) << line;
  }

  void DeleteCheckpoints() {
    for (const std::string& name :
         files_.List("/checkpoints").value_or(std::vector<std::string>{})) {
      if (name == "LOCK") continue;
      ASSERT_TRUE(files_.Remove("/checkpoints/" + name).ok());
    }
  }

  std::string path_;
  env::SimFileSystem files_{1};
  Service service_;
  int names_ = 0;
  std::int64_t tasks_max_ = 8;
  bool refuses_late_ = false;
  bool refuses_batches_ = false;
  bool is_eager_ = false;
  SteadyTime now_;
  std::chrono::milliseconds interval_{5};
  std::uint64_t checkpoints_ = 0;
  std::uint64_t early_ = 0;
  std::int64_t most_staged_ = 0;
  std::uint64_t duplicates_ = 0;
  Subscription subscription_;
};

TEST_F(RunLoopTest, ProcessesLargeInputWithinTheBatchLimits) {
  WriteInput(500);
  interval_ = std::chrono::hours(1);
  ASSERT_TRUE(RunProcess(-1).ok());
  ExpectEachOnce(500);
  EXPECT_LE(most_staged_, tasks_max_);
  EXPECT_GT(early_, 0);
}

TEST_F(RunLoopTest, ASaveThatOutlastsTheIntervalLeavesTimeToReadRecords) {
  WriteInput(2000);
  tasks_max_ = 1'000'000;
  is_eager_ = true;  // a commit on another thread would also leave time to read
  interval_ = std::chrono::milliseconds(500);  // each reading of the clock takes a millisecond
  files_.SetHook([this](env::SimOperation operation, const std::string& /*path*/) {
    if (operation == env::SimOperation::kSyncData) now_ += std::chrono::seconds(1);
  });
  ASSERT_EQ(RunProcess(-1), Status());
  ExpectEachOnce(2000);
  EXPECT_LE(checkpoints_, 5);
}

TEST_F(RunLoopTest, AFinishedRunLeavesOneCheckpointWithoutRequests) {
  WriteInput(3);
  ASSERT_TRUE(RunProcess(-1).ok());
  EXPECT_EQ(files_.List("/checkpoints")->size(), 2) << "the checkpoint and the lock";
  ASSERT_TRUE(
      env::WriteFileAtomically(files_, "/checkpoints/checkpoint-00000000000000000000", "x").ok());
  ASSERT_TRUE(RunProcess(-1).ok());
  EXPECT_EQ(files_.List("/checkpoints")->size(), 2) << "also if the run had nothing to read";
  EXPECT_EQ((*CheckpointStore::Open(files_, "/checkpoints")->Latest())->state, "");
}

TEST_F(RunLoopTest, WritesTheNextBatchDuringACommitAndPublishesItAfterwards) {
  WriteInput(100);
  interval_ = std::chrono::hours(1);
  service_.Hold(true);
  std::thread life([this] { EXPECT_TRUE(RunProcess(-1).ok()); });
  const auto has = [this](std::string_view name) {
    return std::ranges::count(files_.List("/checkpoints").value_or(std::vector<std::string>{}),
                              name) == 1;
  };
  while (!has("checkpoint-00000000000000000002.new")) std::this_thread::yield();
  EXPECT_TRUE(has("checkpoint-00000000000000000001"));
  EXPECT_FALSE(has("checkpoint-00000000000000000002"))
      << "the batch before it is not committed yet";
  service_.Hold(false);
  life.join();
  ExpectEachOnce(100);
  EXPECT_LE(most_staged_, tasks_max_);
}

TEST_F(RunLoopTest, AFinishedInputCreatesNothingWhenStartedAgain) {
  WriteInput(20);
  ASSERT_TRUE(RunProcess(-1).ok());
  const auto before = service_.tasks();
  ASSERT_TRUE(RunProcess(-1).ok());
  EXPECT_EQ(service_.tasks(), before);
  EXPECT_EQ(checkpoints_, 0) << "nothing has changed";
}

TEST_F(RunLoopTest, RecordsReadBeforeASourceFailureBecomeTasks) {
  WriteInput(20);
  const std::string next = path_ + ".next";
  std::filesystem::create_directory(next);  // detected only when it is read
  const auto source = *FileSource::Make({path_, next});
  EXPECT_TRUE(absl::IsFailedPrecondition(RunProcess(-1, "job", source.get(), &names_)));
  ExpectEachOnce(20);
  const auto latest = *CheckpointStore::Open(files_, "/checkpoints")->Latest();
  EXPECT_EQ(latest->state, "") << "the queue may no longer know the names";
  std::filesystem::remove(next);
  std::ofstream(next) << "{}\n";
  const auto whole = *FileSource::Make({path_, next});
  ASSERT_TRUE(RunProcess(-1, "job", whole.get(), &names_).ok());
  std::filesystem::remove(next);
  ExpectEachOnce(21);
  EXPECT_EQ(service_.creates(), 21) << "nothing was read again";
}

TEST_F(RunLoopTest, ASourceFailureBeforeTheFirstRecordLeavesNoCheckpoint) {
  const auto source = *FileSource::Make({path_ + ".mistyped"});
  EXPECT_TRUE(absl::IsNotFound(RunProcess(-1, "mistyped", source.get(), &names_)));
  WriteInput(3);
  EXPECT_TRUE(RunProcess(-1, "job").ok());
}

TEST_F(RunLoopTest, ARestoredBatchIsCommittedOnceEvenIfTheSourceFails) {
  WriteInput(3);
  tasks_max_ = 64;                              // one batch
  EXPECT_TRUE(absl::IsAborted(RunProcess(5)));  // three writes, flush, take; the commit dies
  std::filesystem::rename(path_, path_ + ".away");
  EXPECT_TRUE(absl::IsNotFound(RunProcess(-1)));
  ExpectEachOnce(3);
  const int creates = service_.creates();
  std::filesystem::rename(path_ + ".away", path_);
  ASSERT_TRUE(RunProcess(-1).ok());
  EXPECT_EQ(service_.creates(), creates);
}

TEST_F(RunLoopTest, ACrashAtAnyStepGivesExactlyOneTaskForEachRecord) {
  WriteInput(30);
  CrashAtEachStep(30);
}

// Positions refer to the decoded text.
TEST_F(RunLoopTest, ACrashAtAnyStepGivesExactlyOneTaskForCompressedFilesAndArrays) {
  std::string lines;
  for (int i = 0; i < 12; ++i) lines += fmt::format("{{\"n\":{}}}\n", i);
  std::string array = "[" + lines + "]";
  std::replace(array.begin(), array.end(), '\n', ',');
  for (const std::string& bytes : {Gzip(lines), Utf16(lines), array, Gzip(Utf16(array))}) {
    std::ofstream(path_, std::ios::binary) << bytes;
    CrashAtEachStep(12);
  }
}

TEST_F(RunLoopTest, ACrashAtAnyStepLosesNoMessage) {
  int crashes = 0;
  for (int calls = 0;; ++calls) {
    service_.ClearTasks();
    DeleteCheckpoints();
    subscription_ = {.messages = 30, .acknowledged = {}};
    const Status first = RunSubscription(calls);
    if (!first.ok()) {
      ++crashes;
      IgnoreError(RunSubscription(3), "it may die or end");
      ASSERT_TRUE(RunSubscription(-1).ok());
    }
    ExpectEachOnce(30);
    EXPECT_EQ(subscription_.acknowledged.size(), 30);
    if (first.ok()) break;
  }
  EXPECT_GT(crashes, 30);
}

TEST_F(RunLoopTest, RecognizesALateRedeliveryAfterALostAcknowledgement) {
  subscription_ = {.messages = 20, .acknowledged = {}, .loses_acknowledgements = true};
  ASSERT_TRUE(RunSubscription(-1).ok());
  ExpectEachOnce(20);
  subscription_.loses_acknowledgements = false;
  const int creates = service_.creates();
  ASSERT_TRUE(RunSubscription(-1).ok());
  EXPECT_EQ(service_.creates(), creates) << "must not depend on the names in the queue";
  EXPECT_EQ(duplicates_, 20);
  EXPECT_EQ(subscription_.acknowledged.size(), 20);
}

TEST_F(RunLoopTest, AnInvalidRecordEndsTheRunAfterTheTasksBeforeIt) {
  const auto write = [this](std::string_view seventh) {
    std::ofstream out(path_);
    for (int i = 0; i < 12; ++i) out << (i == 6 ? seventh : fmt::format("{{\"n\":{}}}", i)) << '\n';
  };
  write(kBad);
  EXPECT_TRUE(absl::IsInvalidArgument(RunProcess(-1)));
  ExpectEachOnce(6);
  EXPECT_TRUE(absl::IsInvalidArgument(RunProcess(-1)));
  ExpectEachOnce(6);
  write("{\"n\":\"mended\"}");
  ASSERT_TRUE(RunProcess(-1).ok());
  ExpectEachOnce(12);
}

TEST_F(RunLoopTest, OnlyAnInvalidMessageIsReturned) {
  subscription_ = {.messages = 12, .acknowledged = {}, .bad = 6};
  for (int life = 0; life < 3; ++life) {
    EXPECT_TRUE(absl::IsInvalidArgument(RunSubscription(-1)));
    EXPECT_EQ(subscription_.acknowledged.size(), 6U);
  }
  subscription_.acknowledged.insert(6);  // its subscription dead-letters it
  ASSERT_TRUE(RunSubscription(-1).ok());
  ExpectEachOnce(11);
}

TEST_F(RunLoopTest, OnlyAMessageWithARefusedTaskIsReturned) {
  refuses_late_ = true;
  interval_ = std::chrono::hours(1);
  subscription_ = {.messages = 12, .acknowledged = {}, .bad = 6};
  for (int life = 0; life < 5; ++life) {
    EXPECT_TRUE(absl::IsInvalidArgument(RunSubscription(-1)));
    EXPECT_FALSE(subscription_.acknowledged.contains(6));
  }
  EXPECT_EQ(subscription_.acknowledged.size(), 11U);
  EXPECT_EQ(service_.creates(), 11);
}

TEST_F(RunLoopTest, AFileIsReadAgainFromARefusedRecord) {
  refuses_late_ = true;
  const auto write = [this](std::string_view third) {
    std::ofstream(path_) << "{\"n\":0}\n{\"n\":1}\n" << third << "\n{\"n\":3}\n";
  };
  write(kBad);
  tasks_max_ = 1000;
  EXPECT_TRUE(absl::IsInvalidArgument(RunProcess(-1)));
  EXPECT_EQ(Counts().size(), 3U) << "the invalid record does not block others";
  write("{\"n\":2}");
  ASSERT_TRUE(RunProcess(-1).ok());
  const auto counts = Counts();
  EXPECT_EQ(counts.at("{\"n\":0}") + counts.at("{\"n\":1}") + counts.at("{\"n\":2}"), 3);
  EXPECT_EQ(counts.at("{\"n\":3}"), 2);
}

TEST_F(RunLoopTest, TheCheckpointOfAnotherJobIsRefused) {
  WriteInput(3);
  ASSERT_TRUE(RunProcess(-1, "job").ok());
  const Status status = RunProcess(-1, "other job");
  EXPECT_TRUE(absl::IsFailedPrecondition(status));
  EXPECT_THAT(std::string(Message(status)), testing::HasSubstr("belongs to another run"));
}

TEST_F(RunLoopTest, AFailedCommitEndsTheRun) {
  WriteInput(3);
  const Status status = RunProcess(5);  // three writes, flush, take; the commit dies
  EXPECT_TRUE(absl::IsAborted(status));
}

TEST_F(RunLoopTest, ARefusedBatchIsWithdrawnAndItsRecordsAreReadAgain) {
  WriteInput(3);
  refuses_batches_ = true;
  EXPECT_THAT(std::string(Message(RunProcess(-1, "mistyped"))),
              testing::HasSubstr("reads the same records again"));
  refuses_batches_ = false;
  ASSERT_TRUE(RunProcess(-1).ok()) << "nothing was read, so the job may differ";
  ExpectEachOnce(3);

  WriteInput(6);
  refuses_batches_ = true;
  EXPECT_TRUE(absl::IsInvalidArgument(RunProcess(-1)));
  EXPECT_EQ((*CheckpointStore::Open(files_, "/checkpoints")->Latest())->state, "");
  refuses_batches_ = false;
  ASSERT_TRUE(RunProcess(-1).ok());
  ExpectEachOnce(6);
}

TEST_F(RunLoopTest, ARestoredBatchIsNeverWithdrawnBecauseSomeOfItsTasksMayExist) {
  WriteInput(3);
  tasks_max_ = 64;                              // one batch
  EXPECT_TRUE(absl::IsAborted(RunProcess(6)));  // the commit dies after one task
  EXPECT_EQ(service_.creates(), 1);
  EXPECT_TRUE(absl::IsFailedPrecondition(RunProcess(-1, "other job")));
  refuses_batches_ = true;
  EXPECT_TRUE(absl::IsInvalidArgument(RunProcess(-1)));
  refuses_batches_ = false;
  ASSERT_TRUE(RunProcess(-1).ok());
  ExpectEachOnce(3);
}

TEST_F(RunLoopTest, ADamagedCheckpointEndsTheRunBeforeAnyRecordIsRead) {
  WriteInput(3);
  ASSERT_TRUE(RunProcess(-1).ok());
  ASSERT_TRUE(
      env::WriteFileAtomically(files_, "/checkpoints/checkpoint-00000000000000000099", "x").ok());
  EXPECT_TRUE(absl::IsDataLoss(RunProcess(-1)));
  EXPECT_EQ(service_.creates(), 3);
}

TEST_F(RunLoopTest, ARunThatFailsDropsItsCommittedBatchButSkipsNoLaterRecord) {
  tasks_max_ = 64;  // the first batch has four tasks
  interval_ = std::chrono::hours(1);
  WriteInput(5);
  std::ofstream(path_, std::ios::app) << kFatal << '\n';
  EXPECT_TRUE(absl::IsInternal(RunProcess(-1)));
  ExpectEachOnce(4);
  EXPECT_EQ((*CheckpointStore::Open(files_, "/checkpoints")->Latest())->state, "");
  WriteInput(6);
  ASSERT_TRUE(RunProcess(-1).ok());
  ExpectEachOnce(6);
}

}  // namespace
}  // namespace sluice::sink_runner
