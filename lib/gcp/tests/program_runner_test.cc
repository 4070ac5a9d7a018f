// SPDX-License-Identifier: Apache-2.0
#include "credentials/program_runner.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

namespace sluice::gcp {
namespace {

/// The output of a line of shell commands.
StatusOr<std::string> RunShell(const std::string& commands, Duration limit = absl::Seconds(30)) {
  const std::unique_ptr<net::EventLoop> loop = *net::EventLoop::Make();
  ProgramRunner runner(loop.get());
  std::optional<StatusOr<std::string>> result;
  loop->Post([&] {
    runner.Run({.words = {"/bin/sh", "-c", commands}, .variables = {"NAME=value"}, .limit = limit},
               [&](StatusOr<std::string> output) {
                 result = std::move(output);
                 loop->Stop();
               });
  });
  loop->Run();
  return *std::move(result);
}

TEST(ProgramRunner, ReturnsWhatAProgramPrints) {
  const auto output = RunShell("cat; echo $NAME");
  ASSERT_TRUE(output.ok()) << output.status();
  EXPECT_EQ(*output, "value\n");
}

TEST(ProgramRunner, WaitsForTheExitOfAProgramThatHasClosedItsOutput) {
  EXPECT_EQ(Message(RunShell("exec >&-; sleep 0.02; exit 3").status()),
            "the program /bin/sh: exit code 3");
}

TEST(ProgramRunner, NamesWhyAProgramFailed) {
  EXPECT_EQ(Message(RunShell("kill -TERM $$").status()), "the program /bin/sh: signal 15");
  EXPECT_EQ(Message(RunShell("head -c 2000000 /dev/zero").status()),
            "the program /bin/sh: its output exceeds 1048576 bytes");
  EXPECT_EQ(Message(RunShell("sleep 1000", absl::Milliseconds(20)).status()),
            "the program /bin/sh: timed out after 20ms");
}

TEST(ProgramRunner, APathWithoutAProgramIsAnError) {
  const std::unique_ptr<net::EventLoop> loop = *net::EventLoop::Make();
  ProgramRunner runner(loop.get());
  Status status;
  runner.Run({.words = {"/missing/program"}, .variables = {}, .limit = absl::Seconds(1)},
             [&](const auto& output) { status = output.status(); });
  EXPECT_EQ(status, Unavailable("the program /missing/program: No such file or directory"));
}

TEST(ProgramRunner, AMissingInterpreterIsNotReportedAsAMissingProgram) {
  const std::string script = fmt::format("{}sluice-crlf-{}", testing::TempDir(), ::getpid());
  std::ofstream(script) << "#!/bin/sh\r\n";
  std::filesystem::permissions(script, std::filesystem::perms::owner_all);
  const std::unique_ptr<net::EventLoop> loop = *net::EventLoop::Make();
  ProgramRunner runner(loop.get());
  Status status;
  runner.Run({.words = {script}, .variables = {}, .limit = absl::Seconds(1)},
             [&](const auto& output) { status = output.status(); });
  std::filesystem::remove(script);
  EXPECT_THAT(Message(status), testing::HasSubstr("its interpreter does not exist"));
}

TEST(ProgramRunner, TheDestructorCancelsRunningPrograms) {
  const std::unique_ptr<net::EventLoop> loop = *net::EventLoop::Make();
  Status status;
  {
    ProgramRunner runner(loop.get());
    runner.Run({.words = {"/bin/sleep", "1000"}, .variables = {}, .limit = absl::Hours(1)},
               [&](const auto& output) { status = output.status(); });
  }
  EXPECT_TRUE(absl::IsCancelled(status)) << status;
}

}  // namespace
}  // namespace sluice::gcp
