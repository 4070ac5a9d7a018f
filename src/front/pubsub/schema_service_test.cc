// SPDX-License-Identifier: Apache-2.0
#include "front/pubsub/schema_service.h"

#include <string>
#include <vector>

#include "front/pubsub/testing/pubsub_fixture.h"

// The methods of SchemaService, and the access policies of all resources.

namespace sluice::front::testing::schema_service_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr auto kOk = absl::StatusCode::kOk;
constexpr auto kInvalid = absl::StatusCode::kInvalidArgument;
constexpr auto kNotFound = absl::StatusCode::kNotFound;

constexpr std::string_view kLong =
    R"({\"type\":\"record\",\"name\":\"R\",\"fields\":[{\"name\":\"n\",\"type\":\"long\"}]})";
constexpr std::string_view kText =
    R"({\"type\":\"record\",\"name\":\"R\",\"fields\":[{\"name\":\"n\",\"type\":\"string\"}]})";
constexpr const char* kName = "name: 'projects/p/schemas/sch' ";

class SchemaServiceTest : public PubsubTest {
 protected:
  static std::string Avro(std::string_view definition) {
    return fmt::format("schema {{ name: 'projects/p/schemas/sch' type: AVRO definition: \"{}\" }}",
                       definition);
  }
  StatusOr<pubsub::Schema> Create(std::string_view id, const std::string& schema) {
    return Schemas(&SchemaService::CreateSchema,
                   fmt::format("parent: 'projects/p' schema_id: '{}' {}", id, schema));
  }
  StatusOr<pubsub::Schema> Commit(std::string_view definition) {
    return Schemas(&SchemaService::CommitSchema, kName + Avro(definition));
  }
  std::vector<std::string> Revisions() {
    std::vector<std::string> ids;
    const auto listed = Schemas(&SchemaService::ListSchemaRevisions, kName);
    EXPECT_TRUE(listed.ok());
    for (const auto& each : listed->schemas()) ids.push_back(each.revision_id());
    return ids;
  }
};

TEST_F(SchemaServiceTest, CreatesValidSchemas) {
  const auto created = Create("sch", Avro(kLong));
  ASSERT_TRUE(created.ok()) << created.status();
  EXPECT_EQ(created->name(), "projects/p/schemas/sch");
  EXPECT_EQ(created->type(), pubsub::Schema::AVRO);
  EXPECT_EQ(created->revision_id().size(), 8u);
  EXPECT_EQ(created->revision_create_time().seconds(), absl::ToUnixSeconds(engine_.world().now()));
  EXPECT_EQ(Create("sch", Avro(kLong)).status().code(), absl::StatusCode::kAlreadyExists);
  EXPECT_EQ(Create("proto",
                   "schema { type: PROTOCOL_BUFFER definition: 'syntax = \"proto3\"; "
                   "message M { string s = 1; }' }")
                .status()
                .code(),
            kOk);
}

TEST_F(SchemaServiceTest, RefusesInvalidSchemas) {
  EXPECT_EQ(Create("sch", "schema { type: AVRO definition: '{' }").status().code(), kInvalid);
  EXPECT_EQ(Create("sch", "schema { definition: '\"string\"' }").status().code(), kInvalid);
  EXPECT_EQ(Create("sch", "").status().code(), kInvalid);
  EXPECT_EQ(Create("goog1", Avro(kLong)).status().code(), kInvalid);
  EXPECT_EQ(Create("", Avro(kLong)).status().code(), kInvalid);
  EXPECT_EQ(Create("sch",
                   "schema { type: PROTOCOL_BUFFER definition: 'syntax = \"proto3\"; "
                   "message A {} message B {}' }")
                .status()
                .code(),
            kInvalid);
  EXPECT_EQ(Create("sch",
                   "schema { type: PROTOCOL_BUFFER definition: 'syntax = \"proto3\"; import "
                   "\"x.proto\"; message A {}' }")
                .status()
                .code(),
            kInvalid);
  EXPECT_EQ(Schemas(&SchemaService::GetSchema, kName).status().code(), kNotFound);
}

TEST_F(SchemaServiceTest, ReturnsTheRequestedView) {
  ASSERT_TRUE(Create("sch", Avro(kLong)).ok());
  EXPECT_NE(Schemas(&SchemaService::GetSchema, kName)->definition(), "");
  EXPECT_EQ(Schemas(&SchemaService::GetSchema, std::string(kName) + "view: BASIC")->definition(),
            "");
  EXPECT_EQ(Schemas(&SchemaService::ListSchemas, "parent: 'projects/p'")->schemas(0).definition(),
            "");
  EXPECT_NE(Schemas(&SchemaService::ListSchemas, "parent: 'projects/p' view: FULL")
                ->schemas(0)
                .definition(),
            "");
  EXPECT_NE(Schemas(&SchemaService::ListSchemaRevisions, kName)->schemas(0).definition(), "");
  EXPECT_EQ(Schemas(&SchemaService::ListSchemaRevisions, std::string(kName) + "view: BASIC")
                ->schemas(0)
                .definition(),
            "");
}

