// SPDX-License-Identifier: Apache-2.0

// Compares docs/reference/fields-pubsub.md with the Pub/Sub services, see
// front/testing/field_walk.h.

#include <string>
#include <utility>

#include "front/pubsub/testing/pubsub_fixture.h"
#include "front/testing/field_walk.h"

namespace sluice::front::testing {
namespace {

const FieldWalk::NonDefaultValues kNonDefaultValues = {
    {"Topic.ingestion_data_source_settings", "ingestion_data_source_settings {}"},
    {"Topic.message_transforms", "message_transforms {}"},
    {"Topic.message_retention_duration", "message_retention_duration { seconds: 700 }"},
    {"SchemaSettings.schema", "schema: 'projects/p/schemas/aaa'"},
    {"SchemaSettings.encoding", "encoding: BINARY"},
    {"Subscription.topic", "topic: 'projects/p/topics/dead'"},
    {"Subscription.message_transforms", "message_transforms {}"},
    {"Subscription.bigquery_config", "bigquery_config {}"},
    {"Subscription.cloud_storage_config", "cloud_storage_config {}"},
    {"Subscription.bigtable_config", "bigtable_config {}"},
    {"Subscription.ack_deadline_seconds", "ack_deadline_seconds: 20"},
    {"Subscription.message_retention_duration", "message_retention_duration { seconds: 700 }"},
    {"Subscription.filter", "filter: 'attributes:x'"},
    {"ExpirationPolicy.ttl", "ttl { seconds: 90000 }"},
    {"DeadLetterPolicy.dead_letter_topic", "dead_letter_topic: 'projects/p/topics/top'"},
    {"DeadLetterPolicy.max_delivery_attempts", "max_delivery_attempts: 9"},
    {"RetryPolicy.minimum_backoff", "minimum_backoff { seconds: 1 }"},
    {"RetryPolicy.maximum_backoff", "maximum_backoff { seconds: 20 }"},
    {"PushConfig.push_endpoint", "push_endpoint: 'http://other/'"},
    {"PushConfig.attributes", "attributes { key: 'x-goog-version' value: 'v2' }"},
    {"ModifyAckDeadlineRequest.ack_deadline_seconds", "ack_deadline_seconds: 60"},
    {"PullRequest.max_messages", "max_messages: 1"},
    {"PullRequest.return_immediately", "return_immediately: true"},
    {"Snapshot.expire_time", "expire_time { seconds: 1700050000 }"},
    {"SeekRequest.time", "time { seconds: 1800000000 }"},
    {"SeekRequest.snapshot", "snapshot: 'projects/p/snapshots/aaa'"},
    {"Schema.type", "type: PROTOCOL_BUFFER"},
    {"Schema.compiled_proto_schema", "compiled_proto_schema {}"},
    {"CreateSchemaRequest.schema_id", "schema_id: 'named'"},
    {"GetSchemaRequest.view", "view: BASIC"},
    {"ListSchemasRequest.view", "view: FULL"},
    {"ListSchemaRevisionsRequest.view", "view: BASIC"},
    {"google.iam.v1.TestIamPermissionsRequest.permissions", "permissions: 'pubsub.topics.get'"},
};

const FieldWalk::RequiredFields kRequiredFields = {
    {"MessageStoragePolicy.enforce_in_transit", "allowed_persistence_regions: 'x'"},
    {"SchemaSettings.schema", "encoding: JSON"},
    {"SchemaSettings.encoding", "schema: 'projects/p/schemas/bbb'"},
    {"SchemaSettings.first_revision_id", "schema: 'projects/p/schemas/bbb' encoding: JSON"},
    {"SchemaSettings.last_revision_id", "schema: 'projects/p/schemas/bbb' encoding: JSON"},
    {"DeadLetterPolicy.max_delivery_attempts", "dead_letter_topic: 'projects/p/topics/dead'"},
    {"PushConfig.attributes", "push_endpoint: 'http://h/'"},
    {"PushConfig.oidc_token", "push_endpoint: 'http://h/'"},
    {"PushConfig.pubsub_wrapper", "push_endpoint: 'http://h/'"},
    {"PushConfig.no_wrapper", "push_endpoint: 'http://h/'"},
    {"PushConfig.OidcToken.audience", "service_account_email: 'a@b'"},
    {"PullRequest.max_messages", "subscription: 'projects/p/subscriptions/bbb'"},
    {"google.iam.v1.Binding.role", "members: 'user:a@b'"},
    {"google.iam.v1.Binding.members", "role: 'roles/viewer'"},
    {"google.iam.v1.Binding.condition", "role: 'roles/viewer' members: 'user:a@b'"},
};

constexpr const char* kDefinition = R"({\"type\":\"record\",\"name\":\"R\",\"fields\":[]})";

/// A server with some resources of each kind, for one call.
class PopulatedServer : public PubsubTest {
 public:
  PopulatedServer() {
    for (const char* id : {"top", "dead", "third"}) EXPECT_TRUE(CreateTopic(id).ok());
    for (const char* id : {"aaa", "bbb", "sub"}) EXPECT_TRUE(CreateSubscription(id, "top").ok());
    for (const char* id : {"aaa", "bbb", "ccc"}) {
      EXPECT_TRUE(Subscriber(&SubscriberService::CreateSnapshot,
                             fmt::format("name: 'projects/p/snapshots/{}' subscription: "
                                         "'projects/p/subscriptions/sub'",
                                         id))
                      .ok());
      EXPECT_TRUE(Schemas(&SchemaService::CreateSchema,
                          fmt::format("parent: 'projects/p' schema_id: '{}' {}", id, Avro("")))
                      .ok());
    }
    for (int i = 0; i < 2; ++i) {
      EXPECT_TRUE(Schemas(&SchemaService::CommitSchema,
                          "name: 'projects/p/schemas/aaa' " + Avro("projects/p/schemas/aaa"))
                      .ok());
    }
    EXPECT_TRUE(Publish("top", "messages { data: 'a' } messages { data: 'b' }").ok());
    EXPECT_TRUE(Subscriber(&SubscriberService::Acknowledge,
                           "subscription: 'projects/p/subscriptions/sub' ack_ids: '" +
                               Pull("sub", 1).at(0).ack_id() + "'")
                    .ok());
    held_ = Pull("aaa").at(0).ack_id();
    revision_ = Schemas(&SchemaService::GetSchema, "name: 'projects/p/schemas/aaa'")->revision_id();
  }
  void TestBody() override {}

