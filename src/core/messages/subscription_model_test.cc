// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "base/testing/rounds.h"
#include "core/messages/testing/subscription_model.h"

// Random histories of one subscription, compared with a simple model. To repeat one history:
// SLUICE_SEED=n.

namespace sluice::core {
namespace {

using testing::SubscriptionCoverage;
using testing::SubscriptionMachineHarness;
using testing::SubscriptionModel;

constexpr std::uint64_t kSeedsDefault = 2000;
constexpr int kSteps = 120;
/// Coarse, so that calls often come at the very moment a lease ends.
constexpr Duration kTick = absl::Milliseconds(100);

SubscriptionCoverage coverage;  // NOLINT(*-avoid-non-const-global-variables): sums over all seeds

DeliveryConfig RandomConfig(std::mt19937_64& random) {
  DeliveryConfig config;
  config.is_ordered = random() % 2 == 0;
  config.is_exactly_once = random() % 2 == 0;
  if (random() % 2 == 0) {
    config.retry = MessageRetryPolicy{absl::Milliseconds(500), absl::Seconds(3)};
  }
  if (random() % 2 == 0) config.delivery_attempts_max = 5;
  config.is_one_at_a_time = config.is_ordered && random() % 3 == 0;
  return config;
}

class History {
 public:
  explicit History(std::uint64_t seed)
      : random_(seed),
        config_(RandomConfig(random_)),
        harness_(config_),
        model_(config_, harness_, coverage) {}

  void Run() {
    for (int i = 0; i < kSteps && !::testing::Test::HasFailure(); ++i) Step();
    Drain();
  }

 private:
  std::uint64_t Below(std::uint64_t bound) { return random_() % bound; }

  void Step() {
    switch (Below(12)) {
      case 0:
      case 1:
        for (std::uint64_t i = Below(4); i > 0; --i) Publish();
        break;
      case 2:
      case 3:
      case 4:
        Pull(1 + Below(3), Below(2) == 0 ? 1 + Below(4) : 1000);
        break;
      case 5:
      case 6:
        Acknowledge();
        break;
      case 7:
      case 8:
        Modify();
        break;
      case 9:
      case 10:
        Elapse();
        break;
      default:
        if (Below(2) == 0) {
          Restart();
        } else if (Below(4) == 0) {
          Drop();
        } else if (config_.is_ordered && Below(3) == 0) {
          SwitchOneAtATime();
        }
    }
    ASSERT_EQ(harness_.dead_letters(), model_.dead_letters);
    Invariants all;
    harness_.machine().Verify(all);
    ASSERT_TRUE(all.ok()) << all.Result("the subscription");
  }

  void Publish() {
    const bool is_keyed = Below(3) != 0;
    const std::string key = is_keyed ? fmt::format("k{}", Below(3)) : "";
    model_.Published(harness_.Publish(key, Below(8) != 0));
  }

  void Pull(ReceiverId receiver, std::size_t max) {
    const std::vector<MessageSequence> expected = model_.Deliverable(receiver, now_);
    const Duration lease = kTick * (1 + Below(40));
    const auto got = harness_.machine().Pull({max, lease, receiver}, now_);
    ASSERT_LE(got.size(), std::min(max, expected.size()));
    // The machine may order keys as it likes, but not the messages of a key.
    std::map<std::string, std::vector<MessageSequence>> by_key;
    for (const MessageSequence each : expected) by_key[harness_.key(each)].push_back(each);
    for (const Delivery& each : got) {
      const MessageSequence sequence = each.token.sequence;
      auto& left = by_key[harness_.key(sequence)];
      const auto found = std::find(left.begin(), left.end(), sequence);
      ASSERT_NE(found, left.end()) << sequence << " may not go";
      const bool is_ordered = config_.is_ordered && !harness_.key(sequence).empty();
      if (is_ordered) {
        ASSERT_EQ(found, left.begin()) << sequence << " is not its key's first";
      }
      left.erase(found);
      model_.Leased(each, receiver, now_ + lease);
      tokens_.push_back(each.token);
      ++coverage.deliveries;
    }
    if (got.size() == max) return;
    for (const auto& [key, left] : by_key) {
      if (left.empty()) continue;
      ASSERT_TRUE(config_.is_ordered && !key.empty() && model_.IsNarrow(key))
          << left.front() << " did not go";
      ++coverage.narrowed;
    }
  }

  LeaseToken AnyToken() {
    // Mostly recent leases, and sometimes an old one.
    const std::size_t reach =
        Below(4) == 0 ? tokens_.size() : std::min<std::size_t>(8, tokens_.size());
    return tokens_[tokens_.size() - 1 - Below(reach)];
  }

  void Acknowledge() {
    if (tokens_.empty()) return;
    std::set<std::pair<MessageSequence, LeaseGeneration>> some;
    for (std::uint64_t i = Below(4); i > 0; --i) {
      const LeaseToken token = AnyToken();
      some.emplace(token.sequence, token.generation);
    }
    std::vector<LeaseToken> tokens;
    tokens.reserve(some.size());
    for (const auto& [sequence, generation] : some) tokens.push_back({sequence, generation});
    std::vector<AckOutcome> expected;
    for (const LeaseToken& each : tokens) {
      expected.push_back(model_.Acknowledge(each, now_));
      coverage.stale += expected.back() == AckOutcome::kStale;
      coverage.unordered += expected.back() == AckOutcome::kUnordered;
    }
    std::reverse(tokens.begin(), tokens.end());
    std::reverse(expected.begin(), expected.end());
    ASSERT_EQ(harness_.machine().Acknowledge(tokens, now_), expected);
  }

