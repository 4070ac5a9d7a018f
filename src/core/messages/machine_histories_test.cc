// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "base/testing/rounds.h"
#include "core/messages/machine.h"
#include "core/messages/testing/message_machine_harness.h"

// Random histories of several subscriptions on one topic, with streams, seeks, snapshots, dead
// letters, messages on disk, released messages, and restarts. For each subscription, the test
// tracks which messages are certainly done and which are certainly not: the first must never be
// delivered again, the others must all be delivered in the end, those of a key in order. The leases
// of one subscription have a model in subscription_model_test.cc. To repeat one history:
// SLUICE_SEED=n.

namespace sluice::core {
namespace {

using testing::kLease;
using testing::MessageMachineHarness;
using testing::TestMessage;
using testing::TestSnapshot;
using testing::TestSubscription;
using testing::TestTopic;

constexpr std::uint64_t kSeedsDefault = 1000;
constexpr int kSteps = 120;
constexpr std::size_t kSubscriptions = 3;

struct Coverage {
  int delivered = 0, acknowledged = 0, revived = 0, dead = 0, restarts = 0, loads = 0;
  int snapshots = 0, released = 0, streamed = 0;
};
Coverage coverage;  // NOLINT(*-avoid-non-const-global-variables): sums over all seeds

enum class Is : std::uint8_t { kOpen, kPerhaps, kDone };

struct Sent {
  std::string data;
  std::string key;
  bool is_marked = false;  // has the attribute that filters select
  Time time;
};

/// A lease as the test knows it; it may have ended already.
struct Lease {
  std::string owner;
  Time until;
};
struct Stream {
  ReceiverId id = 0;
  std::string owner;
};

/// The expected state of one subscription.
struct Known {
  SubscriptionConfig config;
  std::map<MessageSequence, Is> messages;
  std::map<MessageSequence, Lease> leases;
  std::vector<DeliveredMessage> out;  // recently delivered
  std::vector<Stream> streams;
  bool was_sought = false;
};

class History {
 public:
  explicit History(std::uint64_t seed) : random_(seed) {
    topic_ = harness_.MakeTopic("top").incarnation;
    harness_.MakeTopic("dead");
    harness_.MakeSubscription("letters", "dead");
    for (std::size_t i = 0; i < kSubscriptions; ++i) {
      SubscriptionConfig& config = known_[i].config;
      config.is_ordered = Chance(2);
      config.is_exactly_once = Chance(3);
      config.retains_acked = Chance(3);
      if (Chance(3)) config.filter = "attributes:mark";
      if (Chance(2)) config.dead_letters = DeadLetterPolicy{TestTopic("dead"), 5};
      if (Chance(4)) config.retry = MessageRetryPolicy{absl::Seconds(1), absl::Seconds(4)};
      harness_.MakeSubscription(NameOf(i), "top", config);
    }
  }

  void Run() {
    for (int step = 0; step < kSteps && !::testing::Test::HasFailure(); ++step) {
      Step();
      CollectStreams();
    }
    if (::testing::Test::HasFailure()) return;
    Finish();
    coverage.loads += harness_.loads();
    coverage.released +=
        std::ranges::any_of(harness_.ledger().extents(),
                            [](const auto& each) { return each.second.first_kept > 1; })
            ? 1
            : 0;
  }

 private:
  bool Chance(int one_in) { return Below(static_cast<std::uint64_t>(one_in)) == 0; }
  std::uint64_t Below(std::uint64_t bound) { return random_() % bound; }
  static std::string NameOf(std::size_t i) { return "sub" + std::to_string(i); }
  bool Wants(const Known& sub, const Sent& message) const {
    return sub.config.filter.empty() || message.is_marked;
  }
  const Sent& At(MessageSequence sequence) const { return sent_[sequence - 1]; }

  void Step() {
    step_began_ = harness_.now();
    const std::size_t i = Below(kSubscriptions);
    switch (Below(18)) {
      case 0:
      case 1:
      case 2:
        return Publish();
      case 3:
      case 4:
        return Receive(i, harness_.Pull(NameOf(i), 1 + Below(6)), NewOwner());
      case 5:
      case 6:
      case 7:
        return Acknowledge(i);
      case 8:
      case 16:
      case 17:
        return Nack(i);
      case 9:
        return OpenOrClose(i);
      case 10:
        return harness_.RunFor(absl::Milliseconds(static_cast<int>(Below(9000))));
      case 11:
        return Restart();
      case 12:
        return harness_.ledger().DropFromMemory();
      case 13:
        return Chance(3) ? SeekToTime(i) : Publish();
      case 14:
        return TakeSnapshot(i);
      default:
        return SeekToSnapshot(i);
    }
  }

