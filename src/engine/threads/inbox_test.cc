// SPDX-License-Identifier: Apache-2.0
// Tests the bounds of the inbox, and that no wake-up is lost.
#include "engine/threads/inbox.h"

#include <gtest/gtest.h>

#include <thread>

namespace sluice::engine {
namespace {

constexpr Duration kNever = absl::Seconds(60);  // longer than a test may take

Command SomeCommand(std::size_t body_bytes = 0) {
  CreateTask create;
  create.task.request.body.assign(body_bytes, 'x');
  return create;
}

Inbox::Refusal Put(Inbox& inbox, Command command) {
  Done done = [](Reply) {};
  return inbox.PutCommand(command, done);
}

TEST(Inbox, RefusesBeyondItsCountAndTakesAgainWhenEmptied) {
  Inbox inbox(2, 1 << 20);
  EXPECT_EQ(Put(inbox, SomeCommand()), Inbox::Refusal::kNone);
  EXPECT_EQ(Put(inbox, SomeCommand()), Inbox::Refusal::kNone);
  EXPECT_EQ(Put(inbox, SomeCommand()), Inbox::Refusal::kFull);
  EXPECT_EQ(inbox.Take(1, kNever).commands.size(), 2u);
  EXPECT_EQ(Put(inbox, SomeCommand()), Inbox::Refusal::kNone);
}

TEST(Inbox, RefusesBeyondItsBytes) {
  Inbox inbox(100, 10'000);
  EXPECT_EQ(Put(inbox, SomeCommand(9'000)), Inbox::Refusal::kNone);
  EXPECT_EQ(Put(inbox, SomeCommand(9'000)), Inbox::Refusal::kFull);
  CreateTasks batch;
  for (int i = 0; i < 3; ++i) batch.tasks.emplace_back().task.request.body.assign(500, 'x');
  EXPECT_EQ(Put(inbox, batch), Inbox::Refusal::kFull);
}

// If these were refused, a stream would stall, or take messages that nobody reads.
TEST(Inbox, AFullInboxStillTakesCommandsOfOpenStreams) {
  Inbox inbox(1, 1 << 20);
  EXPECT_EQ(Put(inbox, SomeCommand()), Inbox::Refusal::kNone);
  EXPECT_EQ(Put(inbox, MessageCommand(StreamWritten{1, 5})), Inbox::Refusal::kNone);
  EXPECT_EQ(Put(inbox, MessageCommand(SetStreamLease{1, absl::Seconds(10)})),
            Inbox::Refusal::kNone);
  EXPECT_EQ(Put(inbox, MessageCommand(CloseStream{1})), Inbox::Refusal::kNone);
  EXPECT_EQ(Put(inbox, SomeCommand()), Inbox::Refusal::kFull);
}

std::size_t CountTakenInStall(Inbox& inbox) {
  return inbox.Take(Inbox::kUntilCommitted, absl::ZeroDuration()).commands.size();
}

TEST(Inbox, HeldCommandsStayUntilTheCommitEnds) {
  Inbox inbox(100, 1 << 20);
  Put(inbox, SomeCommand());
  inbox.PutEvent(Applied{1});
  EXPECT_EQ(CountTakenInStall(inbox), 0u);
  inbox.PutEvent(Committed{2});
  EXPECT_EQ(CountTakenInStall(inbox), 1u);
  Put(inbox, SomeCommand());
  EXPECT_EQ(CountTakenInStall(inbox), 0u);
}

TEST(Inbox, HeldCommandsAreTakenWheneverItIsHalfFull) {
  Inbox inbox(6, 100'000);
  for (int i = 0; i < 2; ++i) Put(inbox, SomeCommand());
  EXPECT_EQ(CountTakenInStall(inbox), 0u);
  std::thread client([&] { Put(inbox, SomeCommand()); });
  EXPECT_EQ(inbox.Take(Inbox::kUntilCommitted, kNever).commands.size(), 3u);
  client.join();
  Put(inbox, SomeCommand(40'000));
  EXPECT_EQ(CountTakenInStall(inbox), 0u);
  // It would have found the inbox empty, had the lane not held the other one.
  EXPECT_EQ(Put(inbox, SomeCommand(90'000)), Inbox::Refusal::kNone);
  EXPECT_EQ(CountTakenInStall(inbox), 2u);
}

TEST(Inbox, AClosedInboxTakesEventsOnly) {
  Inbox inbox(2, 1 << 20);
  inbox.Close();
  EXPECT_EQ(Put(inbox, SomeCommand()), Inbox::Refusal::kClosed);
  inbox.PutEvent(Committed{1});
  EXPECT_EQ(inbox.Take(1, kNever).events.size(), 1u);
}

TEST(Inbox, CommandsCanStayWhileEventsAreTaken) {
  Inbox inbox(2, 1 << 20);
  ASSERT_EQ(Put(inbox, SomeCommand()), Inbox::Refusal::kNone);
  inbox.PutEvent(Committed{1});
  const Inbox::Taken taken = inbox.Take(Inbox::kNoCommands, kNever);
  EXPECT_EQ(taken.events.size(), 1u);
  EXPECT_TRUE(taken.commands.empty());
  EXPECT_EQ(inbox.command_count(), 1u);
}

TEST(Inbox, EventsCommandsAndWakeEndAWait) {
  Inbox inbox(2, 1 << 20);
  for (int kind = 0; kind < 3; ++kind) {
    std::thread other([&] {
      if (kind == 0) inbox.PutEvent(Committed{1});
      if (kind == 1) {
        EXPECT_EQ(Put(inbox, SomeCommand()), Inbox::Refusal::kNone);
      }
      if (kind == 2) inbox.Wake();
    });
    const Inbox::Taken taken = inbox.Take(1, kNever);
    EXPECT_EQ(taken.events.size() + taken.commands.size(), kind == 2 ? 0u : 1u);
    other.join();
  }
}

TEST(Inbox, CommandsGatherWhileTheLaneWaitsForMore) {
  Inbox inbox(4, 1 << 20);
  ASSERT_EQ(Put(inbox, SomeCommand()), Inbox::Refusal::kNone);
  EXPECT_EQ(inbox.Take(2, absl::ZeroDuration()).commands.size(), 1u) << "it is awake: it takes all";
  ASSERT_EQ(Put(inbox, SomeCommand()), Inbox::Refusal::kNone);
  std::thread other([&] { EXPECT_EQ(Put(inbox, SomeCommand()), Inbox::Refusal::kNone); });
  EXPECT_EQ(inbox.Take(2, kNever).commands.size(), 2u);
  other.join();
}

TEST(Inbox, CommandsGatherUntilTheirBytesAreEnough) {
  Inbox inbox(4, 1 << 20);
  ASSERT_EQ(Put(inbox, SomeCommand(600)), Inbox::Refusal::kNone);
  std::thread other([&] { EXPECT_EQ(Put(inbox, SomeCommand(600)), Inbox::Refusal::kNone); });
  EXPECT_EQ(inbox.Take(4, kNever, 1'200).commands.size(), 2u);
  other.join();
}

TEST(Inbox, AnOutcomeEndsAWaitForOneCommand) {
  Inbox inbox(4, 1 << 20);
  std::thread other([&] { inbox.PutEvent(AttemptFinished{1, {}}); });
  EXPECT_EQ(inbox.Take(1, kNever).events.size(), 1u);
  other.join();
}

TEST(Inbox, GatheredOutcomesComeWithTheNextEvent) {
  Inbox inbox(4, 1 << 20);
  std::thread other([&] {
    inbox.PutEvent(AttemptFinished{1, {}});
    inbox.PutEvent(PushFinished{2, {}});
    inbox.PutEvent(Committed{1});
  });
  std::size_t events = 0;
  while (events < 3) events += inbox.Take(64, kNever).events.size();
  other.join();
}

TEST(Inbox, AFullInboxIsNotWaitedFor) {
  Inbox inbox(2, 1 << 20);
  ASSERT_EQ(Put(inbox, SomeCommand()), Inbox::Refusal::kNone);
  ASSERT_EQ(Put(inbox, SomeCommand()), Inbox::Refusal::kNone);
  std::thread other([&] { EXPECT_EQ(Put(inbox, SomeCommand()), Inbox::Refusal::kFull); });
  EXPECT_EQ(inbox.Take(4, kNever).commands.size(), 2u);
  other.join();
}

TEST(Inbox, ManyWritersLoseNothing) {
  constexpr int kWriters = 4;
  constexpr std::size_t kEach = 2'000;
  Inbox inbox(kWriters * kEach, std::size_t{1} << 30);
  std::vector<std::thread> writers;
  for (int w = 0; w < kWriters; ++w) {
    writers.emplace_back([&] {
      for (std::size_t i = 0; i < kEach; ++i)
        ASSERT_EQ(Put(inbox, SomeCommand()), Inbox::Refusal::kNone);
    });
  }
  std::size_t got = 0;
  while (got < kWriters * kEach) got += inbox.Take(1, kNever).commands.size();
  for (std::thread& writer : writers) writer.join();
  EXPECT_EQ(got, kWriters * kEach);
}

TEST(Inbox, ItsBytesLimitNeitherTheSizeOfACommandNorAcknowledgements) {
  Inbox inbox(100, 10'000);
  EXPECT_EQ(Put(inbox, SomeCommand(50'000)), Inbox::Refusal::kNone);
  EXPECT_EQ(Put(inbox, SomeCommand()), Inbox::Refusal::kFull);
  EXPECT_EQ(Put(inbox, MessageCommand(Acknowledge{.ids = {core::AckId()}})), Inbox::Refusal::kNone);
}

}  // namespace
}  // namespace sluice::engine
