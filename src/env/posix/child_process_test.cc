// SPDX-License-Identifier: Apache-2.0
#include "env/posix/child_process.h"

#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <string>

namespace sluice::env::child_process_test {
namespace {

TEST(ChildProcess, HasInputVariablesOutputAndAnExitCode) {
  ChildProcess child;
  ASSERT_EQ(child.Start({.words = {"/bin/sh", "-c", "echo $(cat) $OWN; exit 3"},
                         .variables = {"OWN=variable"},
                         .input = "input",
                         .captures_output = true}),
            absl::OkStatus());
  EXPECT_EQ(child.Reap().ToString(), "exit code 3");
  std::string output(100, '\0');
  ASSERT_EQ(::read(child.output(), output.data(), output.size()), 15);
  EXPECT_STREQ(output.c_str(), "input variable\n");
}

TEST(ChildProcess, ThePathIsSearchedOnlyOnRequest) {
  for (const bool searches_path : {false, true}) {
    ChildProcess child;
    ASSERT_EQ(child.Start({.words = {"true"}, .searches_path = searches_path}), absl::OkStatus());
    EXPECT_EQ(child.Reap().code, searches_path ? 0 : 127);
  }
}

TEST(ChildProcess, KeepsItsIdUntilItIsReaped) {
  ChildProcess child;
  ASSERT_EQ(child.Start({.words = {"/bin/sleep", "1000"}}), absl::OkStatus());
  EXPECT_FALSE(child.TryReap().has_value());
  child.SignalGroup(SIGKILL);
  child.WaitForExit();
  EXPECT_EQ(::kill(child.pid(), 0), 0);
  EXPECT_EQ(child.TryReap().value().ToString(), "signal 9");
  EXPECT_EQ(child.pid(), 0);
}

TEST(ChildProcess, IsKilledAndReapedByTheDestructor) {
  pid_t pid = 0;
  {
    ChildProcess child;
    ASSERT_EQ(child.Start({.words = {"/bin/sleep", "1000"}}), absl::OkStatus());
    pid = child.pid();
  }
  EXPECT_EQ(::kill(pid, 0), -1);
}

}  // namespace
}  // namespace sluice::env::child_process_test
