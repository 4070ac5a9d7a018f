// SPDX-License-Identifier: Apache-2.0
// Tests the release of gaps where a pass takes several rounds of the maintenance. Each new gap
// costs a step for every snapshot, so a few thousand messages are enough for that.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "base/testing/rounds.h"
#include "core/messages/testing/message_machine_harness.h"

namespace sluice::core::release_test {
namespace {

using testing::TestSnapshot;
using testing::TestSubscription;
using testing::TestTopic;

constexpr MessageSequence kMessages = 2000;
constexpr int kSnapshots = 100;
/// Enough rounds to finish the current pass and a further one.
constexpr int kRoundsOfTwoPasses = 12;

/// A topic, and a model of who needs which of its messages. At first, the subscription "sub" and
/// all snapshots need the messages with odd sequences.
class Gaps {
 public:
  Gaps() {
    h_.DisableChecks();
    h_.machine().BeginIds(1);
    topic_ = h_.MakeTopic("top").incarnation;
    Subscribe("sub");
    Publish(kMessages);
    Acknowledge("sub", [](MessageSequence each) { return each % 2 == 0; });
    for (int i = 0; i < kSnapshots; ++i) CreateSnapshot("snap" + std::to_string(i), "sub");
    Round();  // leaves the new messages for the next round
  }

  void Subscribe(const std::string& name) {
    h_.MakeSubscription(name, "top");
    subscriptions_[name] = Done(end() + 1, true);
  }
  void Publish(MessageSequence count) {
    h_.Publish("top", testing::Messages(static_cast<int>(count)));
    is_released_.resize(is_released_.size() + count);
  }
  /// Pulls the whole backlog, acknowledges the chosen messages, and nacks the others.
  template <typename IsChosen>
  void Acknowledge(const std::string& name, IsChosen is_chosen) {
    Done& done = subscriptions_.at(name);
    done.resize(end() + 1);
    const std::vector<DeliveredMessage> pulled = h_.Pull(name, end());
    ASSERT_EQ(std::ssize(pulled), std::count(done.begin() + 1, done.end(), false));
    std::vector<DeliveredMessage> chosen;
    std::vector<DeliveredMessage> others;
    for (const DeliveredMessage& each : pulled) {
      done[each.token.sequence] = is_chosen(each.token.sequence);
      (done[each.token.sequence] ? chosen : others).push_back(each);
    }
    if (!chosen.empty()) h_.Acknowledge(name, chosen);
    if (!others.empty()) h_.Nack(name, others);
  }
  void CreateSnapshot(const std::string& name, const std::string& subscription) {
    DeleteSnapshot(name);
    ASSERT_TRUE(h_.CreateSnapshot(name, subscription).ok());
    snapshots_[name] = subscriptions_.at(subscription);
  }
  void DeleteSnapshot(const std::string& name) {
    if (snapshots_.erase(name) == 0) return;
    ASSERT_TRUE(h_.machine().DeleteSnapshot(TestSnapshot(name)).ok());
  }
  void Seek(const std::string& subscription, const std::string& snapshot) {
    if (!snapshots_.contains(snapshot)) return;
    ASSERT_TRUE(h_.SeekToSnapshot(subscription, snapshot).ok());
    subscriptions_.at(subscription) = snapshots_.at(snapshot);
  }
  /// Lets the subscription retain acknowledged messages, from its oldest unacknowledged one on.
  void Retain(const std::string& name) {
    const auto change = [](SubscriptionConfig config) -> StatusOr<SubscriptionConfig> {
      config.retains_acked = true;
      return config;
    };
    ASSERT_TRUE(h_.machine().UpdateSubscription(TestSubscription(name), change, h_.now()).ok());
  }
  /// Seeks to the beginning, which brings back all retained messages that are still stored.
  void Replay(const std::string& name) {
    ASSERT_TRUE(h_.SeekToTime(name, absl::UnixEpoch()).ok());
    subscriptions_.at(name) = is_released_;
  }
  void Restart() {
    const MessageId next_id = h_.machine().next_id();
    h_.Restart();
    h_.machine().BeginIds(next_id);
    Round();
  }

  /// Runs the maintenance once, and checks that it releases no needed message.
  void Round() {
    h_.Skip(MessageLimits().maintenance_interval);
    h_.Settle();
    for (MessageSequence each = 1; each <= end(); ++each) {
      const bool is_released = h_.machine().IsReleased(topic_, each);
      ASSERT_TRUE(is_released || !is_released_[each]) << each << " is no longer released";
      is_released_[each] = is_released;
      ASSERT_FALSE(is_released && IsNeeded(each)) << each << " was released too early";
    }
  }
  void Rounds(int count) {
    for (int i = 0; i < count; ++i) Round();
  }
  /// The number of messages that nobody needs, but that the last round has not released.
  [[nodiscard]] std::size_t CountUnreleased() const {
    std::size_t count = 0;
    for (MessageSequence each = 1; each <= end(); ++each)
      count += is_released_[each] || IsNeeded(each) ? 0 : 1;
    return count;
  }
  [[nodiscard]] bool IsReleased(MessageSequence sequence) const { return is_released_[sequence]; }
  MessageMachine& machine() { return h_.machine(); }

 private:
  using Done = std::vector<bool>;  // by sequence; messages beyond its end are not done