  void Publish() {
    std::vector<TestMessage> messages(1 + Below(4));
    for (TestMessage& each : messages) {
      static constexpr std::array<const char*, 3> kKeys = {"", "a", "b"};
      sent_.push_back(
          {std::to_string(sent_.size() + 1), kKeys.at(Below(3)), Chance(2), harness_.now()});
      each.data = sent_.back().data;
      each.key = sent_.back().key;
      if (sent_.back().is_marked) each.attributes.emplace_back("mark", "");
      for (Known& sub : known_) {
        sub.messages[sent_.size()] = Wants(sub, sent_.back()) ? Is::kOpen : Is::kDone;
      }
    }
    const MessageSequence first = harness_.Publish("top", messages);
    EXPECT_EQ(first + messages.size() - 1, sent_.size());
  }

  std::string NewOwner() { return "receiver" + std::to_string(++owners_); }

  // Collects the messages of `owner` and of all streams, in the order of delivery.
  void Receive(std::size_t i, const std::vector<DeliveredMessage>& messages = {},
               const std::string& owner = "") {
    std::vector<std::pair<DeliveredMessage, std::string>> all;
    all.reserve(messages.size());
    for (const DeliveredMessage& each : messages) all.emplace_back(each, owner);
    for (const Stream& stream : known_.at(i).streams) {
      for (const DeliveredMessage& each : harness_.Take(stream.id)) {
        all.emplace_back(each, stream.owner);
        ++coverage.streamed;
      }
    }
    std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) {
      return a.first.token.generation < b.first.token.generation;
    });
    for (const auto& [each, puller] : all) ReceiveOne(known_.at(i), each, puller);
  }

  void ReceiveOne(Known& sub, const DeliveredMessage& each, const std::string& owner) {
    const MessageSequence at = each.token.sequence;
    ASSERT_EQ(each.view().data(), At(at).data);
    ASSERT_EQ(each.view().ordering_key(), At(at).key);
    ASSERT_NE(sub.messages.at(at), Is::kDone) << at << " came again";
    ++coverage.delivered;
    if (sub.config.is_ordered && !At(at).key.empty()) CheckOrder(sub, at, owner);
    sub.leases[at] = {owner, harness_.now() + kLease};
    // From here on, the limit of attempts may make it a dead letter at any time.
    if (sub.config.dead_letters && each.attempt >= 5) sub.messages[at] = Is::kPerhaps;
    ASSERT_LE(each.attempt, sub.config.dead_letters ? 5 : 0);
    sub.out.push_back(each);
    if (sub.out.size() > 40) sub.out.erase(sub.out.begin());
  }

  // A message may be delivered only when all earlier ones of its key are done or leased to the same
  // owner.
  void CheckOrder(const Known& sub, MessageSequence at, const std::string& owner) {
    for (MessageSequence each = 1; each < at; ++each) {
      if (At(each).key != At(at).key || sub.messages.at(each) != Is::kOpen) continue;
      const auto lease = sub.leases.find(each);
      ASSERT_TRUE(lease != sub.leases.end()) << at << " came before " << each;
      ASSERT_EQ(lease->second.owner, owner) << at << " and " << each << " are with two";
      ASSERT_GT(lease->second.until, step_began_) << at << " came before " << each;
    }
  }

  std::vector<DeliveredMessage> Some(const Known& sub) {
    std::vector<DeliveredMessage> some;
    for (const DeliveredMessage& each : sub.out) {
      if (Chance(3)) some.push_back(each);
    }
    return some;
  }

  void Acknowledge(std::size_t i) {
    Known& sub = known_.at(i);
    const std::vector<DeliveredMessage> some = Some(sub);
    if (some.empty()) return;
    const std::vector<AckOutcome> outcomes = harness_.Acknowledge(NameOf(i), some);
    // In the order of the messages, as the machine applies them.
    std::vector<std::size_t> order(some.size());
    for (std::size_t k = 0; k < order.size(); ++k) order[k] = k;
    std::sort(order.begin(), order.end(), [&](std::size_t a, std::size_t b) {
      return some[a].token.sequence < some[b].token.sequence;
    });
    for (const std::size_t k : order) {
      if (outcomes[k] != AckOutcome::kDone) continue;
      ++coverage.acknowledged;
      const MessageSequence at = some[k].token.sequence;
      const bool may_be_kept_back = sub.config.is_ordered && !At(at).key.empty() &&
                                    !sub.config.is_exactly_once && HasEarlier(sub, at);
      sub.messages[at] = may_be_kept_back ? Is::kPerhaps : Is::kDone;
    }
  }
  bool HasEarlier(const Known& sub, MessageSequence at) const {
    for (MessageSequence each = 1; each < at; ++each) {
      if (At(each).key == At(at).key && sub.messages.at(each) != Is::kDone) return true;
    }
    return false;
  }

