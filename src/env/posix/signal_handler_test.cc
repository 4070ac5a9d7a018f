// SPDX-License-Identifier: Apache-2.0
#include "env/posix/signal_handler.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <thread>

#include "env/sleep.h"

namespace sluice::env::signal_handler_test {
namespace {

std::atomic<int> g_calls = 0;

void CountCall(int /*signal*/) { ++g_calls; }

bool WaitForStop(const SignalHandler& handler) {
  return !SleepFor(absl::Minutes(1), handler.stop_token());
}

class SignalHandlerTest : public testing::Test {
 protected:
  SignalHandlerTest() : previous_(::signal(SIGTERM, CountCall)) { g_calls = 0; }
  ~SignalHandlerTest() override { ::signal(SIGTERM, previous_); }

 private:
  void (*previous_)(int);
};

TEST_F(SignalHandlerTest, AThreadThatStartedEarlierMayReceiveTheSignal) {
  std::promise<void> is_installed;
  const std::jthread earlier([installed = is_installed.get_future()] {
    installed.wait();
    ::raise(SIGINT);
  });
  const SignalHandler handler;
  is_installed.set_value();
  EXPECT_TRUE(WaitForStop(handler));
}

TEST_F(SignalHandlerTest, ThePreviousActionIsRestored) {
  {
    const SignalHandler handler;
    ::raise(SIGTERM);
    EXPECT_TRUE(handler.stop_requested());
    EXPECT_EQ(g_calls, 0);
  }
  ::raise(SIGTERM);
  EXPECT_EQ(g_calls, 1);
}

TEST_F(SignalHandlerTest, AHangupCallsItsFunctionOrStops) {
  std::promise<void> is_called;
  const std::future<void> called = is_called.get_future();
  SignalHandler reloading({.on_hangup = [&] { is_called.set_value(); }});
  ::raise(SIGHUP);
  called.wait();
  reloading.Release();
  EXPECT_FALSE(reloading.stop_requested());

  const SignalHandler stopping({.stops_on_hangup = true});
  ::raise(SIGHUP);
  EXPECT_TRUE(WaitForStop(stopping));
}

TEST_F(SignalHandlerTest, ADuplicateIsIgnoredEvenAfterTheRelease) {
  SignalHandler handler(
      {.duplicate_window = absl::Hours(1), .on_second_stop = CountCall, .restores_actions = false});
  ::raise(SIGTERM);
  ASSERT_TRUE(WaitForStop(handler));
  ::raise(SIGTERM);
  handler.Release();
  ::raise(SIGTERM);
  EXPECT_EQ(g_calls, 0);
  ::signal(SIGINT, SIG_DFL);
}

TEST_F(SignalHandlerTest, ASecondSignalOfEitherKindHasItsOwnAction) {
  const SignalHandler handler({.on_second_stop = CountCall});
  ::raise(SIGINT);
  ASSERT_TRUE(WaitForStop(handler));
  while (g_calls == 0) ::raise(SIGTERM);  // the action changes after the stop callbacks
  EXPECT_EQ(g_calls, 1);
}

TEST_F(SignalHandlerTest, ABlockedSignalStaysPendingAfterTheRelease) {
  std::jthread([] {
    SignalHandler handler({.blocks_signals = true});
    handler.Release();
    ::raise(SIGTERM);  // for this thread, and discarded with it
    sigset_t pending;
    ::sigpending(&pending);
    EXPECT_EQ(::sigismember(&pending, SIGTERM), 1);
    EXPECT_FALSE(handler.stop_requested());
  }).join();
  EXPECT_EQ(g_calls, 0);
}

}  // namespace
}  // namespace sluice::env::signal_handler_test
