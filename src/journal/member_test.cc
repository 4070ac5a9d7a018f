// SPDX-License-Identifier: Apache-2.0
// Times and refusals. Random orders of events are for the simulator.
#include "journal/member.h"

#include <fmt/ranges.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "env/virtual_clock.h"
#include "journal/refusals.h"

namespace sluice::journal {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

struct Topic : env::Random {
  std::uint64_t Bits() override { return ids += 2; }

  env::VirtualClock clock{absl::UnixEpoch()};
  std::vector<std::string> records;
  Offset first = 0;
  bool has_one_replica = false;  // appends fail but can be read, as in Kafka before 3.7
  std::uint64_t ids = 0;
};

struct Node final : Journal, MemberHost {
  Node(Topic& its_topic, const MemberOptions& options, const LocalData& its_data,
       bool may_claim = true)
      : topic(its_topic), data(its_data), member(options, {*this, topic.clock, topic, *this}) {
    failure = Message(member.Start(data));
    if (may_claim) member.AllowClaims();
  }

  void Step() {
    member.Tick();
    if (is_cut_off) return;
    for (auto& [tag, record] : std::exchange(unsent, {})) {
      topic.records.push_back(record);
      if (topic.has_one_replica) {
        member.OnAppended(tag, Unavailable("not enough replicas after append"));
      } else {
        member.OnAppended(tag, std::ssize(topic.records) - 1);
      }
    }
    while (next && *next < std::min(std::ssize(topic.records), reads_before)) {
      const Offset offset = (*next)++;
      member.OnRecord(offset, topic.records[offset]);
    }
  }
  bool is_owner() const { return member.role() == Member::Role::kOwner; }
  bool has_lease() const { return topic.clock.Read().passed < member.lease_end(); }

  Bounds bounds() const override { return at_start; }
  void Append(std::uint64_t tag, std::string_view header, std::string_view body) override {
    unsent.emplace_back(tag, std::string(header).append(body));
  }
  void ReadFrom(Offset offset) override { next = offset; }
  void StopReading() override { next.reset(); }
  Status OnFrame(const Position& position, std::string_view frame) override {
    SLUICE_RETURN_IF_ERROR(disk);
    frames.emplace_back(frame);
    data = {false, position};
    return absl::OkStatus();
  }
  void OnAccepted(Kind kind) override {
    if (kind == Kind::kFrame) data = {false, member.end()};
  }
  void OnFailed(const Status& status) override { failure = Message(status); }

  Topic& topic;
  const Bounds at_start{topic.first, std::ssize(topic.records)};
  LocalData data;
  Member member;
  bool is_cut_off = false;
  Offset reads_before = std::numeric_limits<Offset>::max();
  Status disk;
  std::vector<std::pair<std::uint64_t, std::string>> unsent;
  std::optional<Offset> next;
  std::vector<std::string> frames;
  std::string failure;
};

class MemberTest : public testing::Test {
 protected:
  Node& Start(const MemberOptions& options = {}, const LocalData& data = {}) {
    Node& node = Add(options, data);
    Run(10);
    return node;
  }
  /// Adds a node without running it.
  Node& Add(MemberOptions options, const LocalData& data, bool may_claim = true) {
    options.address = fmt::format("node{}", nodes_.size());
    return nodes_.emplace_back(topic_, options, data, may_claim);
  }
  /// A claim of the node "rival" that follows `end`.
  static std::string ClaimAfter(Position end) {
    end.config.owner = "rival";
    const std::string body = EncodeClusterConfig(end.config);
    return EncodeHeader({Kind::kClaim, end.cluster_id, 1000, end.link}, body) + body;
  }
  /// Begins again with the journal of an earlier release, whose owner has died after the frame
  /// "old" and a heartbeat. Returns the end.
  Position WriteOldCluster(std::uint32_t format) {
    nodes_.clear();
    topic_.records.clear();
    Position end{.cluster_id = topic_.Bits(),
                 .config = {.format = format,
                            .cluster = "sluice",
                            .secret = std::string(32, 's'),
                            .epoch = 1,
                            .owner = "old",
                            .lease = absl::Seconds(2)}};
    for (const Kind kind : {Kind::kClaim, Kind::kFrame, Kind::kHeartbeat}) {
      const std::string body = kind == Kind::kFrame ? "old" : EncodeClusterConfig(end.config);
      const LinkName link{kind == Kind::kClaim ? end.cluster_id : topic_.Bits(),
                          std::ssize(topic_.records)};
      topic_.records.push_back(EncodeHeader({kind, end.cluster_id, link.id, end.link}, body) +
                               body);
      end.link = link;
    }
    return end;
  }
  void Run(int milliseconds) {
    for (; milliseconds > 0; milliseconds -= 10) {
      for (Node& node : nodes_) node.Step();
      topic_.clock.Advance(absl::Milliseconds(10));
    }
  }
  void Write(Node& owner, std::string_view frame) {
    owner.member.AppendFrame(frame);
    Run(50);
  }
  /// Standbys keep a frame only when the next link has confirmed it.
  void WriteAndConfirm(Node& owner, std::string_view frame) {
    Write(owner, frame);
    Run(500);
  }
  /// The data of a cluster that has stopped.
  LocalData StoppedCluster() {
    Write(Start(), "frame");
    LocalData data = nodes_.front().data;
    nodes_.clear();
    return data;
  }
  /// Why a node does not start; it must not have written anything.
  std::string Refusal(const MemberOptions& options, const LocalData& data = {}) {
    const std::size_t records = topic_.records.size();
    const Node& node = Start(options, data);
    Run(5000);
    EXPECT_EQ(topic_.records.size(), records);
    return node.failure;
  }