  static std::string Avro(const std::string& name) {
    return fmt::format("schema {{ name: '{}' type: AVRO definition: \"{}\" }}", name, kDefinition);
  }

  /// `valid` may contain {held}, an acknowledgement id, and {revision}, a revision of schema aaa.
  template <typename Service, typename Request, typename Response>
  FieldWalk::Result CallMethod(Service PubsubServices::* service,
                               void (Service::*method)(Request&, Response&, Call&),
                               const std::string& valid, const FieldWalk::Change& change) {
    auto request = Read<Request>(
        fmt::format(fmt::runtime(valid), fmt::arg("held", held_), fmt::arg("revision", revision_)));
    change(&request);
    PubsubCall<Response> call;
    (services_.*service.*method)(request, call.response, call);
    std::string state = call.end ? "answered at once\n" : "answered later\n";
    engine_.RunFor(absl::Seconds(6));
    EXPECT_TRUE(call.end.has_value());
    state += fmt::format("{}\n{}\n", sluice::Message(*call.end), call.response.DebugString());
    return {*call.end, state + Resources()};
  }

 private:
  /// All resources after the call.
  std::string Resources() {
    std::string resources;
    const auto note = [&resources](const auto& response) {
      resources += response.ok() ? response->DebugString() : response.status().ToString();
    };
    const std::string project = "project: 'projects/p'";
    note(PubsubTest::Publisher(&PublisherService::ListTopics, project));
    note(Subscriber(&SubscriberService::ListSubscriptions, project));
    note(Subscriber(&SubscriberService::ListSnapshots, project));
    note(Schemas(&SchemaService::ListSchemas, "parent: 'projects/p' view: FULL"));
    note(Schemas(&SchemaService::ListSchemaRevisions, "name: 'projects/p/schemas/aaa'"));
    for (const char* id : {"aaa", "bbb", "sub"}) {
      note(Subscriber(&SubscriberService::Pull,
                      fmt::format("subscription: 'projects/p/subscriptions/{}' max_messages: 9 "
                                  "return_immediately: true",
                                  id)));
    }
    return resources;
  }

