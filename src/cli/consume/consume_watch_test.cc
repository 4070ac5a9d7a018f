// SPDX-License-Identifier: Apache-2.0
#include "cli/consume/consume_watch.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>

namespace sluice::cli::consume_watch_test {
namespace {

using When = PendingMessages::When;
constexpr consumer::Disposition kReturnedForTen{.kind = consumer::Disposition::Kind::kReturned,
                                                .delay = absl::Seconds(10)};

When At(int seconds) { return When() + std::chrono::seconds(seconds); }

void Handle(PendingMessages* pending, const std::string& id, consumer::Disposition disposition,
            When now) {
  pending->OnBegin(id);
  pending->OnEnd(now);
  pending->OnDisposition(id, disposition, now);
}

TEST(PendingMessages, MessageIsInProgressUntilItsCommandHasEndedAndItIsSettled) {
  PendingMessages pending;
  pending.OnBegin("a");
  pending.OnEnd(At(1));
  EXPECT_EQ(pending.IdleSince({}), std::nullopt);
  pending.OnDisposition("a", {}, At(2));
  EXPECT_EQ(pending.IdleSince(absl::Minutes(1)), At(2));
  pending.OnBegin("timed out");
  pending.OnDisposition("timed out", {}, At(3));
  EXPECT_EQ(pending.IdleSince({}), std::nullopt);
  pending.OnEnd(At(4));
  EXPECT_EQ(pending.IdleSince({}), At(4));
}

TEST(PendingMessages, ReturnedMessageIsAwaitedUntilItArrivesOrBothBackoffsHavePassed) {
  PendingMessages pending;
  Handle(&pending, "a", kReturnedForTen, At(1));
  Handle(&pending, "b", {}, At(2));
  EXPECT_EQ(pending.IdleSince(absl::Seconds(60)), At(71));
  Handle(&pending, "a", {.kind = consumer::Disposition::Kind::kDeadLettered}, At(12));
  EXPECT_EQ(pending.IdleSince(absl::Seconds(60)), At(12));
}

TEST(PendingMessages, BackoffOfTheServiceBeginsWhenAPauseReleasesTheMessage) {
  PendingMessages pending;
  Handle(&pending, "a", kReturnedForTen, At(1));
  EXPECT_EQ(pending.IdleSince(absl::Seconds(60), At(100)), At(160));
  Handle(&pending, "a", {}, At(101));
  EXPECT_EQ(pending.IdleSince(absl::Seconds(60), At(100)), At(101));
}

TEST(PendingMessages, MessageBeyondTheLimitIsAwaitedForItsWholeDelay) {
  PendingMessages pending;
  for (std::size_t i = 0; i < PendingMessages::kReturnedMax; ++i) {
    Handle(&pending, std::to_string(i), kReturnedForTen, At(1));
  }
  Handle(&pending, "more", kReturnedForTen, At(2));
  Handle(&pending, "more", {}, At(3));
  EXPECT_EQ(pending.IdleSince({}), At(12));
}

}  // namespace
}  // namespace sluice::cli::consume_watch_test