  void Nack(std::size_t i) {
    const std::vector<DeliveredMessage> some = Chance(2) ? known_.at(i).out : Some(known_.at(i));
    if (some.empty()) return;
    const std::vector<AckOutcome> outcomes = harness_.Nack(NameOf(i), some);
    for (std::size_t k = 0; k < some.size(); ++k) {
      if (outcomes[k] == AckOutcome::kDone) known_.at(i).leases.erase(some[k].token.sequence);
    }
  }

  void OpenOrClose(std::size_t i) {
    Known& sub = known_.at(i);
    if (!sub.streams.empty() && Chance(2)) {
      harness_.machine().CloseStream(sub.streams.back().id);
      sub.streams.pop_back();
      return;
    }
    StreamRequest request{.lease = kLease,
                          .outstanding_max = static_cast<std::int64_t>(1 + Below(5))};
    if (Chance(2)) request.client_id = "client";
    if (Chance(3)) request.outstanding_bytes = 30;
    // Only one of a client's open streams has the keys that the client owned before.
    const bool has_keys =
        !request.client_id.empty() &&
        std::ranges::find(sub.streams, request.client_id, &Stream::owner) == sub.streams.end();
    sub.streams.push_back({harness_.OpenStream(NameOf(i), request)->stream,
                           has_keys ? request.client_id : NewOwner()});
  }
  void CollectStreams() {
    for (std::size_t i = 0; i < kSubscriptions; ++i) Receive(i);
  }

  void Restart() {
    ++coverage.restarts;
    harness_.Restart();
    if (Chance(2)) harness_.ledger().SetBatchesPerLoad(1 + Below(3));
    for (Known& sub : known_) {
      sub.streams.clear();
      sub.leases.clear();  // with exactly-once they stay open, but their owner is gone
    }
    harness_.Settle();
  }

  void RestartFrom(Known& sub) {
    sub.leases.clear();
    sub.was_sought = true;
  }

  void SeekToTime(std::size_t i) {
    Known& sub = known_.at(i);
    const Time time = sent_.empty() ? harness_.now() : At(1 + Below(sent_.size())).time;
    ASSERT_TRUE(harness_.SeekToTime(NameOf(i), time).ok());
    for (auto& [at, is] : sub.messages) {
      if (!Wants(sub, At(at))) continue;
      if (At(at).time < time) {
        is = Is::kDone;
      } else if (sub.config.retains_acked) {
        coverage.revived += is == Is::kDone ? 1 : 0;
        is = Is::kOpen;
      }
    }
    RestartFrom(sub);
  }

  void TakeSnapshot(std::size_t i) {
    const std::string id = "snap" + std::to_string(Below(2));
    if (snapshots_.erase(id) > 0) {
      ASSERT_TRUE(harness_.machine().DeleteSnapshot(TestSnapshot(id)).ok());
      return harness_.Settle();
    }
    ASSERT_TRUE(harness_.CreateSnapshot(id, NameOf(i)).ok());
    ++coverage.snapshots;
    std::map<MessageSequence, Is>& messages = snapshots_[id];
    messages = known_.at(i).messages;
    // Filtered messages may be done or not, and another filter may match them.
    for (auto& [at, is] : messages) {
      if (!Wants(known_.at(i), At(at))) is = Is::kPerhaps;
    }
  }

  void SeekToSnapshot(std::size_t i) {
    if (snapshots_.empty()) return;
    Known& sub = known_.at(i);
    const auto& [id, messages] = *snapshots_.begin();
    ASSERT_TRUE(harness_.SeekToSnapshot(NameOf(i), id).ok());
    for (auto& [at, is] : sub.messages) {
      if (!Wants(sub, At(at))) continue;
      const auto then = messages.find(at);
      const Is was = is;
      is = then == messages.end() ? Is::kOpen : then->second;
      coverage.revived += was == Is::kDone && is == Is::kOpen ? 1 : 0;
    }
    RestartFrom(sub);
  }