  [[nodiscard]] MessageSequence end() const { return is_released_.size() - 1; }
  [[nodiscard]] bool IsNeeded(MessageSequence sequence) const {
    const auto needs = [sequence](const auto& keeper) {
      return sequence >= keeper.second.size() || !keeper.second[sequence];
    };
    return std::ranges::any_of(subscriptions_, needs) || std::ranges::any_of(snapshots_, needs);
  }

  testing::MessageMachineHarness h_;
  Incarnation topic_ = 0;
  std::map<std::string, Done> subscriptions_;
  std::map<std::string, Done> snapshots_;
  std::vector<bool> is_released_{false};
};

TEST(ReleasePasses, ARoundReleasesSomeGapsAndTheNextContinues) {
  Gaps gaps;
  int rounds = 0;
  for (std::size_t left = kMessages / 2; left > 0; ++rounds) {
    gaps.Round();
    ASSERT_LT(gaps.CountUnreleased(), left);
    left = gaps.CountUnreleased();
  }
  EXPECT_EQ(rounds, 4) << "1,000 gaps take about 100 steps each, and a round has 30,000";
}

TEST(ReleasePasses, APassReturnsToOldMessagesAlthoughNewGapsArriveFaster) {
  Gaps gaps;
  gaps.Round();
  ASSERT_FALSE(gaps.IsReleased(3));
  for (int round = 0; round < kRoundsOfTwoPasses && !gaps.IsReleased(3); ++round) {
    gaps.Publish(kMessages / 2);
    gaps.Acknowledge("sub", [](MessageSequence each) { return each % 2 == 0 || each == 3; });
    for (int i = 0; i < kSnapshots; ++i) gaps.CreateSnapshot("snap" + std::to_string(i), "sub");
    gaps.Round();
  }
  EXPECT_TRUE(gaps.IsReleased(3));
}

TEST(ReleasePasses, ARetentionThatBeginsDuringAPassKeepsTheRest) {
  Gaps gaps;
  gaps.Round();
  const std::size_t left = gaps.CountUnreleased();
  ASSERT_GT(left, 0u);
  gaps.Retain("sub");
  gaps.Rounds(2);
  EXPECT_EQ(gaps.CountUnreleased(), left);
  gaps.Replay("sub");
  gaps.Acknowledge("sub", [](MessageSequence) { return true; });
}

TEST(ReleasePasses, AGapIsReleasedOnlyUpToTheFirstRetainedMessage) {
  Gaps gaps;
  gaps.Subscribe("late");
  gaps.Retain("late");
  gaps.Publish(10);
  gaps.Acknowledge("late", [](MessageSequence) { return true; });
  gaps.Acknowledge("sub", [](MessageSequence each) { return each % 2 == 0 || each > kMessages; });
  for (int i = 0; i < kSnapshots; ++i) gaps.DeleteSnapshot("snap" + std::to_string(i));
  gaps.Rounds(3);
  EXPECT_TRUE(gaps.IsReleased(kMessages));
  EXPECT_EQ(gaps.CountUnreleased(), 10u);
}

TEST(ReleasePasses, APassContinuesAfterItsTopicAndSubscriptionAreDeleted) {
  Gaps gaps;
  gaps.Round();
  ASSERT_GT(gaps.CountUnreleased(), 0u);
  ASSERT_TRUE(gaps.machine().DeleteTopic(TestTopic("top")).ok());
  ASSERT_TRUE(gaps.machine().DeleteSubscription(TestSubscription("sub")).ok());
  gaps.Rounds(3);
  EXPECT_EQ(gaps.CountUnreleased(), 0u);
}

TEST(ReleasePasses, RandomChangesBetweenRoundsReleaseNothingEarlyAndKeepNothingForGood) {
  const SeedRange seeds(6, /*cost=*/20);
  for (std::uint64_t seed = seeds.first; seed < seeds.end; ++seed) {
    std::mt19937_64 random(seed);
    Gaps gaps;
    gaps.Subscribe("late");
    for (int change = 0; change < 25 && !HasFailure(); ++change) {
      const std::string subscription = random() % 2 == 0 ? "sub" : "late";
      const std::string snapshot = "snap" + std::to_string(random() % 3);
      const MessageSequence prefix = random() % kMessages;
      switch (random() % 10) {
        case 0:
          gaps.Publish(1 + random() % 100);
          break;
        case 1:
        case 2:
          gaps.Acknowledge(subscription, [&](MessageSequence) { return random() % 3 == 0; });
          break;
        case 3:  // the oldest needed message moves, perhaps beyond the position of the pass
          gaps.Acknowledge(subscription, [&](MessageSequence each) { return each < prefix; });
          [[fallthrough]];
        case 4:
          for (int i = static_cast<int>(random() % 2); i < kSnapshots; ++i)
            gaps.CreateSnapshot("snap" + std::to_string(i), subscription);
          break;
        case 5:
          gaps.CreateSnapshot(snapshot, subscription);
          break;
        case 6:
          gaps.DeleteSnapshot(snapshot);
          break;
        case 7:
          gaps.Restart();
          break;
        default:
          gaps.Seek(subscription, snapshot);
      }
      if (random() % 4 == 0) gaps.Round();
    }
    for (int i = 0; i < kRoundsOfTwoPasses && gaps.CountUnreleased() > 0; ++i) gaps.Round();
    EXPECT_EQ(gaps.CountUnreleased(), 0u);
    ASSERT_FALSE(HasFailure()) << "run again with SLUICE_SEED=" << seed;
  }
}

}  // namespace
}  // namespace sluice::core::release_test
