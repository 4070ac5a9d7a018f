// SPDX-License-Identifier: Apache-2.0
#include "api/pubsub/inactive_settings.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>

#include "api/pubsub/subscription_codec.h"
#include "api/pubsub/topic_codec.h"

// Export, ingestion and disabled transforms, through the codecs.

namespace sluice::api::inactive_settings_test {
namespace {

using ::testing::HasSubstr;

template <typename Proto>
Proto Read(const std::string& text) {
  Proto message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
  return message;
}

class InactiveSettings : public ::testing::Test {
 protected:
  InactiveSettings() { options_.accepts_exports = true; }

  Status CreateSubscription(const std::string& text) {
    SLUICE_ASSIGN_OR_RETURN(subscription_.config,
                            DecodeSubscription(Read<pubsub::Subscription>(text), options_));
    return absl::OkStatus();
  }
  Status UpdateSubscription(const std::string& text, const std::string& path) {
    pubsub::UpdateSubscriptionRequest request;
    *request.mutable_subscription() = Read<pubsub::Subscription>(text);
    request.mutable_update_mask()->add_paths(path);
    SLUICE_ASSIGN_OR_RETURN(subscription_.config,
                            DecodeSubscriptionUpdate(request, options_)(subscription_.config));
    return absl::OkStatus();
  }
  [[nodiscard]] pubsub::Subscription GetSubscription() const {
    pubsub::Subscription out;
    EncodeSubscription(subscription_, &out);
    return out;
  }
  Status CreateTopic(const std::string& text) {
    SLUICE_ASSIGN_OR_RETURN(topic_.config, DecodeTopic(Read<pubsub::Topic>(text), options_));
    return absl::OkStatus();
  }
  Status UpdateTopic(const std::string& text, const std::string& path) {
    pubsub::UpdateTopicRequest request;
    *request.mutable_topic() = Read<pubsub::Topic>(text);
    request.mutable_update_mask()->add_paths(path);
    SLUICE_ASSIGN_OR_RETURN(topic_.config, DecodeTopicUpdate(request, options_)(topic_.config));
    return absl::OkStatus();
  }
  [[nodiscard]] pubsub::Topic GetTopic() const {
    pubsub::Topic out;
    EncodeTopic(topic_, &out);
    return out;
  }