  // Receives everything that is left: no message that is certainly not done may be missing.
  void Finish() {
    for (const auto& [id, messages] : snapshots_) {
      ASSERT_TRUE(harness_.machine().DeleteSnapshot(TestSnapshot(id)).ok());
    }
    for (std::size_t i = 0; i < kSubscriptions; ++i) {
      Known& sub = known_.at(i);
      for (const Stream& stream : sub.streams) harness_.machine().CloseStream(stream.id);
      sub.streams.clear();
    }
    for (std::size_t i = 0; i < kSubscriptions && !::testing::Test::HasFailure(); ++i) Drain(i);
    harness_.RunFor(absl::Seconds(20));
    bool retains = false;
    for (std::size_t i = 0; i < kSubscriptions; ++i) {
      ASSERT_EQ(harness_.Stats(NameOf(i)).backlog, 0u) << NameOf(i);
      ASSERT_EQ(harness_.Stats(NameOf(i)).held, 0u) << NameOf(i);
      for (const auto& [at, is] : known_.at(i).messages) {
        ASSERT_NE(is, Is::kOpen) << NameOf(i) << " never got " << at;
      }
      retains = retains || known_.at(i).config.retains_acked;
    }
    if (!retains) {
      ASSERT_EQ(harness_.ledger().StoredCount(topic_), 0u);
    }
    CheckGraves();
  }

  void Drain(std::size_t i) {
    Known& sub = known_.at(i);
    for (int round = 0; round < 300; ++round) {
      const auto messages = harness_.Pull(NameOf(i));
      Receive(i, messages, NewOwner());
      if (::testing::Test::HasFailure()) return;
      const auto outcomes = harness_.Acknowledge(NameOf(i), messages);
      for (std::size_t k = 0; k < messages.size(); ++k) {
        ASSERT_EQ(outcomes[k], AckOutcome::kDone);
        sub.messages[messages[k].token.sequence] = Is::kDone;
      }
      if (messages.empty() && harness_.Stats(NameOf(i)).backlog == 0) return;
      if (messages.empty()) harness_.RunFor(absl::Seconds(1));
    }
  }

  // Each dead letter comes from a subscription with a dead letter policy, and there is only one.
  void CheckGraves() {
    std::map<std::string, int> letters;
    for (int round = 0; round < 100; ++round) {
      const auto messages = harness_.Pull("letters");
      if (messages.empty()) break;
      for (const DeliveredMessage& each : messages) {
        const auto source = each.view().FindAttribute("CloudPubSubDeadLetterSourceSubscription");
        ASSERT_TRUE(source.has_value());
        ++letters[std::string(*source) + "/" + std::string(each.view().data())];
        ++coverage.dead;
      }
      harness_.Acknowledge("letters", messages);
    }
    for (const auto& [letter, count] : letters) {
      const Known& sub = known_.at(static_cast<std::size_t>(letter[3] - '0'));
      ASSERT_TRUE(sub.config.dead_letters.has_value()) << letter;
      if (!sub.was_sought) {
        ASSERT_EQ(count, 1) << letter;
      }
    }
  }

  std::mt19937_64 random_;
  MessageMachineHarness harness_;
  Incarnation topic_ = 0;
  std::vector<Sent> sent_;
  int owners_ = 0;
  Time step_began_;  // streams got their messages at this time or later
  std::array<Known, kSubscriptions> known_;
  std::map<std::string, std::map<MessageSequence, Is>> snapshots_;
};

TEST(MessageHistories, LoseAndRepeatNothing) {
  const SeedRange seeds(kSeedsDefault);
  for (std::uint64_t seed = seeds.first; seed < seeds.end; ++seed) {
    History(seed).Run();
    ASSERT_FALSE(HasFailure()) << "run again with SLUICE_SEED=" << seed;
  }
  if (seeds.count() < kSeedsDefault) return;
  // About a third of what the default seeds reach.
  EXPECT_GT(coverage.delivered, 60'000);
  EXPECT_GT(coverage.streamed, 10'000);
  EXPECT_GT(coverage.acknowledged, 3000);
  EXPECT_GT(coverage.revived, 2000);
  EXPECT_GT(coverage.dead, 20);
  EXPECT_GT(coverage.restarts, 2000);
  EXPECT_GT(coverage.loads, 10'000);
  EXPECT_GT(coverage.snapshots, 1000);
  EXPECT_GT(coverage.released, 90);
}

}  // namespace
}  // namespace sluice::core