  void Modify() {
    if (tokens_.empty()) return;
    const LeaseToken token = AnyToken();
    const Duration extension = kTick * (Below(2) == 0 ? 0 : 1 + Below(40));
    const bool is_running = model_.ModifyDeadline(token, extension, now_);
    ASSERT_EQ(harness_.machine().ModifyDeadline(token, extension, now_), is_running);
  }

  void Elapse() {
    const Duration duration = kTick * Below(30);
    if (Below(4) == 0) {
      now_ += duration;  // the next call comes before Advance
    } else {
      RunFor(duration);
    }
  }

  void RunFor(Duration duration) {
    now_ += duration;
    model_.Advance(now_);
    harness_.machine().Advance(now_);
    ASSERT_GT(harness_.machine().NextDeadline(now_), now_);
  }

  void Restart() {
    ++coverage.restarts;
    harness_.Restart();
    model_.Restart();
    for (MessageSequence each = 1; each <= harness_.End(); ++each) {
      if (!harness_.is_wanted(each)) continue;
      ASSERT_EQ(harness_.machine().done().Contains(each), model_.IsDone(each)) << each;
    }
  }

  void SwitchOneAtATime() {
    config_.is_one_at_a_time = !config_.is_one_at_a_time;
    harness_.SetConfig(config_);
    model_.RecordKeyLeases();
    coverage.switched += harness_.machine().leased_count() > 0;
  }

  void Drop() {
    const MessageSequence last = Below(harness_.End() + 1);
    const SequenceRange range{Below(2) == 0 ? 1 : 1 + Below(last + 1), last};
    harness_.machine().Drop(range);
    model_.Drop(range);
    ++coverage.dropped;
  }

  /// One receiver acknowledges everything that is left.
  void Drain() {
    for (int round = 0; round < 200 && !::testing::Test::HasFailure(); ++round) {
      const std::size_t from = tokens_.size();
      Pull(9, 1000);
      const std::vector<LeaseToken> tokens(tokens_.begin() + static_cast<std::ptrdiff_t>(from),
                                           tokens_.end());
      // In the order of the messages, as the machine applies them.
      std::vector<LeaseToken> sorted = tokens;
      std::sort(sorted.begin(), sorted.end(),
                [](const LeaseToken& a, const LeaseToken& b) { return a.sequence < b.sequence; });
      for (const LeaseToken& each : sorted) model_.Acknowledge(each, now_);
      static_cast<void>(harness_.machine().Acknowledge(tokens, now_));
      if (harness_.machine().held_count() == 0 && tokens.empty()) break;
      const Time next = harness_.machine().NextDeadline(now_);
      if (next != absl::InfiniteFuture()) RunFor(next - now_);
    }
    if (::testing::Test::HasFailure()) return;
    EXPECT_EQ(harness_.machine().held_count(), 0u);
    EXPECT_EQ(harness_.machine().done().NextMissing(1), harness_.End() + 1);
    EXPECT_LE(harness_.machine().done().range_count(), 1u);
    EXPECT_EQ(harness_.machine().NextDeadline(now_), absl::InfiniteFuture());
  }

  std::mt19937_64 random_;
  DeliveryConfig config_;
  SubscriptionMachineHarness harness_;
  SubscriptionModel model_;
  Time now_ = absl::FromUnixSeconds(1'700'000'000);
  std::vector<LeaseToken> tokens_;
};

TEST(SubscriptionModel, RandomHistoriesAgreeWithTheModel) {
  const SeedRange seeds(kSeedsDefault);
  for (std::uint64_t seed = seeds.first; seed < seeds.end; ++seed) {
    History(seed).Run();
    ASSERT_FALSE(HasFailure()) << "run again with SLUICE_SEED=" << seed;
  }
  if (seeds.count() < kSeedsDefault) return;
  // About a third of what the default seeds reach.
  EXPECT_GT(coverage.deliveries, 50'000);
  EXPECT_GT(coverage.redeliveries, 25'000);
  EXPECT_GT(coverage.done, 15'000);
  EXPECT_GT(coverage.kept_back, 400);
  EXPECT_GT(coverage.unordered, 400);
  EXPECT_GT(coverage.stale, 10'000);
  EXPECT_GT(coverage.expired, 20'000);
  EXPECT_GT(coverage.dead, 500);
  EXPECT_GT(coverage.restarts, 3000);
  EXPECT_GT(coverage.restored_leases, 6000);
  EXPECT_GT(coverage.restored_kept, 30);
  EXPECT_GT(coverage.dropped, 800);
  EXPECT_GT(coverage.late, 100);
  EXPECT_GT(coverage.narrowed, 100);
  EXPECT_GT(coverage.taken, 10'000);
  EXPECT_GT(coverage.switched, 200);
}

}  // namespace
}  // namespace sluice::core
