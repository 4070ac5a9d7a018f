// SPDX-License-Identifier: Apache-2.0
// A backup that counts as complete has all its files, whatever fails while it is written
// (ARCHITECTURE.md, rule 8). The data is small, so that each step can fail in turn.
#include <gtest/gtest.h>

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "engine/recovery/backup.h"
#include "engine/testing/file_store.h"
#include "env/sim/power_cuts.h"
#include "log/testing/log_testing.h"

namespace sluice::engine::backup_content_test {
namespace {

using env::ContentOf;
using env::SimOperation;

const std::string kCopy = "backups/monday";
constexpr std::uint64_t kReserve = 800'000;

/// A server with each kind of file that a backup links, copies or writes.
struct Server {
  explicit Server(env::SimFileSystem& its_disk) : disk(its_disk) {
    EXPECT_TRUE(disk.CreateDirectory(log::kDir).ok() && disk.CreateDirectory("backups").ok());
    for (const char* const name : {"table", "growing", kSigningKeysName})
      EXPECT_TRUE(env::WriteFileAtomically(disk, name, std::string(2000, name[0])).ok());
    store.files = {{.name = "table", .path = "table", .bytes = 2000, .is_complete = true},
                   {.name = "growing", .path = "growing", .bytes = 1500},
                   {.name = "CURRENT", .bytes = 4, .content = "text"}};
    log = log::OpenLog(disk, log::kBeginning, log::SmallOptions()).log;
    for (int i = 0; i < 5; ++i) frames.push_back(log::MustAppend(*log, log::kThird));
  }

  Status Backup(bool is_staged = false) {
    return WriteBackup({.files = disk,
                        .log_dir = log::kDir,
                        .log = *log,
                        .store = store,
                        .others = others,
                        .sync_log = [] {},
                        .free_bytes_reserve = kReserve,
                        .is_stopping = is_stopping,
                        .is_staged = is_staged},
                       kCopy);
  }

  [[nodiscard]] bool Has(const std::string& name) const {
    return disk.Stat(env::JoinPath(kCopy, name)).ok();
  }

  void ExpectWholeBackup() const {
    EXPECT_TRUE(Has(kBackupManifestName));
    EXPECT_EQ(log::ReadFiles(disk, kCopy + "/store"),
              (log::Files{{"CURRENT", "text"},
                          {"growing", std::string(1500, 'g')},
                          {"table", std::string(2000, 't')}}));
    EXPECT_EQ(ContentOf(disk, env::JoinPath(kCopy, kSigningKeysName)),
              others.empty() ? "missing" : std::string(2000, 's'));
    EXPECT_EQ(log::OpenLog(disk, log::kBeginning, log::SmallOptions(), kCopy + "/log").replayed,
              frames);
  }

  /// A server must not start on a part of the data.
  void ExpectWholeOrRefused() const {
    const bool has_data = Has(kLogDirName) || Has(kStoreDirName) || Has(kBackupManifestName);
    if (has_data && CheckBackupComplete(disk, kCopy).ok()) ExpectWholeBackup();
  }

  env::SimFileSystem& disk;
  FileStore store;
  std::unique_ptr<log::Log> log;
  std::vector<log::Replayed> frames;
  std::vector<std::string> others = {"absent", kSigningKeysName};
  std::atomic<bool> is_stopping = false;
};

TEST(BackupPowerCut, AReportedBackupSurvivesAndAnInterruptedOneIsRefused) {
  for (const bool has_keys : {false, true}) {
    env::ForEachPowerCut([has_keys](env::SimFileSystem& disk, env::PowerCut& cut) {
      Server server(disk);
      if (!has_keys) server.others.clear();
      if (!cut.During([&] { return server.Backup(); })) return server.ExpectWholeOrRefused();
      EXPECT_FALSE(server.Has(kBackupStartedName));
      server.ExpectWholeBackup();
    });
  }
}

TEST(BackupPowerCut, AFailedBackupIsRefusedUntilItsDataIsGone) {
  env::ForEachPowerCut([](env::SimFileSystem& disk, env::PowerCut& cut) {
    Server server(disk);
    server.others = {log::kDir};  // which cannot be read as a file
    cut.During([&] { return server.Backup(); }, absl::StatusCode::kFailedPrecondition);
    server.ExpectWholeOrRefused();
  });
}

TEST(BackupFailure, EachFailingCallFailsTheBackupAndRemovesIt) {
  using enum SimOperation;
  for (const SimOperation failing :
       {kCreate, kWrite, kTruncate, kSyncData, kCreateDirectory, kRename, kSyncDirectory}) {
    for (std::uint64_t call = 1;; ++call) {
      SCOPED_TRACE(fmt::format("operation {}, call {}", static_cast<int>(failing), call));
      env::SimFileSystem disk(call);
      Server server(disk);
      std::uint64_t calls = 0;
      disk.SetHook(
          [&](SimOperation each, const std::string&) { calls += each == failing ? 1 : 0; });
      disk.FailAfter(failing, call);
      const Status status = server.Backup();
      disk.SetHook({});
      ASSERT_EQ(status.ok(), calls < call) << status;
      if (status.ok()) break;
      EXPECT_TRUE(absl::IsNotFound(disk.Stat(kCopy).status()));
    }
  }
}

class Disk final : public env::SimFileSystem {
 public:
  Disk() : SimFileSystem(1) {}

  StatusOr<std::uint64_t> FreeBytes(const std::string& dir) const override {
    return dir.starts_with("backups") ? free_for_backups : free_for_log;
  }
  Status SyncDirectory(const std::string& dir) override {
    return dir == unreadable ? absl::PermissionDeniedError("") : SimFileSystem::SyncDirectory(dir);
  }