TEST_F(SchemaServiceTest, CommitsRollsBackAndDeletesRevisions) {
  const std::string first = Create("sch", Avro(kLong))->revision_id();
  const auto committed = Commit(kText);
  ASSERT_TRUE(committed.ok()) << committed.status();
  const std::string second = committed->revision_id();
  EXPECT_THAT(Revisions(), ElementsAre(first, second));
  const auto rolled =
      Schemas(&SchemaService::RollbackSchema, fmt::format("{} revision_id: '{}'", kName, first));
  ASSERT_TRUE(rolled.ok());
  const std::string third = rolled->revision_id();
  EXPECT_THAT(Revisions(), ElementsAre(first, second, third));
  const auto at = [&](const std::string& id) {
    return Schemas(&SchemaService::GetSchema, fmt::format("name: 'projects/p/schemas/sch@{}'", id));
  };
  EXPECT_EQ(rolled->definition(), at(first)->definition());
  EXPECT_EQ(Schemas(&SchemaService::GetSchema, kName)->revision_id(), third);
  EXPECT_EQ(at("00000000").status().code(), kNotFound);

  const auto remove = [&](const std::string& request) {
    return Schemas(&SchemaService::DeleteSchemaRevision, request).status().code();
  };
  EXPECT_EQ(remove(fmt::format("name: 'projects/p/schemas/sch@{}'", second)), kOk);
  EXPECT_THAT(Revisions(), ElementsAre(first, third));
  EXPECT_EQ(remove(fmt::format("name: 'projects/p/schemas/sch@{}'", second)), kNotFound);
  EXPECT_EQ(remove(kName), kInvalid) << "which one?";
  EXPECT_EQ(
      remove(fmt::format("name: 'projects/p/schemas/sch@{}' revision_id: '{}'", first, third)),
      kInvalid)
      << "one of two";
  EXPECT_EQ(remove(fmt::format("{} revision_id: '{}'", kName, third)), kOk);
  EXPECT_EQ(remove(fmt::format("name: 'projects/p/schemas/sch@{}'", first)), kInvalid)
      << "the only one";
}

TEST_F(SchemaServiceTest, RefusesCommitsOfAnotherTypeOrName) {
  ASSERT_TRUE(Create("sch", Avro(kLong)).ok());
  EXPECT_EQ(Schemas(&SchemaService::CommitSchema,
                    std::string(kName) +
                        "schema { name: 'projects/p/schemas/sch' type: PROTOCOL_BUFFER definition: "
                        "'syntax = \"proto3\"; message M {}' }")
                .status()
                .code(),
            kInvalid);
  EXPECT_EQ(Schemas(&SchemaService::CommitSchema,
                    fmt::format("{} schema {{ name: 'projects/p/schemas/other' type: AVRO "
                                "definition: \"{}\" }}",
                                kName, kLong))
                .status()
                .code(),
            kInvalid);
  for (int i = 1; i < 20; ++i) ASSERT_TRUE(Commit(kText).ok()) << i;
  EXPECT_EQ(Commit(kText).status().code(), absl::StatusCode::kResourceExhausted);
  EXPECT_EQ(Revisions().size(), 20u);
  EXPECT_EQ(Schemas(&SchemaService::RollbackSchema, kName).status().code(), kInvalid);
}

TEST_F(SchemaServiceTest, ListsRevisionsInPages) {
  std::vector<std::string> made = {Create("sch", Avro(kLong))->revision_id()};
  for (int i = 0; i < 4; ++i) made.push_back(Commit(kText)->revision_id());
  std::vector<std::string> listed;
  std::string token;
  do {
    const auto page = Schemas(&SchemaService::ListSchemaRevisions,
                              fmt::format("{} page_size: 2 page_token: '{}'", kName, token));
    ASSERT_TRUE(page.ok());
    for (const auto& each : page->schemas()) listed.push_back(each.revision_id());
    token = page->next_page_token();
    // The last revision of the page is deleted.
    if (listed.size() == 2) {
      ASSERT_TRUE(Schemas(&SchemaService::DeleteSchemaRevision,
                          fmt::format("name: 'projects/p/schemas/sch@{}'", listed.back()))
                      .ok());
    }
  } while (!token.empty() && listed.size() < 10);
  EXPECT_EQ(listed, made);
}

TEST_F(SchemaServiceTest, DeletesSchemas) {
  ASSERT_TRUE(Create("sch", Avro(kLong)).ok());
  EXPECT_EQ(Schemas(&SchemaService::DeleteSchema, kName).status().code(), kOk);
  EXPECT_EQ(Schemas(&SchemaService::DeleteSchema, kName).status().code(), kNotFound);
  EXPECT_THAT(Schemas(&SchemaService::ListSchemas, "parent: 'projects/p'")->schemas(), IsEmpty());
}

TEST_F(SchemaServiceTest, ValidatesWithoutStoring) {
  EXPECT_EQ(
      Schemas(&SchemaService::ValidateSchema, "parent: 'projects/p'" + Avro(kLong)).status().code(),
      kOk);
  EXPECT_EQ(
      Schemas(&SchemaService::ValidateSchema, "parent: 'projects/p'" + Avro("{")).status().code(),
      kInvalid);
  EXPECT_EQ(Schemas(&SchemaService::ValidateSchema, "parent: 'p'" + Avro(kLong)).status().code(),
            kInvalid);
  EXPECT_EQ(Schemas(&SchemaService::GetSchema, kName).status().code(), kNotFound);
}

