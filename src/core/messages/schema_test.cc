// SPDX-License-Identifier: Apache-2.0
#include "core/messages/schema.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>
#include <set>
#include <string>
#include <vector>

// The rules of revisions, without the service.

namespace sluice::core::schema_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

const Time kCreated = absl::FromUnixSeconds(2'000'000'000);

Schema NewSchema(std::uint32_t random = 7) {
  return MakeSchema("projects/p/schemas/s", {SchemaType::kAvro, "one"}, random, kCreated);
}

Status Commit(std::string definition, Schema* schema) {
  return CommitRevision({SchemaType::kAvro, std::move(definition)}, kCreated + absl::Seconds(1),
                        schema);
}

std::vector<std::string> Definitions(std::span<const SchemaRevision> revisions) {
  std::vector<std::string> definitions;
  for (const SchemaRevision& revision : revisions) definitions.push_back(revision.definition);
  return definitions;
}

void ExpectSchemaRefused(const Status& status, absl::StatusCode code, const std::string& why) {
  EXPECT_EQ(status.code(), code) << status;
  EXPECT_THAT(std::string(Message(status)), HasSubstr(why));
}

TEST(Schema, RollbackCopiesAnOlderRevision) {
  Schema schema = NewSchema();
  EXPECT_THAT(Definitions(schema.revisions), ElementsAre("one"));
  ASSERT_TRUE(Commit("two", &schema).ok());
  EXPECT_THAT(Definitions(schema.revisions), ElementsAre("one", "two"));
  ASSERT_TRUE(RollbackTo(schema.revisions[0].id, kCreated + absl::Seconds(2), &schema).ok());
  EXPECT_THAT(Definitions(schema.revisions), ElementsAre("one", "two", "one"));
  EXPECT_NE(schema.latest().id, schema.revisions[0].id);
  EXPECT_EQ(schema.latest().create_time, kCreated + absl::Seconds(2));
}

TEST(Schema, CommitOfTheSameDefinitionAddsARevision) {
  Schema schema = NewSchema();
  ASSERT_TRUE(Commit("one", &schema).ok());
  EXPECT_THAT(Definitions(schema.revisions), ElementsAre("one", "one"));
}

TEST(Schema, RefusesARevisionOfAnotherType) {
  Schema schema = NewSchema();
  const Schema before = schema;
  ExpectSchemaRefused(CommitRevision({SchemaType::kProtocolBuffer, "two"}, kCreated, &schema),
                      absl::StatusCode::kInvalidArgument, "is of type AVRO");
  EXPECT_EQ(schema, before);
}

TEST(Schema, IsLimitedToTwentyRevisions) {
  Schema schema = NewSchema();
  while (schema.revisions.size() < kSchemaRevisionsMax) ASSERT_TRUE(Commit("more", &schema).ok());
  const Schema full = schema;
  const auto exhausted = absl::StatusCode::kResourceExhausted;
  ExpectSchemaRefused(Commit("more", &schema), exhausted, "has 20 revisions; the limit is 20");
  ExpectSchemaRefused(RollbackTo(full.revisions[0].id, kCreated, &schema), exhausted,
                      "the limit is 20");
  EXPECT_EQ(schema, full);
  ASSERT_TRUE(DeleteRevision(full.revisions[3].id, &schema).ok());
  EXPECT_TRUE(Commit("more", &schema).ok());
}

TEST(Schema, KeepsItsOnlyRevision) {
  Schema schema = NewSchema();
  const std::string first = schema.latest().id;
  ExpectSchemaRefused(DeleteRevision(first, &schema), absl::StatusCode::kInvalidArgument,
                      "is the only one of schema projects/p/schemas/s");
  ASSERT_TRUE(Commit("two", &schema).ok());
  ASSERT_TRUE(DeleteRevision(schema.latest().id, &schema).ok());
  EXPECT_EQ(schema.latest().id, first);
}

TEST(Schema, FindsRevisionsById) {
  Schema schema = NewSchema();
  ASSERT_TRUE(Commit("two", &schema).ok());
  EXPECT_EQ((*FindRevision(schema, ""))->definition, "two");
  EXPECT_EQ((*FindRevision(schema, schema.revisions[0].id))->definition, "one");
  const auto missing = absl::StatusCode::kNotFound;
  ExpectSchemaRefused(FindRevision(schema, "nope").status(), missing, "has no revision nope");
  ExpectSchemaRefused(RollbackTo("nope", kCreated, &schema), missing, "has no revision nope");
  ExpectSchemaRefused(RollbackTo("", kCreated, &schema), missing, "has no revision");
  ExpectSchemaRefused(DeleteRevision("nope", &schema), missing, "has no revision nope");
}

TEST(Schema, NeverReusesARevisionId) {
  for (const std::uint32_t random : {0U, 7U, std::numeric_limits<std::uint32_t>::max()}) {
    Schema schema = NewSchema(random);
    std::set<std::string> ids = {schema.latest().id};
    for (int i = 0; i < 5'000; ++i) {
      ASSERT_TRUE(Commit("x", &schema).ok());
      EXPECT_EQ(schema.latest().id.size(), 8U);
      ASSERT_TRUE(ids.insert(schema.latest().id).second);
      ASSERT_TRUE(DeleteRevision(schema.latest().id, &schema).ok());
    }
  }
}

TEST(Schema, ReturnsTheRevisionsOfARange) {
  Schema schema = NewSchema();
  for (const char* definition : {"two", "three", "four"})
    ASSERT_TRUE(Commit(definition, &schema).ok());
  const auto id = [&](std::size_t at) { return schema.revisions[at].id; };
  EXPECT_THAT(Definitions(*RevisionRange(schema, "", "")),
              ElementsAre("one", "two", "three", "four"));
  EXPECT_THAT(Definitions(*RevisionRange(schema, id(2), "")), ElementsAre("three", "four"));
  EXPECT_THAT(Definitions(*RevisionRange(schema, "", id(1))), ElementsAre("one", "two"));
  EXPECT_THAT(Definitions(*RevisionRange(schema, id(1), id(1))), ElementsAre("two"));
  ExpectSchemaRefused(RevisionRange(schema, id(2), id(1)).status(),
                      absl::StatusCode::kInvalidArgument, "cannot be first");
  ExpectSchemaRefused(RevisionRange(schema, "x", "").status(), absl::StatusCode::kNotFound,
                      "revision x");
  ExpectSchemaRefused(RevisionRange(schema, "", "y").status(), absl::StatusCode::kNotFound,
                      "revision y");
}

}  // namespace
}  // namespace sluice::core::schema_test
