// SPDX-License-Identifier: Apache-2.0
#include "journal/kafka_topic_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace sluice::journal {
namespace {

using testing::EndsWith;
using testing::HasSubstr;

std::string Refusal(const kafka::Properties& settings, int replicas = 3) {
  return std::string(Message(CheckTopic({"b:1", "t"}, {"id", 1, replicas}, settings)));
}

TEST(KafkaTopicRules, TheSuggestedTopicForgetsErasedDataWithinHours) {
  EXPECT_THAT(CreateTopicCommand({"b:1", "t"}),
              EndsWith("--config retention.ms=21600000 --config segment.ms=3600000"));
}

TEST(KafkaTopicRules, TwoBrokersHaveEachRecordAndOneMayBeAway) {
  EXPECT_THAT(Refusal({{"min.insync.replicas", "1"}}), EndsWith("min.insync.replicas=2"));
  EXPECT_EQ(Refusal({{"min.insync.replicas", "2"}}), "");
  EXPECT_THAT(Refusal({{"min.insync.replicas", "3"}}), HasSubstr("would stop"));
  EXPECT_EQ(Refusal({{"min.insync.replicas", "3"}}, 4), "");
  EXPECT_THAT(Refusal({{"min.insync.replicas", "2"}}, 2), HasSubstr("replication factor of 2"));
}

TEST(KafkaTopicRules, RedpandaNeedsOnlyItsReplicas) {
  const kafka::Properties settings = {{"redpanda.remote.read", "false"}};
  EXPECT_EQ(Refusal(settings), "");
  EXPECT_TRUE(ShowsQuorum(settings));
  EXPECT_THAT(Refusal(settings, 1), HasSubstr("replication factor of 1"));
  EXPECT_FALSE(ShowsQuorum({}));
}

TEST(KafkaTopicRules, TheLargestBatchMustFit) {
  EXPECT_EQ(Refusal({{"max.message.bytes", "1000000"}}), "");
  EXPECT_THAT(Refusal({{"max.message.bytes", "999999"}}), EndsWith("max.message.bytes=1000000"));
}

TEST(KafkaTopicRules, NoSettingMayDiscardRecords) {
  EXPECT_EQ(Refusal({{"unclean.leader.election.enable", "false"}, {"cleanup.policy", "delete"}}),
            "");
  EXPECT_THAT(Refusal({{"unclean.leader.election.enable", "true"}}), EndsWith("enable=false"));
  for (const char* policy : {"compact", "compact,delete", "delete,compact"}) {
    EXPECT_THAT(Refusal({{"cleanup.policy", policy}}), EndsWith("cleanup.policy=delete")) << policy;
  }
}

TEST(KafkaTopicRules, AJournalIsOnePartition) {
  EXPECT_TRUE(CheckPartitions({"b:1", "t"}, {"id", 1, 1}).ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(CheckPartitions({"b:1", "t"}, {"id", 2, 3})));
  EXPECT_TRUE(absl::IsFailedPrecondition(CheckTopic({"b:1", "t"}, {"id", 2, 3}, {})));
}

}  // namespace
}  // namespace sluice::journal
