// SPDX-License-Identifier: Apache-2.0
#include "api/pubsub/topic_codec.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>

// Limits of all fields, and updates with a field mask.

namespace sluice::api::topic_codec_test {
namespace {

using ::testing::HasSubstr;

pubsub::Topic Topic(const std::string& text) {
  pubsub::Topic topic;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &topic)) << text;
  return topic;
}

absl::StatusCode CodeOf(const std::string& text) {
  return DecodeTopic(Topic(text)).status().code();
}

pubsub::Topic Shown(const core::TopicConfig& config) {
  pubsub::Topic out;
  EncodeTopic({{"p", "top"}, 1, config, {}}, &out);
  return out;
}

constexpr auto kOk = absl::StatusCode::kOk;
constexpr auto kInvalid = absl::StatusCode::kInvalidArgument;
constexpr auto kUnimplemented = absl::StatusCode::kUnimplemented;

TEST(TopicCodec, RoundTrips) {
  const auto config = DecodeTopic(Topic(R"(
      labels { key: "k" value: "v" }
      message_storage_policy { allowed_persistence_regions: "eu" enforce_in_transit: true }
      kms_key_name: "key"
      message_retention_duration { seconds: 600 nanos: 500000000 }
      schema_settings { schema: "projects/q/schemas/sch" encoding: BINARY
                        first_revision_id: "1" last_revision_id: "2" })"));
  ASSERT_TRUE(config.ok());
  EXPECT_EQ(config->retention, absl::Minutes(10) + absl::Milliseconds(500));
  EXPECT_EQ(config->schema->schema, (SchemaName{"q", "sch"}));
  const pubsub::Topic shown = Shown(*config);
  EXPECT_EQ(shown.name(), "projects/p/topics/top");
  EXPECT_EQ(shown.state(), pubsub::Topic::ACTIVE);
  EXPECT_EQ(shown.labels().at("k"), "v");
  EXPECT_EQ(shown.message_storage_policy().allowed_persistence_regions(0), "eu");
  EXPECT_TRUE(shown.message_storage_policy().enforce_in_transit());
  EXPECT_EQ(shown.kms_key_name(), "key");
  EXPECT_EQ(shown.message_retention_duration().nanos(), 500'000'000);
  EXPECT_EQ(shown.schema_settings().schema(), "projects/q/schemas/sch");
  EXPECT_EQ(shown.schema_settings().encoding(), pubsub::BINARY);
  EXPECT_EQ(shown.schema_settings().first_revision_id(), "1");
  EXPECT_EQ(shown.schema_settings().last_revision_id(), "2");
}

TEST(TopicCodec, IgnoresOutputOnlyFields) {
  const auto config = DecodeTopic(
      Topic(R"(satisfies_pzs: true state: INGESTION_RESOURCE_ERROR tags { key: "a" value: "b" })"));
  ASSERT_TRUE(config.ok());
  const pubsub::Topic shown = Shown(*config);
  EXPECT_FALSE(shown.satisfies_pzs());
  EXPECT_EQ(shown.state(), pubsub::Topic::ACTIVE);
  EXPECT_EQ(shown.tags_size(), 0);
  EXPECT_FALSE(shown.has_message_retention_duration());
  EXPECT_FALSE(shown.has_schema_settings());
}

TEST(TopicCodec, LimitsRetention) {
  EXPECT_EQ(CodeOf("message_retention_duration { seconds: 600 }"), kOk);
  EXPECT_EQ(CodeOf("message_retention_duration { seconds: 599 nanos: 999999000 }"), kInvalid);
  EXPECT_EQ(CodeOf("message_retention_duration { seconds: 2678400 }"), kOk);
  EXPECT_EQ(CodeOf("message_retention_duration { seconds: 2678400 nanos: 1000 }"), kInvalid);
  EXPECT_EQ(CodeOf("message_retention_duration { seconds: -1 }"), kInvalid);
  EXPECT_EQ(CodeOf("message_retention_duration {}"), kInvalid);
}

TEST(TopicCodec, LimitsLabels) {
  const auto label = [](std::string_view key, std::string_view value) {
    return CodeOf(fmt::format("labels {{ key: \"{}\" value: \"{}\" }}", key, value));
  };
  EXPECT_EQ(label(std::string(63, 'k'), std::string(63, 'v')), kOk);
  EXPECT_EQ(label(std::string(64, 'k'), ""), kInvalid);
  EXPECT_EQ(label("k", std::string(64, 'v')), kInvalid);
  EXPECT_EQ(label("", "v"), kInvalid);
  EXPECT_EQ(label("k-_0", "0v-_"), kOk);
  EXPECT_EQ(label("0k", "v"), kInvalid);
  EXPECT_EQ(label("_k", "v"), kInvalid);
  EXPECT_EQ(label("K", "v"), kInvalid);
  EXPECT_EQ(label("k", "V"), kInvalid);
  EXPECT_EQ(label("k.", "v"), kInvalid);
  EXPECT_EQ(label("\xC3\xA9t\xC3\xA9", "\xE3\x81\x82"), kOk);
  std::string many;
  for (int i = 0; i < 64; ++i) many += fmt::format("labels {{ key: \"k{}\" value: \"\" }}", i);
  EXPECT_EQ(CodeOf(many), kOk);
  EXPECT_EQ(CodeOf(many + "labels { key: \"more\" value: \"\" }"), kInvalid);
}

TEST(TopicCodec, RequiresRegionsInAStoragePolicy) {
  EXPECT_EQ(CodeOf("message_storage_policy {}"), kInvalid);
}

TEST(TopicCodec, RequiresTheEncodingAndTheNameOfASchema) {
  EXPECT_EQ(CodeOf("schema_settings { schema: 'projects/p/schemas/sch' }"), kInvalid);
  EXPECT_EQ(CodeOf("schema_settings { encoding: JSON }"), kInvalid);
  EXPECT_EQ(CodeOf("schema_settings { encoding: JSON schema: 'projects/p/topics/sch' }"), kInvalid);
  EXPECT_EQ(CodeOf("schema_settings { encoding: JSON schema: '_deleted-schema_' }"), kInvalid);
  EXPECT_EQ(CodeOf("schema_settings { encoding: JSON schema: 'projects/p/schemas/sch' }"), kOk);
}

TEST(TopicCodec, RefusesUnsupportedFields) {
  EXPECT_EQ(CodeOf("ingestion_data_source_settings {}"), kUnimplemented);
  EXPECT_EQ(CodeOf("message_transforms { javascript_udf { code: 'x' } }"), kUnimplemented);
  EXPECT_EQ(CodeOf("message_transforms { disabled: true } message_transforms {}"), kUnimplemented);
}

// --- Updates ---

class TopicUpdate : public ::testing::Test {
 protected:
  TopicUpdate() {
    present_ = *DecodeTopic(Topic(R"(
        labels { key: "old" value: "1" } kms_key_name: "key"
        message_retention_duration { seconds: 600 }
        schema_settings { schema: "projects/p/schemas/sch" encoding: JSON first_revision_id: "1" })"));
  }
  StatusOr<pubsub::Topic> Update(const std::string& topic, const std::string& paths) {
    pubsub::UpdateTopicRequest request;
    *request.mutable_topic() = Topic(topic);
    EXPECT_TRUE(
        google::protobuf::TextFormat::ParseFromString(paths, request.mutable_update_mask()));
    SLUICE_ASSIGN_OR_RETURN(const core::TopicConfig config, DecodeTopicUpdate(request)(present_));
    return Shown(config);
  }

  core::TopicConfig present_;
};

TEST_F(TopicUpdate, ChangesOnlyTheFieldsInTheMask) {
  const auto changed =
      Update("labels { key: 'new' value: '2' } message_retention_duration { seconds: 1200 }",
             "paths: 'labels'");
  ASSERT_TRUE(changed.ok());
  EXPECT_EQ(changed->labels_size(), 1);
  EXPECT_EQ(changed->labels().at("new"), "2");
  EXPECT_EQ(changed->message_retention_duration().seconds(), 600);
  EXPECT_EQ(changed->kms_key_name(), "key");
}

TEST_F(TopicUpdate, ClearsUnsetFieldsInTheMask) {
  const auto changed = Update("", R"(paths: "message_retention_duration" paths: "schema_settings"
                                     paths: "labels")");
  ASSERT_TRUE(changed.ok());
  EXPECT_FALSE(changed->has_message_retention_duration());
  EXPECT_FALSE(changed->has_schema_settings());
  EXPECT_EQ(changed->labels_size(), 0);
}

TEST_F(TopicUpdate, ChangesFieldsOfSettings) {
  const auto changed = Update("schema_settings { encoding: BINARY last_revision_id: '9' }",
                              "paths: 'schema_settings.last_revision_id'");
  ASSERT_TRUE(changed.ok());
  EXPECT_EQ(changed->schema_settings().encoding(), pubsub::JSON);
  EXPECT_EQ(changed->schema_settings().first_revision_id(), "1");
  EXPECT_EQ(changed->schema_settings().last_revision_id(), "9");
}

TEST_F(TopicUpdate, RefusesImmutableFields) {
  for (const char* path : {"name", "kms_key_name", "satisfies_pzs", "state", "tags", "no_such",
                           "labels_", "schema_settings.no_such", "*"}) {
    const auto refused = Update("kms_key_name: 'other'", fmt::format("paths: '{}'", path));
    EXPECT_EQ(refused.status().code(), kInvalid) << path;
  }
  EXPECT_EQ(Update("labels { key: 'k' value: 'v' }", "").status().code(), kInvalid);
  EXPECT_EQ(Update("", "paths: 'labels' paths: 'name'").status().code(), kInvalid);
}

TEST_F(TopicUpdate, ValidatesTheResult) {
  EXPECT_EQ(
      Update("message_retention_duration { seconds: 1 }", "paths: 'message_retention_duration'")
          .status()
          .code(),
      kInvalid);
  EXPECT_EQ(Update("message_transforms {}", "paths: 'message_transforms'").status().code(),
            kUnimplemented);
  EXPECT_EQ(Update("ingestion_data_source_settings {}", "paths: 'ingestion_data_source_settings'")
                .status()
                .code(),
            kUnimplemented);
}

TEST_F(TopicUpdate, KeepsADeletedSchema) {
  present_.schema->is_schema_deleted = true;
  const auto changed = Update("labels { key: 'k' value: 'v' }", "paths: 'labels'");
  ASSERT_TRUE(changed.ok());
  EXPECT_EQ(changed->schema_settings().schema(), kDeletedSchema);
  const auto replaced =
      Update("schema_settings { schema: 'projects/p/schemas/new' encoding: JSON }",
             "paths: 'schema_settings'");
  ASSERT_TRUE(replaced.ok());
  EXPECT_EQ(replaced->schema_settings().schema(), "projects/p/schemas/new");
}

}  // namespace
}  // namespace sluice::api::topic_codec_test
