// SPDX-License-Identifier: Apache-2.0
#include "cli/programs/program.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

namespace sluice::cli {
namespace {

using Kind = ProgramResult::Kind;

Program Shell(const std::string& commands) { return {.words = {"/bin/sh", "-c", commands, "sh"}}; }

/// The commands check their own expectations.
void ExpectDone(const std::string& commands, ProgramRun run) {
  const ProgramResult result = RunProgram(Shell(commands), std::move(run));
  EXPECT_EQ(result.kind, Kind::kDone) << commands << ": " << result.reason;
}

TEST(Program, TheExitCodeIsTheResult) {
  const auto result = [](const char* commands) { return RunProgram(Shell(commands), {}); };
  EXPECT_EQ(result("exit 0").kind, Kind::kDone);
  EXPECT_EQ(result("exit 75").kind, Kind::kLater);
  EXPECT_EQ(result("exit 65").kind, Kind::kDeadLetter);
  EXPECT_EQ(result("exit 3").kind, Kind::kFailed);
  EXPECT_EQ(result("exit 3").reason, "exit code 3");
  EXPECT_EQ(result("kill -9 $$").kind, Kind::kFailed);
  EXPECT_EQ(result("kill -9 $$").reason, "signal 9");
  EXPECT_EQ(RunProgram({.words = {"/no/such/program"}}, {}).reason, "exit code 127");
}

TEST(Program, GetsArgumentsAndVariables) {
  ExpectDone(R"([ "$1" = "a b" ] && [ "$OWN" = "x y" ] && [ -n "$PATH" ])",
             {.arguments = {"a b"}, .variables = {"OWN=x y"}});
}

TEST(Program, ReadsItsInputOrNot) {
  const std::string input(10 << 20, 'x');  // a pipe has room for 64 KiB
  ExpectDone("[ $(wc -c) = 10485760 ]", {.input = input});
  ExpectDone("true", {.input = input});
  ExpectDone("[ $(head -c 3) = xxx ]", {.input = input});
  ExpectDone("exec <&-; exit 0", {.input = input});
  ExpectDone("[ $(wc -c) = 0 ]", {});
  ExpectDone("[ $(cat; cat) = ab ]", {.input = "ab"});
}

TEST(Program, IsTerminatedAndThenKilled) {
  std::stop_source stop;
  stop.request_stop();
  EXPECT_EQ(RunProgram(Shell("sleep 60"), {.stop = stop.get_token()}).reason, "signal 15");
  EXPECT_EQ(RunProgram(Shell("sleep 60"), {.lost = stop.get_token()}).reason, "signal 15");
  // Programs inherit that a signal is ignored.
  const auto before = ::signal(SIGTERM, SIG_IGN);
  const Program stubborn{.words = {"sleep", "60"}, .grace = absl::Milliseconds(50)};
  EXPECT_EQ(RunProgram(stubborn, {.stop = stop.get_token()}).reason, "signal 9");
  ::signal(SIGTERM, before);
}

class ProgramInFolder : public ::testing::Test {
 protected:
  ProgramInFolder() {
    std::string pattern = (std::filesystem::temp_directory_path() / "sluice-run-XXXXXX").string();
    folder_ = ::mkdtemp(pattern.data());
  }
  ~ProgramInFolder() override { std::filesystem::remove_all(folder_); }

  std::string WriteScript(const std::string& text) const {
    const std::string path = folder_ + "/handler";
    std::ofstream(path) << text;
    ::chmod(path.c_str(), S_IRWXU);
    return path;
  }
  std::string ErrorOfScript(const std::string& text) const {
    return std::string(Message(CheckProgram(WriteScript(text))));
  }

