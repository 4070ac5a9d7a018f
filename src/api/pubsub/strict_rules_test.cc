// SPDX-License-Identifier: Apache-2.0
#include "api/pubsub/strict_rules.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <string_view>

#include "api/pubsub/subscription_codec.h"
#include "api/pubsub/topic_codec.h"

// Each request is checked in both modes.

namespace sluice::api::strict_rules_test {
namespace {

template <typename Proto>
Proto Read(const std::string& text) {
  Proto message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
  return message;
}

struct Reports : Compatibility::Observer {
  void OnWouldRefuse(std::string_view rule, std::string_view /*reason*/) override { rules += rule; }
  void OnWouldDiffer(std::string_view rule, std::string_view /*reason*/) override {
    ADD_FAILURE() << rule;
  }
  std::string rules;
};

/// The rule that the default mode reports; strict mode must refuse with `code` if there is one.
std::string RuleOf(const std::function<Status(const PubsubOptions&)>& request,
                   absl::StatusCode code = absl::StatusCode::kInvalidArgument) {
  Reports reports;
  PubsubOptions options;
  options.accepts_exports = true;
  options.compatibility = Compatibility(false, &reports);
  EXPECT_EQ(request(options), absl::OkStatus());
  options.compatibility = Compatibility(true);
  EXPECT_EQ(request(options).code(), reports.rules.empty() ? absl::StatusCode::kOk : code);
  return reports.rules;
}

std::string RuleOfSubscription(const std::string& text) {
  return RuleOf([&text](const PubsubOptions& options) {
    return DecodeSubscription(Read<pubsub::Subscription>(text), options).status();
  });
}

std::string RuleOfTopic(const std::string& text) {
  return RuleOf([&text](const PubsubOptions& options) {
    return DecodeTopic(Read<pubsub::Topic>(text), options).status();
  });
}

std::string RuleOfUpdate(const std::string& stored, const std::string& text,
                         const std::string& path) {
  PubsubOptions permissive;
  permissive.accepts_exports = true;
  const auto present = DecodeSubscription(Read<pubsub::Subscription>(stored), permissive);
  pubsub::UpdateSubscriptionRequest request;
  *request.mutable_subscription() = Read<pubsub::Subscription>(text);
  request.mutable_update_mask()->add_paths(path);
  return RuleOf([&](const PubsubOptions& options) {
    return DecodeSubscriptionUpdate(request, options)(present.value()).status();
  });
}

std::string Push(std::string_view url, std::string_view account = "a@b.example") {
  return fmt::format(
      "push_config {{ push_endpoint: '{}' oidc_token {{ service_account_email: '{}' }} }}", url,
      account);
}

TEST(StrictRules, AShortAckDeadlineIsRefusedOnlyWhereItIsNewOrChanged) {
  const std::string rule = "short-ack-deadline";
  const std::string field = "ack_deadline_seconds";
  EXPECT_EQ(RuleOfSubscription(field + ": 1"), rule);
  EXPECT_EQ(RuleOfSubscription(field + ": 9"), rule);
  EXPECT_EQ(RuleOfSubscription(field + ": 10"), "");
  EXPECT_EQ(RuleOfSubscription(""), "");
  EXPECT_EQ(RuleOfUpdate("", field + ": 5", field), rule);
  EXPECT_EQ(RuleOfUpdate(field + ": 5", field + ": 6", field), rule);
  EXPECT_EQ(RuleOfUpdate(field + ": 5", field + ": 5", field), "");
  EXPECT_EQ(RuleOfUpdate(field + ": 5", field + ": 10", field), "");
  EXPECT_EQ(RuleOfUpdate(field + ": 5", "retain_acked_messages: true", "retain_acked_messages"),
            "");
}

TEST(StrictRules, RetentionIsNotAboveExpiration) {
  const std::string rule = "retention-above-expiration";
  const std::string day = "expiration_policy { ttl { seconds: 86400 } }";
  const std::string retains_day = "message_retention_duration { seconds: 86400 }";
  const std::string retains_more = "message_retention_duration { seconds: 86401 }";
  EXPECT_EQ(RuleOfSubscription(day + retains_day), "");
  EXPECT_EQ(RuleOfSubscription(day + retains_more), rule);
  EXPECT_EQ(RuleOfSubscription(day), rule);
  EXPECT_EQ(RuleOfSubscription("message_retention_duration { seconds: 2678400 }"), "");
  EXPECT_EQ(RuleOfSubscription("expiration_policy {}"), "");
  EXPECT_EQ(RuleOfUpdate("", day, "expiration_policy.ttl"), rule);
  EXPECT_EQ(RuleOfUpdate(day + retains_day, retains_more, "message_retention_duration"), rule);
  EXPECT_EQ(RuleOfUpdate(day, retains_day, "message_retention_duration"), "");
}

TEST(StrictRules, ATokenNeedsHttpsUnlessItStaysOnThisMachine) {
  for (const char* url : {"https://h.example/", "HTTPS://h.example", "http://LocalHost:1/",
                          "http://127.1.2.3", "http://[::1]:80/", "http://u:p@127.0.0.1/"}) {
    EXPECT_EQ(RuleOfSubscription(Push(url)), "") << url;
  }
  for (const char* url : {"http://h.example/", "HTTP://h", "http://127.example/",
                          "http://localhost@h.example/", "http://[::12]/"}) {
    EXPECT_EQ(RuleOfSubscription(Push(url)), "push-token-over-http") << url;
  }
  const std::string plain = "push_config { push_endpoint: 'http://h/' }";
  EXPECT_EQ(RuleOfSubscription(plain), "");
  EXPECT_EQ(RuleOfUpdate(plain, Push("http://h/"), "push_config.oidc_token"),
            "push-token-over-http");
  EXPECT_EQ(RuleOfUpdate(Push("https://h/"), plain, "push_config.push_endpoint"),
            "push-token-over-http");
}

TEST(StrictRules, TheAccountOfATokenIsAnEmailAddress) {
  for (const char* account : {"robot", "@b.example", "a@b@c.example", "a b@c.example", "a@"}) {
    EXPECT_EQ(RuleOfSubscription(Push("https://h/", account)), "push-token-account") << account;
  }
  const auto push = Read<pubsub::Subscription>(Push("https://h/", "robot")).push_config();
  EXPECT_EQ(RuleOf([&push](const PubsubOptions& options) {
              return DecodePushConfigUpdate(push, options)({}).status();
            }),
            "push-token-account");
}

TEST(StrictRules, AnUpdateIsNotCheckedForWhatItKeeps) {
  for (const std::string& stored :
       {Push("http://h/", "robot"), std::string("expiration_policy { ttl { seconds: 86400 } }"),
        std::string("bigquery_config { table: 't' } enable_exactly_once_delivery: true"),
        std::string("message_transforms { disabled: true }")}) {
    EXPECT_EQ(RuleOfUpdate(stored, "ack_deadline_seconds: 20", "ack_deadline_seconds"), "")
        << stored;
  }
  const auto topic = DecodeTopic(Read<pubsub::Topic>("kms_key_name: 'key'"));
  const auto request = Read<pubsub::UpdateTopicRequest>("update_mask { paths: 'labels' }");
  EXPECT_EQ(RuleOf([&](const PubsubOptions& options) {
              return DecodeTopicUpdate(request, options)(topic.value()).status();
            }),
            "");
}

TEST(StrictRules, AKeyHasAFullName) {
  EXPECT_EQ(RuleOfTopic("kms_key_name: 'projects/p/locations/l/keyRings/r/cryptoKeys/k'"), "");
  EXPECT_EQ(RuleOfTopic("kms_key_name: 'projects/p/locations/l/keyRings/r/cryptoKeys/'"),
            "kms-key-name");
  EXPECT_EQ(RuleOfTopic("kms_key_name: 'key'"), "kms-key-name");
}

TEST(StrictRules, ExportsHaveValidValues) {
  for (const char* text :
       {"bigquery_config { table: 'p.d.t' }", "bigquery_config { table: 'p:d.t' }",
        "bigtable_config { table: 'projects/p/instances/i/tables/t' }",
        "cloud_storage_config { bucket: 'b' max_bytes: 1000 max_messages: 1000 }",
        "cloud_storage_config { bucket: 'b' max_bytes: 10737418240 max_duration { seconds: 600 } "
        "}"}) {
    EXPECT_EQ(RuleOfSubscription(text), "") << text;
  }
  for (const char* text :
       {"bigquery_config { table: 'd.t' }", "bigtable_config { table: 't' }",
        "bigquery_config { table: 'p.d.t' use_topic_schema: true use_table_schema: true }",
        "bigquery_config { table: 'p.d.t' service_account_email: 'robot' }",
        "cloud_storage_config { bucket: 'gs://b' }",
        "cloud_storage_config { bucket: 'b' filename_suffix: 'x/' }",
        "cloud_storage_config { bucket: 'b' max_bytes: 999 }",
        "cloud_storage_config { bucket: 'b' max_bytes: 10737418241 }",
        "cloud_storage_config { bucket: 'b' max_messages: 999 }",
        "cloud_storage_config { bucket: 'b' max_duration { seconds: 59 } }"}) {
    EXPECT_EQ(RuleOfSubscription(text), "export-settings") << text;
  }
  EXPECT_EQ(RuleOfUpdate("bigquery_config { table: 'p.d.t' }", "enable_exactly_once_delivery: true",
                         "enable_exactly_once_delivery"),
            "exactly-once-export");
}

TEST(StrictRules, IngestionAndTransformsHaveTheirRequiredFields) {
  for (const char* source : {"aws_kinesis", "cloud_storage", "aws_msk", "confluent_cloud"}) {
    EXPECT_EQ(RuleOfTopic(fmt::format("ingestion_data_source_settings {{ {} {{}} }}", source)),
              "ingestion-settings")
        << source;
  }
  EXPECT_EQ(RuleOfTopic("ingestion_data_source_settings { aws_kinesis { stream_arn: 's' "
                        "consumer_arn: 'c' aws_role_arn: 'r' gcp_service_account: 'a' } }"),
            "");
  const std::string transform =
      "message_transforms { disabled: true javascript_udf { function_name: 'f' code: 'c' } }";
  EXPECT_EQ(RuleOfTopic(transform), "");
  EXPECT_EQ(RuleOfTopic(transform + transform), "transform-settings");
  EXPECT_EQ(RuleOfSubscription("message_transforms { disabled: true }"), "transform-settings");
}

TEST(StrictRules, APublishHasOneOrderingKey) {
  const auto rule_of = [](std::string_view first, std::string_view second) {
    const auto request = Read<pubsub::PublishRequest>(fmt::format(
        "messages {{ ordering_key: '{}' }} messages {{ ordering_key: '{}' }}", first, second));
    return RuleOf(
        [&request](const PubsubOptions& options) {
          return CheckPublishRules(request.messages(), options);
        },
        absl::StatusCode::kFailedPrecondition);
  };
  EXPECT_EQ(rule_of("", ""), "");
  EXPECT_EQ(rule_of("k", "k"), "");
  EXPECT_EQ(rule_of("k", "l"), "mixed-ordering-keys");
  EXPECT_EQ(rule_of("", "k"), "mixed-ordering-keys");
}

TEST(StrictRules, APublishHasTenMillionBytesUnlessTheLimitIsRaised) {
  pubsub::PublishRequest request;
  request.add_messages()->mutable_data()->resize(9'999'998);
  (*request.add_messages()->mutable_attributes())["k"] = "v";
  const auto publish = [&request](const PubsubOptions& options) {
    return CheckPublishRules(request.messages(), options);
  };
  EXPECT_EQ(RuleOf(publish), "");
  request.add_messages()->set_data("x");
  EXPECT_EQ(RuleOf(publish), "publish-size");
  EXPECT_EQ(RuleOf([&publish](PubsubOptions options) {
              options.publish_bytes_max = kPublishBytesDefault + 1;
              return publish(options);
            }),
            "");
}

}  // namespace
}  // namespace sluice::api::strict_rules_test