  Topic topic_;
  std::deque<Node> nodes_;
};

TEST_F(MemberTest, OwnerWritesFramesInPartsAndDoesNotReadThem) {
  Node& owner = Start({.part_bytes_max = 2});
  const Node& standby = Start();
  Run(60'000);
  const std::string frame(99, 'f');
  Write(owner, frame);
  EXPECT_TRUE(standby.frames.empty());
  Run(500);
  EXPECT_THAT(standby.frames, ElementsAre(frame));
  EXPECT_EQ(owner.data.position, standby.data.position);
  EXPECT_FALSE(owner.next.has_value());
}

TEST_F(MemberTest, LeaseEndsBeforeAStandbyClaimsWhateverItsOwnLease) {
  Node& owner = Start();
  const Node& standby = Start({.lease = absl::Milliseconds(100)});
  owner.is_cut_off = true;
  Write(owner, "void");
  Run(1900);
  EXPECT_TRUE(owner.has_lease());
  Run(30);
  EXPECT_FALSE(owner.has_lease());
  Run(1000);
  EXPECT_FALSE(standby.is_owner());
  Run(30);
  EXPECT_TRUE(standby.has_lease());
  owner.is_cut_off = false;
  Run(20);
  EXPECT_EQ(owner.failure, "the node node1 has taken over");
  EXPECT_TRUE(owner.data.is_empty && standby.data.is_empty);
}

TEST_F(MemberTest, OwnerStaysAfterAnOutageOfTheJournal) {
  Node& owner = Start();
  Node& standby = Start();
  owner.is_cut_off = standby.is_cut_off = true;
  Run(30'000);
  standby.is_cut_off = false;
  Run(900);
  owner.is_cut_off = false;
  Run(10);
  EXPECT_FALSE(owner.has_lease()) << "it counts from the start of the append";
  Run(5000);
  EXPECT_TRUE(owner.has_lease());
}

TEST_F(MemberTest, SuccessorClaimsAtOnceAndOthersIfItDoesNot) {
  Node& owner = Start();
  const Node& other = Start();
  Node& successor = Start();
  owner.member.Leave("node2");
  Run(20);
  EXPECT_TRUE(successor.is_owner());
  successor.member.Leave("nobody");
  Run(530);
  EXPECT_TRUE(other.is_owner());
  EXPECT_EQ(other.member.end().config.epoch, 3u);
}

TEST_F(MemberTest, AFormatThatIsStillWrittenStaysUntilItIsRaised) {
  constexpr std::uint32_t kNext = kFormatNewest + 1;
  Node& founder = Start();
  Node& upgraded = Start({.format_max = kNext});
  const Node& old = Start();
  EXPECT_TRUE(absl::IsInvalidArgument(founder.member.RaiseFormat(kNext)));
  founder.member.Leave("node1");
  Run(5000);
  WriteAndConfirm(upgraded, "frame");
  EXPECT_EQ(old.data.position.config.format, kFormatOldestWritten);
  ASSERT_TRUE(upgraded.member.RaiseFormat(kNext).ok());
  Write(upgraded, "of the next format");
  EXPECT_THAT(old.failure, HasSubstr(fmt::format("writes format {}", kNext)));
  EXPECT_THAT(old.frames, ElementsAre("frame"));
  EXPECT_TRUE(absl::IsInvalidArgument(upgraded.member.RaiseFormat(kFormatNewest)));

  upgraded.member.Leave("");
  Run(50);
  const Node& next = Start({.format_max = kNext + 1}, upgraded.data);
  Run(1000);
  ASSERT_TRUE(next.is_owner());
  EXPECT_EQ(next.member.end().config.format, kNext) << "a claim neither lowers nor raises it";
}

TEST_F(MemberTest, AStandbyLeavesAnOldFormatAsItIs) {
  const Position old = WriteOldCluster(1);
  const Node& standby = Add({}, {}, /*may_claim=*/false);
  Run(10'000);
  EXPECT_EQ(standby.member.end(), old);
  EXPECT_THAT(standby.frames, ElementsAre("old"));
}

TEST_F(MemberTest, AClaimRaisesAnOldFormatAndRenewsTheSecretWhereverItsNodeIsKilled) {
  // The node writes a probe, a claim and a frame. Each is lost, unconfirmed or confirmed.
  constexpr int kSteps = 3;
  for (std::uint32_t format = 1; format < kFormatOldestWritten; ++format) {
    for (int kill = 0; kill < 3 * kSteps; ++kill) {
      SCOPED_TRACE(fmt::format("format {}, kill {}", format, kill));
      const Position old = WriteOldCluster(format);
      const std::size_t old_records = topic_.records.size();
      Node& first = Add({}, {});
      for (int step = 0; step <= kill / 3; ++step) {
        if (first.is_owner()) first.member.AppendFrame("new");
        for (first.member.Tick(); first.unsent.empty(); first.member.Tick()) {
          first.Step();
          topic_.clock.Advance(absl::Milliseconds(10));
        }
        if (step < kill / 3 || kill % 3 == 2) {
          first.Step();
        } else if (kill % 3 == 1) {
          topic_.records.push_back(first.unsent.front().second);
        }
      }
      const bool is_frame_stored = topic_.records.size() == old_records + kSteps;
      ASSERT_EQ(is_frame_stored, kill > 3 * (kSteps - 1));
      const LocalData data = first.data;
      nodes_.clear();

      const Node& restarted = Add({}, data);
      const Node& empty = Add({}, {}, /*may_claim=*/false);
      Run(5000);
      ASSERT_TRUE(restarted.is_owner()) << restarted.failure;
      const ClusterConfig& config = empty.member.end().config;
      EXPECT_EQ(config.format, kFormatOldestWritten);
      EXPECT_EQ(config.secret.size(), old.config.secret.size());
      EXPECT_NE(config.secret, old.config.secret);
      EXPECT_EQ(fmt::format("{}", fmt::join(empty.frames, " ")),
                is_frame_stored ? "old new" : "old");
      EXPECT_EQ(restarted.data.position, empty.data.position);
      // A node that cannot read the new frame must have met the new format before it.
      EXPECT_EQ(empty.data.position.config.format, is_frame_stored ? kFormatOldestWritten : format);
    }
  }
}

TEST_F(MemberTest, EachOwnerHasANewSecret) {
  Node& founder = Start();
  Node& second = Start();
  const Node& third = Start();
  const std::string first_secret = founder.member.end().config.secret;
  founder.member.Leave("node1");
  Run(50);
  const std::string second_secret = second.member.end().config.secret;
  EXPECT_NE(second_secret, first_secret);
  EXPECT_EQ(second_secret.size(), 32u);
  Run(5000);
  EXPECT_EQ(third.member.end().config.secret, second_secret);

  second.is_cut_off = true;
  Run(5000);
  ASSERT_TRUE(third.is_owner());
  EXPECT_THAT(third.member.end().config.secret,
              testing::Not(testing::AnyOf(first_secret, second_secret)));
}

TEST_F(MemberTest, FrameThatIsReadBackIsAcknowledgedOnlyWhenTheJournalConfirmsIt) {
  Node& owner = Start({.part_bytes_max = 2});
  const Node& standby = Start();
  topic_.has_one_replica = true;
  Write(owner, "frame");
  Run(500);
  EXPECT_TRUE(owner.data.is_empty && standby.data.is_empty);
  topic_.has_one_replica = false;
  Run(100);
  EXPECT_EQ(owner.data.position, standby.data.position);
  WriteAndConfirm(owner, "next");
  EXPECT_THAT(standby.frames, ElementsAre("frame", "next"));
}

TEST_F(MemberTest, UnconfirmedLinksGiveNeitherLeaseNorOwnership) {
  Node& owner = Start();
  topic_.has_one_replica = true;
  Run(3000);
  EXPECT_FALSE(owner.has_lease());
  owner.is_cut_off = true;
  const Node& standby = Start();
  Run(10'000);
  EXPECT_EQ(standby.member.end().config.owner, "node1");
  EXPECT_FALSE(standby.is_owner());
  topic_.has_one_replica = false;
  Run(100);
  EXPECT_TRUE(standby.has_lease());
}

TEST_F(MemberTest, LeaveNeedsNoConfirmation) {
  Node& owner = Start();
  Start();
  topic_.has_one_replica = true;
  owner.member.Leave("node1");
  Run(100);
  EXPECT_EQ(owner.member.role(), Member::Role::kEnded);
  EXPECT_EQ(owner.failure, "");
}

TEST_F(MemberTest, ConfirmationBelowTheRecordThatWasReadBackIsALostTail) {
  Node& owner = Start();
  topic_.records.emplace_back("foreign");
  topic_.has_one_replica = true;
  owner.member.AppendFrame("frame");
  Run(10);
  topic_.records.resize(topic_.records.size() - 2);
  topic_.has_one_replica = false;
  Run(100);
  EXPECT_THAT(owner.failure, HasSubstr("lost its tail"));
  EXPECT_TRUE(owner.data.is_empty);
}

TEST_F(MemberTest, ForeignRecordIsSkippedInAClusterButRefusedBeforeOne) {
  Node& owner = Start();
  const Node& standby = Start();
  Run(5000);
  topic_.records.emplace_back("hello");
  WriteAndConfirm(owner, "frame");
  EXPECT_THAT(standby.frames, ElementsAre("frame"));
  EXPECT_EQ(owner.member.foreign_records(), 1u);
  nodes_.clear();
  topic_.records = {topic_.records.back()};
  EXPECT_THAT(Refusal({}), HasSubstr("old records"));
  topic_.records = {"hello"};
  EXPECT_THAT(Refusal({}), HasSubstr("another program"));
}

TEST_F(MemberTest, NodesOfOtherClustersAreRefused) {
  const LocalData other = StoppedCluster();
  topic_.records.clear();
  StoppedCluster();
  EXPECT_THAT(Refusal({}, other), HasSubstr("another cluster"));
  EXPECT_THAT(Refusal({.may_adopt = true}, other), HasSubstr("another cluster"));
  EXPECT_THAT(Refusal({.cluster = "test"}), HasSubstr("two clusters"));
  EXPECT_THAT(Refusal({.may_adopt = true}, {.is_empty = false}), HasSubstr("not from the cluster"));
}

TEST_F(MemberTest, JournalThatDoesNotReachBackIsRefused) {
  const LocalData data = StoppedCluster();
  topic_.first = data.position.link.offset + 1;
  EXPECT_THAT(Refusal({}), HasSubstr("no longer reaches back"));
  EXPECT_THAT(Refusal({}, data), HasSubstr("no longer reaches back"));
  --topic_.first;
  EXPECT_EQ(Start({}, data).member.role(), Member::Role::kStandby);
}

TEST_F(MemberTest, LostTailIsNoticedAlsoWhenItWasWrittenOver) {
  const LocalData data = StoppedCluster();
  topic_.records.pop_back();
  Node& diverged = Start();
  const Node& standby = Start();
  Run(5000);
  Node& ahead = Start({}, data);
  Run(5000);
  EXPECT_EQ(ahead.member.replica_state(), ReplicaState::kAhead);
  EXPECT_TRUE(diverged.has_lease());
  EXPECT_TRUE(diverged.member.repair_state().NeedsRecovery());
  ASSERT_TRUE(ahead.member.Recover("node2").ok());
  Run(5000);
  EXPECT_TRUE(ahead.has_lease());
  EXPECT_THAT(diverged.failure, HasSubstr("recovered from the data of another node"));
  EXPECT_EQ(standby.member.replica_state(), ReplicaState::kNeedsCopy);
  EXPECT_EQ(*DecodePosition(EncodePosition(ahead.member.end())), ahead.member.end());
}

TEST_F(MemberTest, RecordOfAnOwnerWithALostTailBlocksClaimsUntilARecovery) {
  Node& owner = Start();
  Node& behind = Start();
  behind.is_cut_off = true;
  Write(owner, "acknowledged");
  topic_.records.pop_back();
  behind.is_cut_off = false;
  Run(60'000);
  EXPECT_THAT(owner.failure, HasSubstr("lost its tail"));
  EXPECT_FALSE(behind.is_owner());
  ASSERT_TRUE(behind.member.Recover(kFromJournal).ok());
  Run(5000);
  EXPECT_TRUE(behind.has_lease());
}

TEST_F(MemberTest, StandbyNoticesThatHoldsHaveFilledTheOffsetOfItsEnd) {
  Node& owner = Start();
  const Node& standby = Start();
  WriteAndConfirm(owner, "acknowledged");
  owner.is_cut_off = true;
  topic_.records.resize(1);
  Start({.lease = absl::Milliseconds(100)}, owner.data);
  Run(500);
  EXPECT_THAT(standby.failure, HasSubstr("lost its tail"));
}

TEST_F(MemberTest, ClusterThatAdoptedDataIsJoinedWithACopyOnly) {
  EXPECT_THAT(Refusal({}, {.is_empty = false}), HasSubstr("--cluster-adopt"));
  Node& founder = Start({.may_adopt = true}, {.is_empty = false});
  Write(founder, "first");
  const Node& empty = Start();
  const Node& restored = Start({}, founder.data);
  Write(founder, "second");
  Run(3000);
  EXPECT_THAT(restored.frames, ElementsAre("second"));
  EXPECT_THAT(empty.member.repair_state().Donors(), ElementsAre("node3", "node1"));
}

TEST_F(MemberTest, GrantIsGoodOnceAndOnlyWhileItsNodeWritesToTheJournal) {
  Node& owner = Start({.may_adopt = true}, {.is_empty = false});
  Write(owner, "frame");
  Node& empty = Start();
  Run(1000);
  EXPECT_FALSE(owner.member.TakeGrant(""));
  empty.member.Announce("", "first");
  Run(1000);
  EXPECT_TRUE(owner.member.TakeGrant("first"));
  Run(5000);
  EXPECT_FALSE(owner.member.TakeGrant("first"));
  empty.member.Announce("", "second");
  Run(1000);
  empty.is_cut_off = true;
  EXPECT_FALSE(Start({}, owner.data).member.TakeGrant("second"));
  Run(10'000);
  EXPECT_FALSE(owner.member.TakeGrant("second"));
}

TEST_F(MemberTest, NoNodeClaimsBeforeItIsAllowedToAndHasReadEverything) {
  Node& owner = Start();
  owner.member.Leave("");
  Run(10);
  topic_.records.emplace_back("foreign");
  const std::size_t records = topic_.records.size();
  Node& forbidden = Add({}, {}, /*may_claim=*/false);
  Node& slow = Add({}, {});
  slow.reads_before = std::ssize(topic_.records) - 1;
  Run(10'000);
  EXPECT_EQ(topic_.records.size(), records);
  EXPECT_TRUE(absl::IsUnavailable(slow.member.Recover(kFromJournal).status()));
  EXPECT_FALSE(owner.has_lease() || forbidden.has_lease() || slow.has_lease());
  slow.reads_before = 1000;
  Run(30);
  EXPECT_TRUE(slow.has_lease());
}

TEST_F(MemberTest, FrameBehindAClaimIsNotAcknowledgedEvenWithinTheLease) {
  Node& owner = Start();
  Run(5000);
  ASSERT_FALSE(owner.next.has_value());
  topic_.records.push_back(ClaimAfter(owner.member.end()));
  Write(owner, "void");
  EXPECT_EQ(owner.failure, "the node rival has taken over");
  EXPECT_TRUE(owner.data.is_empty);
  EXPECT_FALSE(owner.has_lease());
  const std::size_t records = topic_.records.size();
  Run(10'000);
  EXPECT_EQ(topic_.records.size(), records);
}

TEST_F(MemberTest, AfterItsLeaseAnOwnerTrustsNoOffsetWithoutReadingItsPredecessor) {
  for (const std::string_view why : {"lost its tail", "another program"}) {
    nodes_.clear();
    topic_.records.clear();
    Node& owner = Start();
    Run(5000);
    owner.is_cut_off = true;
    Write(owner, "frame");
    Run(2000);
    topic_.records.back() = why == "lost its tail" ? ClaimAfter(owner.member.end()) : "foreign";
    owner.is_cut_off = false;
    Run(10);
    EXPECT_THAT(owner.failure, HasSubstr(why));
    EXPECT_TRUE(owner.data.is_empty);
  }
}

TEST_F(MemberTest, ConfirmationAtTheOffsetOfThePredecessorIsALostTail) {
  Node& owner = Start();
  owner.member.AppendFrame("frame");
  owner.member.Tick();
  owner.member.OnAppended(owner.unsent.at(0).first, owner.member.end().link.offset);
  EXPECT_THAT(owner.failure, HasSubstr("lost its tail"));
}

TEST_F(MemberTest, OnlyTheConfirmationOfItsOwnAppendAcknowledgesAFrame) {
  Node& owner = Start();
  owner.member.AppendFrame("frame");
  owner.member.Tick();
  const std::uint64_t tag = owner.unsent.at(0).first;
  const Offset next = owner.member.end().link.offset + 1;
  for (const std::uint64_t other : {tag - 1, tag + 1}) owner.member.OnAppended(other, next);
  owner.member.OnAppended(tag, Unavailable("timed out"));
  EXPECT_EQ(owner.failure, "");
  owner.unsent.clear();
  topic_.clock.Advance(OutgoingLink::kPauseAfterFailure);
  owner.member.Tick();
  owner.member.OnAppended(owner.unsent.at(0).first, FailedPrecondition("deleted"));
  EXPECT_EQ(owner.failure, "deleted");
  EXPECT_TRUE(owner.data.is_empty);
}

TEST_F(MemberTest, LastFrameIsKeptAfterTheNodesOwnClaimButNotAfterAnothers) {
  Node& owner = Start();
  Node& first = Start();
  const Node& second = Add({}, {}, /*may_claim=*/false);
  Write(owner, "last");
  owner.is_cut_off = true;
  for (int i = 0; i < 10'000 && !first.is_owner() && topic_.records.size() < 10; ++i) Run(10);
  EXPECT_THAT(first.frames, ElementsAre("last"));
  EXPECT_EQ(second.member.end().config.owner, "node1");
  EXPECT_TRUE(second.frames.empty()) << "the claim does not prove that the frame is durable";
  Run(600);
  EXPECT_THAT(second.frames, ElementsAre("last"));
  EXPECT_EQ(second.member.data().position, owner.member.data().position);
}

TEST_F(MemberTest, OwnerWritesItsLastFrameBeforeItLeavesAndThenOnlyWatches) {
  Node& owner = Start();
  Node& successor = Start();
  owner.member.AppendFrame("last");
  owner.member.Leave("node1");
  Run(50);
  EXPECT_THAT(successor.frames, ElementsAre("last"));
  owner.member.Watch();
  WriteAndConfirm(successor, "next");
  EXPECT_EQ(owner.member.end(), successor.member.end());
  EXPECT_TRUE(owner.frames.empty());
  EXPECT_FALSE(owner.has_lease());
}

TEST_F(MemberTest, StandbyThatCannotStoreAFrameEndsAndNeverClaims) {
  for (const bool is_confirmed_by_its_claim : {false, true}) {
    nodes_.clear();
    topic_.records.clear();
    Node& owner = Start();
    Node& standby = Start();
    standby.disk = DataLoss("the disk has failed");
    Write(owner, "frame");
    if (!is_confirmed_by_its_claim) Run(500);
    owner.is_cut_off = true;
    Run(10'000);
    EXPECT_EQ(standby.failure, "the disk has failed");
    EXPECT_EQ(standby.member.role(), Member::Role::kEnded);
  }
}

TEST_F(MemberTest, DamagedRecordIsNotSkipped) {
  StoppedCluster();
  topic_.records.back().back() ^= 1;
  EXPECT_THAT(Refusal({}), HasSubstr("offset 1 of the journal: it is damaged"));
}

TEST_F(MemberTest, DataIsCheckedAgainstTheNodesOwnSettings) {
  LocalData data = StoppedCluster();
  EXPECT_THAT(Refusal({.cluster = "test"}, data), HasSubstr("two clusters"));
  data.position.config.format = kFormatNewest + 1;
  EXPECT_THAT(Refusal({}, data), HasSubstr("writes format"));
}

TEST_F(MemberTest, DataOfAClusterFoundsANewOneOnlyIfItMayBeAdopted) {
  const LocalData data = StoppedCluster();
  topic_.records.clear();
  EXPECT_THAT(Refusal({}, data), HasSubstr("--cluster-adopt"));
  EXPECT_THAT(Refusal({.may_adopt = true}, {.damage = DataLoss("bad")}), HasSubstr("bad"));
  const Node& founder = Start({.may_adopt = true}, data);
  EXPECT_TRUE(founder.has_lease());
  EXPECT_TRUE(founder.member.end().config.is_adopted);
}

TEST_F(MemberTest, NodeWithDataDoesNotJoinAClusterThatWasFoundedFirst) {
  const Node& founder = Add({}, {});
  const Node& adopter = Add({.may_adopt = true}, {.is_empty = false});
  const Node& empty = Add({}, {});
  Run(100);
  EXPECT_TRUE(founder.has_lease());
  EXPECT_THAT(adopter.failure, HasSubstr("not from the cluster"));
  EXPECT_EQ(empty.member.role(), Member::Role::kStandby);
}

TEST_F(MemberTest, NodeWithDamagedDataAsksForACopyOnlyInItsOwnCluster) {
  const std::uint64_t id = StoppedCluster().position.cluster_id;
  LocalData data{.is_empty = false, .position = {.cluster_id = id + 1}, .damage = DataLoss("bad")};
  EXPECT_THAT(Refusal({}, data), HasSubstr("another cluster"));
  data.position.cluster_id = id;
  EXPECT_THAT(Refusal({.cluster = "test"}, data), HasSubstr("two clusters"));
  const Node& node = Start({}, data);
  Run(10'000);
  EXPECT_EQ(node.member.role(), Member::Role::kOutOfSync);
  EXPECT_EQ(node.member.replica_state(), ReplicaState::kNeedsCopy);
  EXPECT_TRUE(node.frames.empty());
}

// A node that fails with such an error restarts, and compares its data with the journal.
TEST(Refusals, OnlyALostTailAndAMissingOffsetAreMissingRecords) {
  EXPECT_TRUE(refusal::IsMissingRecord(refusal::TailLost(1)));
  EXPECT_TRUE(refusal::IsMissingRecord(refusal::OffsetMissing(1)));
  EXPECT_FALSE(refusal::IsMissingRecord(refusal::NoCluster(refusal::TailLost(1))));
  EXPECT_FALSE(refusal::IsMissingRecord(DataLoss("it is damaged")));
}

TEST_F(MemberTest, MissingOffsetMakesANodeAskForACopyOnlyWhileItCatchesUp) {
  Node& owner = Start();
  Run(3000);
  Node& current = Start();
  Node& late = Add({}, {});
  Node& denied = Add({}, {});
  for (Node* node : {&owner, &current, &late}) node->member.OnReadFailed(OutOfRange("gone"));
  denied.member.OnReadFailed(FailedPrecondition("denied"));
  Run(10);
  EXPECT_THAT(owner.failure, HasSubstr("does not have offset"));
  EXPECT_THAT(current.failure, HasSubstr("does not have offset"));
  EXPECT_EQ(denied.failure, "denied");
  EXPECT_EQ(late.failure, "");
  EXPECT_EQ(late.member.replica_state(), ReplicaState::kNeedsCopy);
}

TEST_F(MemberTest, NodeThatIsAheadHoldsTheClusterUntilAnOperatorDecidesAgainstIt) {
  const LocalData data = StoppedCluster();
  topic_.records.pop_back();
  const Node& ahead = Start({}, data);
  Node& behind = Start();
  Run(30'000);
  EXPECT_FALSE(ahead.is_owner() || behind.is_owner());
  EXPECT_TRUE(behind.member.repair_state().is_held);
  ASSERT_TRUE(behind.member.Recover(kFromJournal).ok());
  Run(10'000);
  EXPECT_TRUE(behind.has_lease());
  EXPECT_EQ(ahead.member.replica_state(), ReplicaState::kNeedsCopy);
  EXPECT_TRUE(absl::IsFailedPrecondition(behind.member.Recover("node0").status()));
}

TEST_F(MemberTest, OnlyNodesWithTheChosenDataContinueAfterARecovery) {
  Node& owner = Start();
  Write(owner, "first");
  const LocalData older = owner.data;
  Write(owner, "second");
  const LocalData newer = owner.data;
  nodes_.clear();
  topic_.records.resize(1);
  Node& loser = Start({}, older);
  const Node& chosen = Add({}, newer, /*may_claim=*/false);
  const Node& twin = Add({}, newer, /*may_claim=*/false);
  Run(5000);
  ASSERT_TRUE(loser.member.Recover("node1").ok());
  Run(10'000);
  EXPECT_EQ(chosen.member.role(), Member::Role::kStandby);
  EXPECT_EQ(twin.member.role(), Member::Role::kStandby);
  EXPECT_EQ(loser.member.role(), Member::Role::kOutOfSync);
  EXPECT_EQ(loser.member.replica_state(), ReplicaState::kNeedsCopy);
}

TEST_F(MemberTest, RecoveryContinuesTheChosenDataWithoutAFrameThatWasOnlyRead) {
  Node& owner = Start();
  Write(owner, "kept");
  const LocalData kept = owner.data;
  Write(owner, "only read");
  const Offset unread = std::ssize(topic_.records);
  Run(3000);
  nodes_.clear();
  Node& chosen = Add({}, {});
  chosen.reads_before = unread;
  Run(10);
  topic_.first = std::ssize(topic_.records) - 1;  // the retention overtakes the node
  chosen.member.OnReadFailed(OutOfRange("gone"));
  chosen.reads_before = std::numeric_limits<Offset>::max();
  const Node& twin = Add({}, kept, /*may_claim=*/false);
  Run(5000);
  ASSERT_TRUE(chosen.member.Recover("node0").ok());
  Run(10'000);
  ASSERT_TRUE(chosen.has_lease());
  EXPECT_EQ(twin.member.role(), Member::Role::kStandby);
  EXPECT_THAT(chosen.frames, ElementsAre("kept"));
  EXPECT_EQ(chosen.data.position, twin.data.position);
}

}  // namespace
}  // namespace sluice::journal
