// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/checkpoint_store.h"

#include <absl/strings/escaping.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "env/posix/file_system.h"
#include "env/sim/file_system.h"
#include "env/sim/power_cuts.h"
#include "sink_runner/run/dead_letter_file.h"

namespace sluice::sink_runner {
namespace {

Checkpoint Number(std::uint64_t id) {
  return {.id = id,
          .job = "a job",
          .source = {.source = 1, .offset = id * 100, .line = id, .held = {}},
          .state = std::string("state\0bytes", 11)};
}

Checkpoint OfSubscription(std::uint64_t id) {
  Checkpoint checkpoint = Number(id);
  checkpoint.source.held = "ids of messages";
  return checkpoint;
}

Checkpoint OfFiles(std::uint64_t id) {
  Checkpoint checkpoint = Number(id);
  checkpoint.source.held = "digest";
  checkpoint.source.crc = 0xaabbccdd;
  checkpoint.source.finished = {{.index = 0, .bytes = 4096, .crc = 0x11223344}};
  return checkpoint;
}

class CheckpointStoreTest : public testing::Test {
 protected:
  void Overwrite(std::uint64_t id, const std::string& bytes) {
    ASSERT_TRUE(
        env::WriteFileAtomically(files_, fmt::format("/c/checkpoint-{:020}", id), bytes).ok());
  }
  Status LatestStatus() { return CheckpointStore::Open(files_, "/c")->Latest().status(); }

  env::SimFileSystem files_{1};
};

TEST_F(CheckpointStoreTest, KeepsOnlyTheNewest) {
  auto store = CheckpointStore::Open(files_, "/c");
  ASSERT_TRUE(store.ok()) << store.status();
  EXPECT_EQ(*store->Latest(), std::nullopt);
  for (std::uint64_t id = 1; id <= 12; ++id) ASSERT_TRUE(store->Save(Number(id)).ok());
  EXPECT_EQ(*store->Latest(), Number(12));
  EXPECT_EQ(files_.List("/c")->size(), 2) << "one checkpoint and the lock";
}

TEST_F(CheckpointStoreTest, LeftoversAreRemovedForGoodAndOtherFilesStay) {
  {
    auto store = CheckpointStore::Open(files_, "/c");
    ASSERT_TRUE(store->Save(Number(2)).ok());
    ASSERT_TRUE(store->Write(Number(3)).ok());
    for (const char* name : {"checkpoint-00000000000000000001", "checkpoint-notes"})
      ASSERT_TRUE(env::WriteFileAtomically(files_, env::JoinPath("/c", name), "x").ok());
    ASSERT_TRUE(store->RemoveLeftovers().ok());
  }
  files_.Crash();
  EXPECT_THAT(*files_.List("/c"),
              testing::ElementsAre("LOCK", "checkpoint-00000000000000000002", "checkpoint-notes"));
}

TEST_F(CheckpointStoreTest, AWrittenCheckpointBecomesTheLatestWhenPublished) {
  auto store = CheckpointStore::Open(files_, "/c");
  ASSERT_TRUE(store->Save(Number(1)).ok());
  ASSERT_TRUE(store->Write(Number(2)).ok());
  EXPECT_EQ(*store->Latest(), Number(1));
  ASSERT_TRUE(store->Write(OfSubscription(2)).ok()) << "as a run does that died in between";
  ASSERT_TRUE(store->Publish().ok());
  EXPECT_EQ(*store->Latest(), OfSubscription(2));
}

/// The id of the checkpoint from which a new run would continue, or zero.
std::uint64_t IdAtNextStart(env::FileSystem& disk) {
  const auto latest = CheckpointStore::Open(disk, "c")->Latest();
  EXPECT_TRUE(latest.ok()) << latest.status();
  if (!latest.ok() || !latest->has_value()) return 0;
  EXPECT_EQ(**latest, Number((*latest)->id));
  return (*latest)->id;
}

/// Opens a new directory and saves enough checkpoints to remove the first.
Status SaveFourCheckpoints(env::FileSystem& disk, std::uint64_t* saved) {
  SLUICE_ASSIGN_OR_RETURN(CheckpointStore store, CheckpointStore::Open(disk, "c"));
  for (; *saved < 4; ++*saved) SLUICE_RETURN_IF_ERROR(store.Save(Number(*saved + 1)));
  return {};
}

TEST_F(CheckpointStoreTest, APowerCutLeavesTheLastSavedCheckpointOrTheNextOne) {
  env::ForEachPowerCut([](env::SimFileSystem& disk, env::PowerCut& cut) {
    std::uint64_t saved = 0;
    cut.During([&] { return SaveFourCheckpoints(disk, &saved); });
    EXPECT_THAT(IdAtNextStart(disk), testing::AnyOf(saved, saved + 1));
  });
}

// The run creates the tasks of that checkpoint. From an earlier one, it would create them again.
TEST_F(CheckpointStoreTest, TheCheckpointThatARunFindsAfterAKillSurvivesAPowerCut) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    env::SimFileSystem disk(seed);
    {
      auto killed = CheckpointStore::Open(disk, "c");
      ASSERT_TRUE(killed->Save(Number(1)).ok());
      disk.FailAfter(env::SimOperation::kSyncDirectory, 1);
      ASSERT_FALSE(killed->Save(Number(2)).ok());
    }
    ASSERT_EQ(IdAtNextStart(disk), 2U);
    disk.Crash();
    ASSERT_EQ(IdAtNextStart(disk), 2U) << "seed " << seed;
  }
}

