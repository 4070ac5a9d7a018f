// SPDX-License-Identifier: Apache-2.0
// The file system contract on the real disk, in memory and on the simulated disk, and what only the
// real one has: pipes, symbolic links and owners.
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <memory>
#include <string>
#include <thread>

#include "env/memory/file_system.h"
#include "env/posix/file_system.h"
#include "env/posix/owner_rights.h"
#include "env/sim/file_system.h"
#include "env/testing/file_system_contract.h"

namespace sluice::env {
namespace {

FileSystemUnderTest MakePosix() {
  std::string root = (std::filesystem::temp_directory_path() / "sluice-fs-XXXXXX").string();
  EXPECT_NE(::mkdtemp(root.data()), nullptr);
  auto remove = [](std::string* path) {
    std::filesystem::remove_all(*path);
    delete path;
  };
  return {.fs = std::make_unique<PosixFileSystem>(),
          .root = root,
          .cleanup = std::shared_ptr<std::string>(new std::string(root), remove)};
}

FileSystemUnderTest MakeSim() {
  auto fs = std::make_unique<SimFileSystem>(1);
  EXPECT_TRUE(fs->CreateDirectory("data").ok());
  return {.fs = std::move(fs), .root = "data"};
}

FileSystemUnderTest MakeMemory() {
  auto fs = std::make_unique<MemoryFileSystem>();
  EXPECT_TRUE(fs->CreateDirectory("data").ok());
  return {.fs = std::move(fs), .root = "data"};
}

INSTANTIATE_TEST_SUITE_P(Each, FileSystemContract,
                         testing::Values(FileSystemMaker{"Posix", MakePosix},
                                         FileSystemMaker{"Memory", MakeMemory},
                                         FileSystemMaker{"Sim", MakeSim}),
                         [](const auto& made) { return made.param.name; });

/// The result of ReadFile for a pipe with `text`, such as a shell's <(...).
StatusOr<std::string> ReadFromPipe(const std::string& text, std::uint64_t bytes_max) {
  int ends[2];
  EXPECT_EQ(::pipe(ends), 0);
  std::thread writer([&] {
    EXPECT_EQ(::write(ends[1], text.data(), text.size()), static_cast<ssize_t>(text.size()));
    ::close(ends[1]);
  });
  PosixFileSystem fs;
  StatusOr<std::string> content =
      ReadFile(fs, "/proc/self/fd/" + std::to_string(ends[0]), bytes_max);
  writer.join();
  ::close(ends[0]);
  return content;
}

TEST(PosixFileSystem, APipeIsReadToItsEndAndNotBeyondTheLimit) {
  const std::string long_text(300'000, 'x');  // more than the capacity of a pipe
  const StatusOr<std::string> content = ReadFromPipe(long_text, long_text.size());
  ASSERT_TRUE(content.ok()) << content.status();
  EXPECT_TRUE(*content == long_text) << content->size();
  EXPECT_EQ(ReadFromPipe("12345", 5).value_or(""), "12345");
  EXPECT_TRUE(absl::IsResourceExhausted(ReadFromPipe("12345", 4).status()));
}

/// The permissions of a file or folder, in octal digits.
std::string Rights(const std::string& path) {
  return fmt::format("{:o}", static_cast<unsigned>(std::filesystem::status(path).permissions()));
}

TEST(PosixFileSystem, NewFilesAreOnlyForTheirOwner) {
  const FileSystemUnderTest world = MakePosix();
  const mode_t before = ::umask(0);  // which would allow everyone to write
  ASSERT_TRUE(world.fs->CreateDirectory(JoinPath(world.root, "dir")).ok());
  ASSERT_TRUE(WriteFileAtomically(*world.fs, JoinPath(world.root, "file"), "text").ok());
  ASSERT_TRUE(world.fs->Lock(JoinPath(world.root, "LOCK")).ok());
  ::umask(before);
  EXPECT_EQ(Rights(JoinPath(world.root, "dir")), "700");
  EXPECT_EQ(Rights(JoinPath(world.root, "file")), "600");
  EXPECT_EQ(Rights(JoinPath(world.root, "LOCK")), "600");
}

TEST(PosixFileSystem, AFolderIsRestrictedWithItsFilesButNotTheTargetsOfLinks) {
  const FileSystemUnderTest world = MakePosix();
  const std::string dir = JoinPath(world.root, "dir");
  const std::string beside = JoinPath(world.root, "beside");
  std::filesystem::create_directories(JoinPath(dir, "inner"));
  for (const std::string& file : {JoinPath(dir, "a"), beside}) {
    ASSERT_TRUE(WriteFileAtomically(*world.fs, file, "text").ok());
    std::filesystem::permissions(file, std::filesystem::perms{0644});
  }
  std::filesystem::permissions(dir, std::filesystem::perms{0755});
  std::filesystem::create_symlink(beside, JoinPath(dir, "link"));
  const std::string entry = JoinPath(world.root, "entry");
  std::filesystem::create_directory_symlink(dir, entry);
  EXPECT_TRUE(RestrictFolderToOwner(entry).ok());
  EXPECT_EQ(Rights(dir), "700");
  EXPECT_EQ(Rights(JoinPath(dir, "inner")), "700");
  EXPECT_EQ(Rights(JoinPath(dir, "a")), "600");
  EXPECT_EQ(Rights(beside), "644");
  EXPECT_TRUE(absl::IsNotFound(RestrictFolderToOwner(JoinPath(dir, "absent"))));
}

TEST(PosixFileSystem, RemoveTreeKeepsTheTargetOfALink) {
  const FileSystemUnderTest world = MakePosix();
  const std::string kept = JoinPath(world.root, "kept");
  const std::string removed = JoinPath(world.root, "removed");
  ASSERT_TRUE(world.fs->CreateDirectory(kept).ok());
  ASSERT_TRUE(world.fs->CreateDirectory(removed).ok());
  ASSERT_TRUE(WriteFileAtomically(*world.fs, JoinPath(kept, "a"), "a").ok());
  std::filesystem::create_directory_symlink(kept, JoinPath(removed, "link"));
  EXPECT_TRUE(RemoveTree(*world.fs, removed).ok());
  EXPECT_TRUE(absl::IsNotFound(world.fs->Stat(removed).status()));
  EXPECT_TRUE(world.fs->Stat(JoinPath(kept, "a")).ok());
}

}  // namespace
}  // namespace sluice::env