  PubsubOptions options_;
  core::Subscription subscription_;
  core::Topic topic_;
};

TEST_F(InactiveSettings, AreRefusedWithTheNameOfTheSetting) {
  options_.accepts_exports = false;
  for (const Status& status :
       {CreateSubscription("bigquery_config { table: 'p.d.t' }"),
        UpdateSubscription("bigtable_config { table: 't' }", "bigtable_config"),
        CreateTopic("ingestion_data_source_settings { cloud_storage { bucket: 'b' } }")}) {
    EXPECT_TRUE(absl::IsUnimplemented(status)) << status;
    EXPECT_THAT(std::string(Message(status)), HasSubstr("pubsub.accept_exports"));
  }
}

TEST_F(InactiveSettings, AnExportIsReturnedAsNotFound) {
  for (const std::string field : {"bigquery_config", "cloud_storage_config", "bigtable_config"}) {
    ASSERT_TRUE(
        CreateSubscription(field + " { state: ACTIVE service_account_email: 'a@b.c' }").ok());
    EXPECT_EQ(ExportField(subscription_.config), field);
    EXPECT_FALSE(subscription_.config.push.has_value());
    EXPECT_EQ(GetSubscription().state(), pubsub::Subscription::RESOURCE_ERROR);
    EXPECT_THAT(GetSubscription().DebugString(),
                ::testing::AllOf(HasSubstr("state: NOT_FOUND"), HasSubstr("a@b.c")));
  }
}

TEST_F(InactiveSettings, EachSourceIsReturnedAsNotFound) {
  for (const char* source :
       {"aws_kinesis", "cloud_storage", "azure_event_hubs", "aws_msk", "confluent_cloud"}) {
    ASSERT_TRUE(
        CreateTopic(
            fmt::format("ingestion_data_source_settings {{ {} {{ state: ACTIVE }} }}", source))
            .ok());
    EXPECT_TRUE(HasIngestion(topic_.config));
    EXPECT_EQ(GetTopic().state(), pubsub::Topic::INGESTION_RESOURCE_ERROR);
    EXPECT_THAT(GetTopic().DebugString(), HasSubstr("_NOT_FOUND")) << source;
  }
}

TEST_F(InactiveSettings, AnExportIsUpdatedAndClearedByMask) {
  ASSERT_TRUE(CreateSubscription("bigquery_config { table: 'p.d.t' write_metadata: true }").ok());
  ASSERT_TRUE(
      UpdateSubscription("bigquery_config { table: 'p.d.u' }", "bigquery_config.table").ok());
  EXPECT_EQ(GetSubscription().bigquery_config().table(), "p.d.u");
  EXPECT_TRUE(GetSubscription().bigquery_config().write_metadata());
  EXPECT_TRUE(absl::IsInvalidArgument(
      UpdateSubscription("push_config { push_endpoint: 'http://h/' }", "push_config")));
  ASSERT_TRUE(UpdateSubscription("bigquery_config {}", "bigquery_config").ok());
  EXPECT_EQ(ExportField(subscription_.config), "");
  EXPECT_EQ(GetSubscription().state(), pubsub::Subscription::ACTIVE);
}

TEST_F(InactiveSettings, WithoutTheSettingAStoredExportCanBeKeptOrCleared) {
  ASSERT_TRUE(CreateSubscription("bigquery_config { table: 'p.d.t' }").ok());
  options_.accepts_exports = false;
  EXPECT_TRUE(UpdateSubscription("ack_deadline_seconds: 20", "ack_deadline_seconds").ok());
  EXPECT_TRUE(
      UpdateSubscription("bigquery_config { table: 'p.d.t' state: NOT_FOUND }", "bigquery_config")
          .ok());
  EXPECT_TRUE(absl::IsUnimplemented(
      UpdateSubscription("bigquery_config { table: 'p.d.u' }", "bigquery_config")));
  EXPECT_EQ(GetSubscription().bigquery_config().table(), "p.d.t");
  EXPECT_TRUE(UpdateSubscription("", "bigquery_config").ok());
  EXPECT_FALSE(GetSubscription().has_bigquery_config());
}

TEST_F(InactiveSettings, WithoutTheSettingAStoredIngestionCanBeKeptOrCleared) {
  const std::string field = "ingestion_data_source_settings";
  ASSERT_TRUE(CreateTopic(field + " { cloud_storage { bucket: 'b' } }").ok());
  options_.accepts_exports = false;
  EXPECT_TRUE(UpdateTopic("labels { key: 'k' value: 'v' }", "labels").ok());
  EXPECT_TRUE(
      absl::IsUnimplemented(UpdateTopic(field + " { cloud_storage { bucket: 'c' } }", field)));
  EXPECT_EQ(GetTopic().ingestion_data_source_settings().cloud_storage().bucket(), "b");
  EXPECT_TRUE(UpdateTopic("", field).ok());
  EXPECT_EQ(GetTopic().state(), pubsub::Topic::ACTIVE);
}

TEST_F(InactiveSettings, DisabledTransformsNeedNoSetting) {
  options_.accepts_exports = false;
  const std::string disabled = "message_transforms { disabled: true javascript_udf { code: 'x' } }";
  ASSERT_TRUE(CreateTopic(disabled).ok());
  ASSERT_TRUE(CreateSubscription(disabled).ok());
  EXPECT_EQ(GetTopic().message_transforms(0).javascript_udf().code(), "x");
  EXPECT_TRUE(GetSubscription().message_transforms(0).disabled());
  EXPECT_EQ(GetSubscription().state(), pubsub::Subscription::ACTIVE);
  EXPECT_TRUE(UpdateTopic("", "message_transforms").ok());
  EXPECT_EQ(GetTopic().message_transforms_size(), 0);
}

TEST_F(InactiveSettings, EnabledTransformsAreRefusedDespiteTheSetting) {
  EXPECT_TRUE(absl::IsUnimplemented(CreateTopic("message_transforms { javascript_udf {} }")));
  EXPECT_TRUE(absl::IsUnimplemented(
      CreateSubscription("message_transforms { disabled: true } message_transforms {}")));
}

TEST_F(InactiveSettings, ValuesThatJsonCannotExpressAreRefused) {
  EXPECT_TRUE(absl::IsInvalidArgument(
      CreateSubscription("cloud_storage_config { max_duration { seconds: 1 nanos: -1 } }")));
  EXPECT_TRUE(
      absl::IsInvalidArgument(CreateTopic("ingestion_data_source_settings { cloud_storage { "
                                          "minimum_object_create_time { nanos: -1 } } }")));
  const auto with_parameter = [this](const std::string& value) {
    return CreateTopic(
        "message_transforms { disabled: true ai_inference { unstructured_inference { "
        "parameters { fields { key: 'k' value { " +
        value + " } } } } } }");
  };
  EXPECT_TRUE(absl::IsInvalidArgument(with_parameter("")));
  EXPECT_TRUE(absl::IsInvalidArgument(with_parameter("number_value: nan")));
  std::string nested = "number_value: 1";
  for (int level = 1; level <= 11; ++level) {
    EXPECT_EQ(with_parameter(nested).ok(), level <= 10) << level;
    nested = fmt::format("list_value {{ values {{ {} }} }}", nested);
  }
}

TEST_F(InactiveSettings, TheirSizeIsLimited) {
  const auto with_bytes = [this](std::size_t bytes) {
    constexpr std::size_t kFramingBytes = 9;
    return CreateSubscription(
        fmt::format("bigquery_config {{ table: '{}' }}", std::string(bytes - kFramingBytes, 't')));
  };
  EXPECT_TRUE(with_bytes(kInactiveSettingsBytesMax).ok());
  EXPECT_TRUE(absl::IsInvalidArgument(with_bytes(kInactiveSettingsBytesMax + 1)));
}

}  // namespace
}  // namespace sluice::api::inactive_settings_test
