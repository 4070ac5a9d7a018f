// SPDX-License-Identifier: Apache-2.0
#include "cli/programs/sessions.h"

#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <thread>
#include <vector>

#include "cli/programs/background_work.h"
#include "env/posix/child_process.h"

namespace sluice::cli::sessions_test {
namespace {

/// Runs a script in a session of its own, reaps it, and returns the id of the session.
pid_t SessionOfScript(const char* script) {
  env::ChildProcess child;
  EXPECT_EQ(child.Start({.words = {"/bin/bash", "-c", script}, .starts_session = true}), Status());
  const pid_t session = child.pid();
  EXPECT_TRUE(child.Reap().ok());
  return session;
}

TEST(Sessions, AnIdIsInUseWhileOnlyAnotherGroupOfItsSessionRemains) {
  const pid_t session = SessionOfScript("set -m; sleep 60 &");
  EXPECT_NE(::kill(-session, 0), 0) << "the leader's group is empty";
  EXPECT_FALSE(IsProcessIdFree(session));
  EXPECT_EQ(MembersOfSession(session).size(), 1U);
  BackgroundWork work(session);
  EXPECT_FALSE(work.Await(absl::ZeroDuration(), [] { return false; }));
  work.Kill();
  EXPECT_TRUE(work.Await(absl::Seconds(30), [] { return false; }));
}

TEST(Sessions, ASharedSearchIsNeverOlderThanTheCall) {
  std::vector<std::jthread> callers(8);
  for (std::jthread& caller : callers) {
    caller = std::jthread([] {
      for (int round = 0; round < 5; ++round) {
        env::ChildProcess child;
        ASSERT_EQ(child.Start({.words = {"/bin/sleep", "60"}, .starts_session = true}), Status());
        const pid_t session = child.pid();
        while (::getsid(session) != session) std::this_thread::yield();  // where vfork is emulated
        EXPECT_EQ(MembersOfSession(session).size(), 1U);
        child.SignalGroup(SIGKILL);
        EXPECT_EQ(child.Reap().signal, SIGKILL);
        EXPECT_TRUE(MembersOfSession(session).empty());
      }
    });
  }
}

// Otherwise every run would search /proc.
TEST(Sessions, TheIdOfASessionThatLeftNothingIsFree) {
  EXPECT_TRUE(IsProcessIdFree(SessionOfScript("true")));
}

TEST(Sessions, ASessionThatHasReusedTheIdIsNeitherAwaitedNorSignalled) {
  env::ChildProcess other;
  ASSERT_EQ(other.Start({.words = {"/bin/sleep", "60"}, .starts_session = true}), Status());
  BackgroundWork(other.pid()).Signal(SIGKILL);
  EXPECT_TRUE(BackgroundWork(other.pid()).Await(absl::ZeroDuration(), [] { return false; }));
  other.SignalGroup(SIGTERM);
  EXPECT_EQ(other.Reap().signal, SIGTERM);
}

}  // namespace
}  // namespace sluice::cli::sessions_test