  std::string folder_;
};

TEST_F(ProgramInFolder, AMissingInterpreterIsNamed) {
  const std::string prefix = folder_ + "/handler: bad interpreter ";
  const std::string advice = "; convert the script's CRLF line endings to LF";
  EXPECT_EQ(ErrorOfScript("#!/bin/sh\r\ntrue\r\n"),
            prefix + "/bin/sh\\r: No such file or directory" + advice);
  EXPECT_EQ(ErrorOfScript("#!/usr/bin/env sh\r\n"), prefix + "sh\\r: no such program" + advice);
  EXPECT_EQ(ErrorOfScript("#! /no/python -u"), prefix + "/no/python: No such file or directory");
  EXPECT_EQ(ErrorOfScript("#!/usr/bin/env no-python\n"), prefix + "no-python: no such program");
  EXPECT_THAT(ErrorOfScript("#!" + folder_ + "/handler\n"),
              testing::HasSubstr("too many interpreters; check whether its #! line"));
  EXPECT_EQ(Message(CheckProgram(folder_)), folder_ + ": not a regular file");
}

TEST_F(ProgramInFolder, ScriptsThatRunPassTheCheck) {
  for (const char* text : {"#!/bin/sh\n", "#! /bin/sh -e\n", "#!/usr/bin/env sh\n", "true\n",
                           "#!/usr/bin/env -S sh -e\n", "#!\n", ""}) {
    const std::string script = WriteScript(text);
    EXPECT_EQ(CheckProgram(script), absl::OkStatus()) << text;
    EXPECT_EQ(RunProgram({.words = {script}}, {}).reason, "") << text;
  }
  EXPECT_EQ(CheckProgram("sh"), absl::OkStatus());
}

TEST_F(ProgramInFolder, ALossShortensTheGraceOfAStop) {
  const std::string fifo = folder_ + "/events";
  ASSERT_EQ(::mkfifo(fifo.c_str(), S_IRWXU), 0);
  Program program = Shell(
      R"(exec >"$1"; trap 'echo term' TERM; echo ready; for i in 1 2 3; do sleep 20 & wait; done)");
  program.grace = absl::Hours(1);
  std::stop_source stop;
  std::stop_source lost;
  const std::jthread driver([&] {
    std::ifstream events(fifo);
    for (std::string event; events >> event;) (event == "ready" ? stop : lost).request_stop();
  });
  const ProgramResult result = RunProgram(
      program, {.arguments = {fifo}, .stop = stop.get_token(), .lost = lost.get_token()});
  EXPECT_EQ(result.reason, "signal 9");
  EXPECT_TRUE(lost.stop_requested());
}

TEST_F(ProgramInFolder, AnInterruptedProgramHasNotSucceededWhateverItsExitCode) {
  const std::string fifo = folder_ + "/ready";
  ASSERT_EQ(::mkfifo(fifo.c_str(), S_IRWXU), 0);
  const Program program = Shell(R"(trap "exit $2" TERM; sleep 60 & echo >"$1"; wait)");
  for (const auto cause : {&ProgramRun::stop, &ProgramRun::lost}) {
    for (const std::string code : {"0", "1", "65", "75"}) {
      std::stop_source source;
      ProgramRun run{.arguments = {fifo, code}};
      run.*cause = source.get_token();
      const std::jthread driver([&] {
        std::ifstream(fifo).get();
        source.request_stop();
      });
      const ProgramResult result = RunProgram(program, run);
      EXPECT_EQ(result.kind, Kind::kInterrupted);
      EXPECT_EQ(result.reason, "exit code " + code + " after SIGTERM");
    }
  }
}

TEST_F(ProgramInFolder, InterruptedBackgroundWorkIsTerminatedThenKilledAndHasNotSucceeded) {
  const std::string fifo = folder_ + "/events";
  ASSERT_EQ(::mkfifo(fifo.c_str(), S_IRWXU), 0);
  Program program = Shell(R"(exec >"$1"; (trap 'echo term' TERM
      while kill -0 $$ 2>/dev/null; do sleep 0.01; done
      sleep 20 & echo ready; wait; sleep 20; echo survived) &)");
  program.grace = absl::Hours(1);
  std::stop_source stop;
  std::stop_source lost;
  std::vector<std::string> seen;
  std::jthread driver([&] {
    std::ifstream events(fifo);
    for (std::string event; events >> event; seen.push_back(event)) {
      (event == "ready" ? stop : lost).request_stop();
    }
  });
  const ProgramResult result = RunProgram(
      program, {.arguments = {fifo}, .stop = stop.get_token(), .lost = lost.get_token()});
  driver.join();
  EXPECT_EQ(result.kind, Kind::kInterrupted);
  EXPECT_THAT(seen, testing::ElementsAre("ready", "term"));
}

// Thousands of workers exceed the usual limit of 1024 descriptors.
TEST(Program, IsStoppedWithoutAFreeDescriptor) {
  ExpectDone("true", {});  // starts the watchdog
  rlimit saved{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &saved), 0);
  const int spare = ::dup(STDERR_FILENO);  // for the child's standard input
  ::close(spare);
  const rlimit low{.rlim_cur = static_cast<rlim_t>(spare) + 1, .rlim_max = saved.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &low), 0);
  std::stop_source stop;
  stop.request_stop();
  const ProgramResult result =
      RunProgram({.words = {"sleep", "20"}}, {.input = "x", .stop = stop.get_token()});
  ::setrlimit(RLIMIT_NOFILE, &saved);
  EXPECT_EQ(result.reason, "signal 15");
}

// A subreaper inherits orphans as the first process of a container does.
TEST_F(ProgramInFolder, InheritedOrphansAreReaped) {
  ASSERT_EQ(::prctl(PR_SET_CHILD_SUBREAPER, 1), 0);
  Program program = Shell(R"(timeout 60 sh -c 'echo $$ >"$0"; exec sleep 60' "$1" &
      until [ -s "$1" ]; do sleep 0.01; done)");
  program.kills_background = true;
  EXPECT_EQ(RunProgram(program, {.arguments = {folder_ + "/orphan"}}).kind, Kind::kDone);
  ::prctl(PR_SET_CHILD_SUBREAPER, 0);
  pid_t orphan = 0;
  ASSERT_TRUE(std::ifstream(folder_ + "/orphan") >> orphan);
  EXPECT_EQ(::kill(orphan, 0), -1) << "it is still running, or a zombie";
}

}  // namespace
}  // namespace sluice::cli
