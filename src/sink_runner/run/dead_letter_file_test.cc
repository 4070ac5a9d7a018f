// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/dead_letter_file.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "env/posix/file_system.h"
#include "env/sim/file_system.h"
#include "env/sim/sync_watch.h"

namespace sluice::sink_runner {
namespace {

class DeadLetterFileTest : public testing::Test {
 protected:
  /// One run: opens the file and adds a record.
  void OfferOne(const std::string& text, std::shared_ptr<const MessageMetadata> message = nullptr) {
    const Record record{.text = text, .place = "f:1", .message = std::move(message)};
    const auto letters = MakeDeadLetterFile(files_, "/dead",

                                            [&record]() -> const Record& { return record; });
    ASSERT_TRUE(letters->Open({}).ok());
    ASSERT_TRUE(letters->Offer({queue_, nullptr, "not JSON", std::nullopt}).ok());
    ASSERT_TRUE(letters->Flush().ok());
  }
  std::string Content() { return *env::ReadFile(files_, "/dead", 1 << 20); }

  env::SimFileSystem files_{1};
  sink::QueueDestination queue_ = *sink::QueueDestination::Of("p", "l", "q");
};

TEST_F(DeadLetterFileTest, ARestartAppendsToTheFile) {
  OfferOne("one");
  const std::string first = Content();
  OfferOne("two");
  EXPECT_TRUE(Content().starts_with(first));
  EXPECT_EQ(std::count(first.begin(), first.end(), '\n'), 1);
  const std::string second = Content().substr(first.size());
  EXPECT_EQ(nlohmann::json::parse(second)["record"], "two");
}

TEST_F(DeadLetterFileTest, BeginsANewLineAfterAnIncompleteOne) {
  OfferOne("one");
  const std::string torn = Content().substr(0, Content().size() / 2);
  auto file = *files_.Open("/dead", env::OpenMode::kReadWrite);
  ASSERT_TRUE(file->Truncate(torn.size()).ok());
  OfferOne("two");
  ASSERT_TRUE(Content().starts_with(torn + "\n"));
  const std::string line = Content().substr(torn.size() + 1);
  EXPECT_EQ(nlohmann::json::parse(line)["record"], "two");
}

TEST_F(DeadLetterFileTest, KeepsAllFieldsOfAMessage) {
  OfferOne("\xff\x01", std::make_shared<MessageMetadata>(MessageMetadata{
                           .id = "7",
                           .publish_time = "2030-01-31T10:00:00+00:00",
                           .ordering_key = "k",
                           .attributes = {{"region", "eu"}},
                       }));
  const auto line = nlohmann::json::parse(Content());
  EXPECT_EQ(line["place"], "f:1");
  EXPECT_EQ(line["record_base64"], "/wE=");
  EXPECT_EQ(line["message"]["id"], "7");
  EXPECT_EQ(line["message"]["attributes"]["region"], "eu");
}

/// Refuses to lock a file a number of times, as a folder of root does while the file is missing.
class RefusingFiles : public env::PosixFileSystem {
 public:
  StatusOr<std::unique_ptr<env::FileLock>> Lock(const std::string& path) override {
    if (refusals == 0) return PosixFileSystem::Lock(path);
    --refusals;
    return absl::PermissionDeniedError("open: Permission denied");
  }

  int refusals = 0;
};

/// A run that never flushes, as with a pipe. The files are real, since only those have inodes.
class DeadLetterRotationTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(::mkdtemp(folder_.data()), nullptr);
    path_ = folder_ + "/dead";
    letters_ = MakeDeadLetterFile(files_, path_, [this]() -> const Record& { return record_; });
    ASSERT_TRUE(letters_->Open({}).ok());
    Offer("before");
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  void Offer(std::string_view text) {
    record_.text = text;
    ASSERT_TRUE(letters_->Offer({queue_, nullptr, "not JSON", std::nullopt}).ok());
  }
  /// The records in a file, each followed by a space.
  static std::string RecordsIn(const std::string& path) {
    std::string records;
    std::ifstream in(path);
    for (std::string line; std::getline(in, line);) {
      records += nlohmann::json::parse(line)["record"].get<std::string>() + " ";
    }
    return records;
  }

  std::string folder_ = testing::TempDir() + "sluice-test-XXXXXX";
  std::string path_;
  RefusingFiles files_;
  sink::QueueDestination queue_ = *sink::QueueDestination::Of("p", "l", "q");
  Record record_;
  std::unique_ptr<sink::DeadLetterQueue> letters_;
};

TEST_F(DeadLetterRotationTest, ARenamedFileGetsNoMoreRecords) {
  std::filesystem::rename(path_, path_ + ".1");
  Offer("after");
  EXPECT_EQ(RecordsIn(path_ + ".1"), "before ");
  EXPECT_EQ(RecordsIn(path_), "after ");
}

TEST_F(DeadLetterRotationTest, AFlushAlsoCoversTheRecordsInARenamedFile) {
  const env::SyncWatch watch(folder_);
  Offer("not yet synced");
  std::filesystem::rename(path_, path_ + ".1");
  Offer("after");
  ASSERT_TRUE(letters_->Flush().ok());
  EXPECT_EQ(watch.Unsynced(folder_), std::vector<std::string>());
}

TEST_F(DeadLetterRotationTest, ARecordWaitsUntilTheNewFileCanBeOpened) {
  std::filesystem::rename(path_, path_ + ".1");
  files_.refusals = 3;
  Offer("after");
  EXPECT_EQ(RecordsIn(path_), "after ");
}

TEST_F(DeadLetterRotationTest, TheOldFileServesWhileItExistsAndTheNewOneMayNotBeOpened) {
  std::filesystem::rename(path_, path_ + ".1");
  files_.refusals = 1'000'000;
  Offer("first");
  files_.refusals = 1;  // only the first record waits
  Offer("second");
  EXPECT_EQ(RecordsIn(path_ + ".1"), "before first second ");
  std::filesystem::remove(path_ + ".1");
  files_.refusals = 1;
  EXPECT_TRUE(absl::IsPermissionDenied(letters_->Offer({queue_, nullptr, "", std::nullopt})));
  Offer("after");
  EXPECT_EQ(RecordsIn(path_), "after ");
}

TEST_F(DeadLetterRotationTest, AReplacementOfTheSameSizeIsNoticed) {
  std::filesystem::copy_file(path_, path_ + ".new");
  std::filesystem::rename(path_ + ".new", path_);
  Offer("after");
  EXPECT_EQ(RecordsIn(path_), "before after ");
}

TEST_F(DeadLetterRotationTest, ATruncatedFileIsWrittenFromItsStart) {
  std::filesystem::resize_file(path_, 0);
  Offer("after");
  EXPECT_EQ(RecordsIn(path_), "after ");
}

}  // namespace
}  // namespace sluice::sink_runner