  std::string held_;
  std::string revision_;
};

class PubsubFields : public ::testing::Test {
 protected:
  PubsubFields() {
    for (const char* service : {"google.pubsub.v1.Publisher", "google.pubsub.v1.Subscriber",
                                "google.pubsub.v1.SchemaService", "google.iam.v1.IAMPolicy"}) {
      walk_.AddService(service);
    }
    AddTopicCalls();
    AddSubscriptionCalls();
    AddSnapshotCalls();
    AddSchemaCalls();
    const std::string resource = "resource: 'projects/p/topics/top' ";
    AddCall("GetIamPolicy", &PubsubServices::iam, &PubsubIamService::GetIamPolicy, resource);
    AddCall("SetIamPolicy", &PubsubServices::iam, &PubsubIamService::SetIamPolicy,
            resource + "policy {{}} update_mask {{ paths: '*' }}");
    AddCall("TestIamPermissions", &PubsubServices::iam, &PubsubIamService::TestIamPermissions,
            resource);
  }

  template <typename Service, typename Request, typename Response>
  void AddCall(const std::string& name, Service PubsubServices::* service,
               void (Service::*method)(Request&, Response&, Call&), const std::string& valid) {
    walk_.AddCall(name, [service, method, valid](const FieldWalk::Change& change) {
      return PopulatedServer().CallMethod(service, method, valid, change);
    });
  }

  void AddTopicCalls() {
    const auto add = [this](const std::string& name, auto method, const std::string& valid) {
      AddCall(name, &PubsubServices::publisher, method, valid);
    };
    const std::string topic = "topic: 'projects/p/topics/top' ";
    add("CreateTopic", &PublisherService::CreateTopic, "name: 'projects/p/topics/new'");
    add("UpdateTopic", &PublisherService::UpdateTopic,
        "topic {{ name: 'projects/p/topics/top' }} update_mask {{ paths: 'labels' "
        "paths: 'message_storage_policy' paths: 'schema_settings' paths: 'message_transforms' "
        "paths: 'message_retention_duration' paths: 'ingestion_data_source_settings' }}");
    add("Publish", &PublisherService::Publish, topic + "messages {{ data: 'c' }}");
    add("GetTopic", &PublisherService::GetTopic, topic);
    add("ListTopics", &PublisherService::ListTopics, "project: 'projects/p'");
    add("ListTopicSubscriptions", &PublisherService::ListTopicSubscriptions, topic);
    add("ListTopicSnapshots", &PublisherService::ListTopicSnapshots, topic);
    add("DeleteTopic", &PublisherService::DeleteTopic, topic);
    add("DetachSubscription", &PublisherService::DetachSubscription, kSub);
  }

  void AddSubscriptionCalls() {
    const auto add = [this](const std::string& name, auto method, const std::string& valid) {
      AddCall(name, &PubsubServices::subscriber, method, valid);
    };
    add("CreateSubscription", &SubscriberService::CreateSubscription,
        "name: 'projects/p/subscriptions/new' topic: 'projects/p/topics/top'");
    add("UpdateSubscription", &SubscriberService::UpdateSubscription,
        "subscription {{ name: 'projects/p/subscriptions/sub' }} update_mask {{ "
        "paths: 'push_config' paths: 'bigquery_config' paths: 'cloud_storage_config' "
        "paths: 'bigtable_config' paths: 'ack_deadline_seconds' paths: 'retain_acked_messages' "
        "paths: 'message_retention_duration' paths: 'labels' paths: 'expiration_policy' "
        "paths: 'dead_letter_policy' paths: 'retry_policy' "
        "paths: 'enable_exactly_once_delivery' paths: 'message_transforms' }}");
    add("GetSubscription", &SubscriberService::GetSubscription, kSub);
    add("ListSubscriptions", &SubscriberService::ListSubscriptions, "project: 'projects/p'");
    add("DeleteSubscription", &SubscriberService::DeleteSubscription, kSub);
    const std::string held = "subscription: 'projects/p/subscriptions/aaa' ack_ids: '{held}' ";
    add("ModifyAckDeadline", &SubscriberService::ModifyAckDeadline, held);
    add("Acknowledge", &SubscriberService::Acknowledge, held);
    // All messages are leased, so that a waiting pull differs from one that returns at once.
    add("Pull", &SubscriberService::Pull,
        "subscription: 'projects/p/subscriptions/aaa' max_messages: 2");
    add("ModifyPushConfig", &SubscriberService::ModifyPushConfig, kSub);
    add("Seek", &SubscriberService::Seek, std::string(kSub) + "time {{ seconds: 0 }}");
  }

