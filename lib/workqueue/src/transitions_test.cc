// SPDX-License-Identifier: Apache-2.0
#include "transitions.h"

#include <gtest/gtest.h>

namespace sluice::workqueue::transitions_test {
namespace {

const Time kNow = absl::FromUnixSeconds(1'800'000'000);
const Time kSoon = kNow + absl::Hours(1);
const Time kLate = kNow + absl::Hours(2);

/// A request, or the entry that it left.
Metadata Entry(Time not_before, bool is_floor) {
  return MetadataForNewKey({.not_before = not_before, .is_floor = is_floor});
}

struct MergeCase {
  const char* name;
  Metadata existing;
  Metadata incoming;
  Time not_before;
  bool has_floor;
};

TEST(Transitions, TimesMergeByTheirFloors) {
  const Metadata without_time = {{"priority", "00000000"}};
  const std::vector<MergeCase> cases = {
      {"two plain: the earlier", Entry(kLate, false), Entry(kSoon, false), kSoon, false},
      {"two plain: not the later", Entry(kSoon, false), Entry(kLate, false), kSoon, false},
      {"plain request without a time", Entry(kSoon, false), Entry(NoTime(), false), NoTime(),
       false},
      {"no time stays none", without_time, Entry(kSoon, false), NoTime(), false},
      {"two floors: the later", Entry(kSoon, true), Entry(kLate, true), kLate, true},
      {"two floors: not the earlier", Entry(kLate, true), Entry(kSoon, true), kLate, true},
      {"floor over plain: earlier", Entry(kLate, false), Entry(kSoon, true), kSoon, true},
      {"floor over plain: later", Entry(kSoon, false), Entry(kLate, true), kLate, true},
      {"floor with the same time", Entry(kSoon, false), Entry(kSoon, true), kSoon, true},
      {"plain under a floor: earlier", Entry(kSoon, true), Entry(NoTime(), false), kSoon, true},
      {"plain under a floor: later", Entry(kSoon, true), Entry(kLate, false), kSoon, true}};
  for (const MergeCase& each : cases) {
    Metadata merged = each.existing;
    for (const auto& [name, value] :
         Merge(each.existing, each.incoming, MergeSource::kEnqueue, {}, kNow)) {
      merged[name] = *value;
    }
    EXPECT_EQ(NotBeforeOf(merged), each.not_before) << each.name;
    EXPECT_EQ(HasFloor(merged), each.has_floor) << each.name;
  }
}

TEST(Transitions, EqualOrLowerRequestChangesNothing) {
  const Metadata existing = MetadataForNewKey({.priority = 50, .not_before = kSoon});
  for (const std::int64_t priority : {50, 7}) {
    const Metadata incoming = MetadataForNewKey({.priority = priority, .not_before = kLate});
    EXPECT_TRUE(Merge(existing, incoming, MergeSource::kEnqueue, {}, kNow).empty());
  }
}

TEST(Transitions, PriorityIsComparedAsANumber) {
  const Metadata old = {{"priority", "50"}};
  const MetadataChange change =
      Merge(old, MetadataForNewKey({.priority = 100}), MergeSource::kEnqueue, {}, kNow);
  EXPECT_EQ(change, (MetadataChange{{"priority", "00000100"}}));
}

TEST(Transitions, AttemptsResetWhenAPendingKeyIsPulledEarlier) {
  Metadata existing = Entry(kLate, false);
  existing["attempts"] = "4";
  const auto merged = [&](Time now) {
    return Merge(existing, Entry(kSoon, false), MergeSource::kEnqueue, {}, now);
  };
  EXPECT_EQ(merged(kNow).at("attempts"), "0");
  EXPECT_FALSE(merged(kLate).contains("attempts"));  // it could run already
}

TEST(Transitions, RequeueKeepsTheLargerNumberOfAttempts) {
  const Metadata queued = {{"attempts", "1"}};
  const Metadata ran = {{"attempts", "4"}, {"last-attempted", "1800000000"}};
  EXPECT_EQ(Merge(queued, ran, MergeSource::kRequeue, {}, kNow).at("attempts"), "4");
  EXPECT_FALSE(Merge(ran, queued, MergeSource::kRequeue, {}, kNow).contains("attempts"));
  const QueueOptions as_in_go = {.keeps_attempts = false};
  const MetadataChange change = Merge(queued, ran, MergeSource::kRequeue, as_in_go, kNow);
  EXPECT_EQ(change, (MetadataChange{{"last-attempted", "1800000000"}}));
}

TEST(Transitions, ClaimReplacesWhatAnotherClaimLeft) {
  Metadata queued = Entry(kSoon, true);
  queued.insert({{"owner", "old"}, {"claim-id", "old"}, {"attempts", "x"}, {"foreign", "kept"}});
  const Metadata claimed = MetadataForClaim(queued, {.lease_expiration = kLate, .id = "new"});
  EXPECT_EQ(claimed, (Metadata{{"attempts", "1"},
                               {"claim-id", "new"},
                               {"foreign", "kept"},
                               {"lease-expiration", FormatWholeSeconds(kLate)},
                               {"not-before", "0001-01-01T00:00:00Z"},
                               {"priority", "00000000"}}));
}

TEST(Transitions, RequeueRemovesTheClaimAndSetsThePriority) {
  const Metadata held = MetadataForClaim(Entry(kNow, false),
                                         {.lease_expiration = kLate, .owner = "here", .id = "id"});
  const Metadata queued = MetadataForRequeue(
      held, {.priority = 5, .delay = absl::Hours(1), .is_floor = true}, {}, kNow);
  EXPECT_EQ(queued, (Metadata{{"attempts", "0"},
                              {"last-attempted", "1800000000"},
                              {"not-before", FormatWholeSeconds(kSoon)},
                              {"not-before-floor", "true"},
                              {"priority", "00000005"}}));
}

TEST(Transitions, BackoffOfPriorityKeysHasALimit) {
  const Metadata held = {{"priority", "00000001"}, {"attempts", "1000"}};
  const Metadata queued = MetadataForRequeue(held, {}, {}, kNow);
  EXPECT_EQ(NotBeforeOf(queued), kNow + absl::Minutes(10));
}

TEST(DeadLetterMetadata, ReasonIsOneLineOfUtf8WithinTheLimits) {
  const auto reason = [](const Metadata& held, const std::string& text) {
    return MetadataForDeadLetter(held, absl::UnixEpoch(), text)[std::string(kFailureReason)];
  };
  EXPECT_EQ(reason({}, "a\nb\xff"), "a\\nb\\xff");
  const std::string longest(kReasonBytesMax, 'x');
  EXPECT_EQ(reason({}, longest), longest);
  EXPECT_EQ(reason({}, longest.substr(1) + "é"), longest.substr(1));
  EXPECT_EQ(reason({{"other", std::string(kMetadataBytesMax - 40, 'x')}}, "no room"), "");
}

}  // namespace
}  // namespace sluice::workqueue::transitions_test
