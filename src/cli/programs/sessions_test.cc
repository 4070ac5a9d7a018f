// SPDX-License-Identifier: Apache-2.0
#include "cli/programs/sessions.h"

#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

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