  void AddSnapshotCalls() {
    const auto add = [this](const std::string& name, auto method, const std::string& valid) {
      AddCall(name, &PubsubServices::subscriber, method, valid);
    };
    const std::string snapshot = "snapshot: 'projects/p/snapshots/aaa'";
    add("GetSnapshot", &SubscriberService::GetSnapshot, snapshot);
    add("ListSnapshots", &SubscriberService::ListSnapshots, "project: 'projects/p'");
    add("CreateSnapshot", &SubscriberService::CreateSnapshot,
        std::string("name: 'projects/p/snapshots/new' ") + kSub);
    add("UpdateSnapshot", &SubscriberService::UpdateSnapshot,
        "snapshot {{ name: 'projects/p/snapshots/aaa' expire_time {{ seconds: 1700040000 }} }} "
        "update_mask {{ paths: 'labels' paths: 'expire_time' }}");
    add("DeleteSnapshot", &SubscriberService::DeleteSnapshot, snapshot);
  }

  void AddSchemaCalls() {
    const auto add = [this](const std::string& name, auto method, const std::string& valid) {
      AddCall(name, &PubsubServices::schemas, method, valid);
    };
    const std::string parent = "parent: 'projects/p' ";
    const std::string name = "name: 'projects/p/schemas/aaa' ";
    const std::string avro =
        "schema {{ name: 'projects/p/schemas/aaa' type: AVRO definition: '\"int\"' }} ";
    add("CreateSchema", &SchemaService::CreateSchema, parent + "schema_id: 'new' " + avro);
    add("GetSchema", &SchemaService::GetSchema, name);
    add("ListSchemas", &SchemaService::ListSchemas, parent);
    add("ListSchemaRevisions", &SchemaService::ListSchemaRevisions, name);
    add("CommitSchema", &SchemaService::CommitSchema, name + avro);
    add("RollbackSchema", &SchemaService::RollbackSchema, name + "revision_id: '{revision}'");
    add("DeleteSchemaRevision", &SchemaService::DeleteSchemaRevision,
        "name: 'projects/p/schemas/aaa@{revision}'");
    add("DeleteSchema", &SchemaService::DeleteSchema, name);
    add("ValidateSchema", &SchemaService::ValidateSchema, parent + avro);
    add("ValidateMessage", &SchemaService::ValidateMessage,
        parent + avro + "encoding: JSON message: '12'");
  }

  static constexpr const char* kSub = "subscription: 'projects/p/subscriptions/sub' ";
  FieldWalk walk_{"docs/reference/fields-pubsub.md", "google.pubsub.v1.", kNonDefaultValues,
                  kRequiredFields};
};

TEST_F(PubsubFields, EveryPublishedMethodHasARow) { walk_.CheckMethods(); }

TEST_F(PubsubFields, EveryFieldHasARowAndEveryRowAField) { walk_.CheckRowsMatchFields(); }

TEST_F(PubsubFields, ValidRequestsOfAllUnaryMethodsSucceed) {
  for (const auto* method : walk_.methods()) {
    EXPECT_NE(walk_.has_call(method->name()), method->client_streaming()) << method->name();
  }
  walk_.CheckValidRequests();
}

TEST_F(PubsubFields, RefusedFieldsAreRefusedByName) { walk_.CheckRefusedFields(); }

TEST_F(PubsubFields, IgnoredFieldsChangeNothing) { walk_.CheckIgnoredFields(); }

TEST_F(PubsubFields, FieldsActedOnMakeADifference) { walk_.CheckFieldsActedOn(); }

}  // namespace
}  // namespace sluice::front::testing