TEST_F(SchemaServiceTest, ValidatesMessages) {
  const std::string first = Create("sch", Avro(kLong))->revision_id();
  ASSERT_TRUE(Commit(kText).ok());
  const auto validate = [&](const std::string& rest) {
    return Schemas(&SchemaService::ValidateMessage, "parent: 'projects/p' " + rest).status().code();
  };
  EXPECT_EQ(validate("name: 'projects/p/schemas/sch' encoding: JSON message: '{\"n\":\"x\"}'"),
            kOk);
  EXPECT_EQ(validate("name: 'projects/p/schemas/sch' encoding: JSON message: '{\"n\":1}'"),
            kInvalid);
  EXPECT_EQ(validate(fmt::format("name: 'projects/p/schemas/sch@{}' encoding: JSON message: "
                                 "'{{\"n\":1}}'",
                                 first)),
            kOk);
  EXPECT_EQ(validate(Avro(kLong) + " encoding: BINARY message: '\\002'"), kOk);
  EXPECT_EQ(validate(Avro(kLong) + " encoding: BINARY message: '\\002\\002'"), kInvalid);
  EXPECT_EQ(validate(Avro(kLong) + " message: '{\"n\":1}'"), kInvalid) << "no encoding";
  EXPECT_EQ(validate("encoding: JSON message: '{}'"), kInvalid) << "no schema";
  EXPECT_EQ(validate("name: 'projects/p/schemas/none' encoding: JSON message: '{}'"), kNotFound);
}

// --- Policies ---

class PolicyTest : public SchemaServiceTest {
 protected:
  PolicyTest() {
    EXPECT_TRUE(CreateTopic("top").ok());
    EXPECT_TRUE(CreateSubscription("sub", "top").ok());
    EXPECT_TRUE(Subscriber(&SubscriberService::CreateSnapshot,
                           "name: 'projects/p/snapshots/snap' subscription: "
                           "'projects/p/subscriptions/sub'")
                    .ok());
    EXPECT_TRUE(Create("sch", Avro(kLong)).ok());
  }
  static std::string Resource(std::string_view name) {
    return fmt::format("resource: 'projects/p/{}' ", name);
  }
};

TEST_F(PolicyTest, IsStoredForAllResources) {
  for (const char* name : {"topics/top", "subscriptions/sub", "snapshots/snap", "schemas/sch"}) {
    const auto empty = Iam(&PubsubIamService::GetIamPolicy, Resource(name));
    ASSERT_TRUE(empty.ok()) << name;
    EXPECT_EQ(empty->bindings_size(), 0);
    EXPECT_NE(empty->etag(), "");
    const std::string policy = fmt::format(
        "policy {{ bindings {{ role: 'roles/viewer' members: 'user:a@b' }} etag: '{}' }}",
        empty->etag());
    const auto set = Iam(&PubsubIamService::SetIamPolicy, Resource(name) + policy);
    ASSERT_TRUE(set.ok()) << set.status();
    EXPECT_NE(set->etag(), empty->etag());
    EXPECT_EQ(Iam(&PubsubIamService::SetIamPolicy, Resource(name) + policy).status().code(),
              absl::StatusCode::kAborted)
        << "the etag is stale";
    EXPECT_EQ(Iam(&PubsubIamService::GetIamPolicy, Resource(name))->SerializeAsString(),
              set->SerializeAsString());
    const auto tested =
        Iam(&PubsubIamService::TestIamPermissions,
            Resource(name) + "permissions: 'pubsub.topics.publish' permissions: 'storage.x'");
    ASSERT_TRUE(tested.ok());
    EXPECT_THAT(tested->permissions(), ElementsAre("pubsub.topics.publish"));
  }
}

TEST_F(PolicyTest, RequiresItsResource) {
  EXPECT_EQ(Iam(&PubsubIamService::GetIamPolicy, Resource("topics/none")).status().code(),
            kNotFound);
  EXPECT_EQ(
      Iam(&PubsubIamService::SetIamPolicy, Resource("topics/none") + "policy {}").status().code(),
      kNotFound);
  const auto tested = Iam(&PubsubIamService::TestIamPermissions,
                          Resource("topics/none") + "permissions: 'pubsub.topics.publish'");
  ASSERT_TRUE(tested.ok());
  EXPECT_THAT(tested->permissions(), IsEmpty());
  EXPECT_EQ(Iam(&PubsubIamService::GetIamPolicy, "resource: 'x'").status().code(), kInvalid);
  EXPECT_TRUE(Iam(&PubsubIamService::SetIamPolicy, Resource("topics/top")).ok());
  EXPECT_EQ(
      Iam(&PubsubIamService::TestIamPermissions, Resource("topics/top") + "permissions: 'pubsub.*'")
          .status()
          .code(),
      kInvalid);
}

}  // namespace
}  // namespace sluice::front::testing::schema_service_test