  std::uint64_t free_for_backups = 1U << 30;
  std::uint64_t free_for_log = 1U << 30;
  std::string unreadable;
};

class BackupContent : public ::testing::Test {
 protected:
  Disk disk_;
  Server server_{disk_};
};

TEST_F(BackupContent, AFolderThatExistsIsRefusedAndLeftAlone) {
  ASSERT_EQ(server_.Backup(), Status());
  EXPECT_TRUE(absl::IsAlreadyExists(server_.Backup()));
  server_.ExpectWholeBackup();
}

TEST_F(BackupContent, TheFolderAboveNeedNotBeReadable) {
  disk_.unreadable = "backups";
  ASSERT_EQ(server_.Backup(), Status());
  server_.ExpectWholeBackup();
}

TEST_F(BackupContent, AFileThatCannotBeLinkedIsCopied) {
  disk_.FailAfter(SimOperation::kLink, 1);
  ASSERT_EQ(server_.Backup(), Status());
  server_.ExpectWholeBackup();
}

TEST_F(BackupContent, WhatTheServerWritesLaterDoesNotReachTheBackup) {
  ASSERT_EQ(server_.Backup(), Status());
  log::MustAppend(*server_.log, "later");
  ASSERT_TRUE(disk_.Open("growing", env::OpenMode::kReadWrite).value()->WriteAt(0, "later").ok());
  server_.ExpectWholeBackup();
}

TEST_F(BackupContent, SegmentsThatTheServerReleasesMeanwhileAreKept) {
  disk_.SetHook([this](SimOperation, const std::string& path) {
    if (path != kCopy + "/store") return;
    EXPECT_TRUE(server_.log->DropBefore(server_.frames.back().position).ok());
  });
  ASSERT_EQ(server_.Backup(), Status());
  disk_.SetHook({});
  server_.ExpectWholeBackup();
}

TEST_F(BackupContent, AFileThatIsTooShortOrMissingIsDamage) {
  server_.store.files[1].bytes = 2001;
  EXPECT_TRUE(absl::IsDataLoss(server_.Backup()));
  server_.store.files[1].bytes = 2000;
  ASSERT_EQ(server_.Backup(), Status());
  ASSERT_TRUE(env::RemoveTree(disk_, kCopy).ok() && disk_.Remove("table").ok());
  EXPECT_TRUE(absl::IsDataLoss(server_.Backup()));
}

TEST_F(BackupContent, TheReserveDependsOnWhetherTheLogSharesTheDisk) {
  const auto fits = [this](std::uint64_t free, std::uint64_t more_for_log, bool is_staged) {
    disk_.free_for_backups = free;
    disk_.free_for_log = free + more_for_log;
    const Status status = server_.Backup(is_staged);
    EXPECT_TRUE(status.ok() ? env::RemoveTree(disk_, kCopy).ok()
                            : absl::IsResourceExhausted(status));
    return status.ok();
  };
  const std::uint64_t copied = 1500 + server_.log->PinSegments()->files().back().synced_bytes;
  EXPECT_TRUE(fits((2 * kReserve) + copied, 0, false));
  EXPECT_FALSE(fits((2 * kReserve) + copied - 1, 0, false));
  EXPECT_FALSE(fits(kReserve + copied, kReserve / 8, false)) << "probably the same disk";
  EXPECT_TRUE(fits(kReserve + copied, (kReserve / 8) + 1, false));
  EXPECT_FALSE(fits(kReserve + copied - 1, kReserve, false));
  EXPECT_TRUE(fits((kReserve / 8) + 1500, 0, true)) << "a staged backup links the whole log";
  EXPECT_FALSE(fits((kReserve / 8) + 1499, 0, true));
}

TEST_F(BackupContent, AStagedBackupListsOnlyTheSyncedPartOfTheLogAndNoServerStartsOnIt) {
  std::map<std::string, std::uint64_t> expected = {{"store/CURRENT", 4},
                                                   {"store/growing", 1500},
                                                   {"store/table", 2000},
                                                   {kSigningKeysName, 2000}};
  const auto pin = server_.log->PinSegments();
  for (const log::Log::PinnedFile& file : pin->files()) {
    expected["log/" + file.name] =
        file.is_complete ? disk_.Stat("log/" + file.name)->bytes : file.synced_bytes;
  }
  ASSERT_EQ(server_.Backup(/*is_staged=*/true), Status());
  log::MustAppend(*server_.log, "later");
  std::map<std::string, std::uint64_t> listed;
  const std::vector<BackupFile> files = ListBackupFiles(disk_, kCopy).value();
  for (const BackupFile& file : files) listed[file.name] = file.bytes;
  EXPECT_EQ(listed, expected);
  EXPECT_TRUE(absl::IsFailedPrecondition(CheckBackupComplete(disk_, kCopy)));
}

TEST_F(BackupContent, OnlyAFolderThatWasStartedAndNotCompletedIsRefused) {
  EXPECT_EQ(CheckBackupComplete(disk_, "backups"), Status()) << "as any data directory";
  ASSERT_TRUE(env::WriteFileAtomically(disk_, "backups/BACKUP-STARTED", "").ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(CheckBackupComplete(disk_, "backups")));
  ASSERT_TRUE(env::WriteFileAtomically(disk_, "backups/BACKUP-COMPLETE", "").ok());
  EXPECT_EQ(CheckBackupComplete(disk_, "backups"), Status());
}

}  // namespace
}  // namespace sluice::engine::backup_content_test