// A checkpoint passes over the records that have failed, so nothing else has them.
TEST_F(CheckpointStoreTest, TheDeadLettersThatWereFlushedForACheckpointSurviveAPowerCut) {
  env::ForEachPowerCut([](env::SimFileSystem& disk, env::PowerCut& cut) {
    const Record record{.text = "a bad record", .place = "f:1"};
    const auto queue = sink::QueueDestination::Of("p", "l", "q").value();
    const auto letters =
        MakeDeadLetterFile(disk, "dead", [&record]() -> const Record& { return record; });
    const bool is_flushed = cut.During([&] {
      SLUICE_RETURN_IF_ERROR(letters->Open({}));
      SLUICE_RETURN_IF_ERROR(letters->Offer({queue, nullptr, "not JSON", std::nullopt}));
      return letters->Flush();
    });
    if (!is_flushed) return;
    EXPECT_THAT(env::ContentOf(disk, "dead"), testing::HasSubstr("a bad record"));
  });
}

TEST_F(CheckpointStoreTest, Version3HasTheDocumentedBytes) {
  const std::string stored = EncodeCheckpoint(OfFiles(7));
  EXPECT_EQ(absl::BytesToHexString(stored),
            "534c5549434543500300000007000000000000000561206a6f6201000000bc02"
            "000000000000070000000000000006646967657374ddccbbaa01000000000010"
            "000000000000443322110b73746174650062797465737e856da4289f0cce");
  EXPECT_EQ(*DecodeCheckpoint(stored), OfFiles(7));
}

TEST_F(CheckpointStoreTest, Version1IsReadAndBecomesVersion2) {
  constexpr char kVersion1[] =
      "\x53\x4c\x55\x49\x43\x45\x43\x50\x01\x00\x00\x00\x07\x00\x00\x00\x00\x00\x00\x00\x05\x61"
      "\x20\x6a\x6f\x62\x01\x00\x00\x00\xbc\x02\x00\x00\x00\x00\x00\x00\x07\x00\x00\x00\x00\x00"
      "\x00\x00\x0b\x73\x74\x61\x74\x65\x00\x62\x79\x74\x65\x73\x2d\x6e\x74\xc5\xf7\xb0\x24\x2b";
  const StatusOr<Checkpoint> read = DecodeCheckpoint({kVersion1, sizeof(kVersion1) - 1});
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(*read, Number(7));
  EXPECT_EQ(absl::BytesToHexString(EncodeCheckpoint(*read)),
            "534c5549434543500200000007000000000000000561206a6f6201000000bc02"
            "0000000000000700000000000000000b7374617465006279746573ecf5b27601"
            "c0618b");
}

TEST_F(CheckpointStoreTest, ADirectoryInUseIsRefused) {
  const auto store = CheckpointStore::Open(files_, "/c");
  const Status second = CheckpointStore::Open(files_, "/c").status();
  EXPECT_TRUE(absl::IsFailedPrecondition(second));
  EXPECT_THAT(std::string(Message(second)), testing::HasSubstr("/c is in use"));
}

TEST_F(CheckpointStoreTest, FailingToCreateTheDirectoryIsNotReportedAsInUse) {
  const std::string file = testing::TempDir() + "/store_test_" + std::to_string(getpid());
  std::ofstream(file) << "a file";
  env::PosixFileSystem files;
  const Status status = CheckpointStore::Open(files, file + "/c").status();
  std::filesystem::remove(file);
  EXPECT_TRUE(absl::IsNotFound(status)) << status;
}

TEST_F(CheckpointStoreTest, DetectsEveryDamagedByte) {
  for (const Checkpoint& checkpoint : {Number(7), OfSubscription(7), OfFiles(7)}) {
    const std::string good = EncodeCheckpoint(checkpoint);
    for (std::size_t i = 0; i < good.size(); ++i) {
      std::string bad = good;
      bad[i] = static_cast<char>(bad[i] ^ 0x10);
      EXPECT_FALSE(DecodeCheckpoint(bad).ok()) << "byte " << i;
      EXPECT_FALSE(DecodeCheckpoint(good.substr(0, i)).ok()) << "first " << i << " bytes";
    }
    EXPECT_EQ(*DecodeCheckpoint(good), checkpoint);
  }
}

TEST_F(CheckpointStoreTest, ADamagedLatestCheckpointIsAnErrorDespiteTheOlderOne) {
  {
    auto store = CheckpointStore::Open(files_, "/c");
    ASSERT_TRUE(store->Save(Number(1)).ok());
    ASSERT_TRUE(store->Save(Number(2)).ok());
  }
  ASSERT_TRUE(env::WriteFileAtomically(files_, "/c/checkpoint-00000000000000000001",
                                       EncodeCheckpoint(Number(1)))
                  .ok());
  Overwrite(2, EncodeCheckpoint(Number(2)).substr(0, 30));
  EXPECT_TRUE(absl::IsDataLoss(LatestStatus()));
  EXPECT_THAT(std::string(Message(LatestStatus())),
              testing::HasSubstr("checkpoint-00000000000000000002"));
  Overwrite(2, EncodeCheckpoint(Number(1)));
  EXPECT_TRUE(absl::IsDataLoss(LatestStatus())) << "the content is another's";
}

TEST_F(CheckpointStoreTest, ANewerFormatIsRefusedWithBothVersions) {
  ASSERT_TRUE(CheckpointStore::Open(files_, "/c")->Save(Number(1)).ok());
  std::string newer = EncodeCheckpoint(Number(1));
  newer[8] = 9;
  Overwrite(1, newer);
  const Status status = LatestStatus();
  EXPECT_TRUE(absl::IsUnimplemented(status));
  EXPECT_THAT(std::string(Message(status)), testing::HasSubstr("version 9"));
}

}  // namespace
}  // namespace sluice::sink_runner
