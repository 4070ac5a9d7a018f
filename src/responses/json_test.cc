// SPDX-License-Identifier: Apache-2.0
#include "responses/json.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "responses/requests.h"
#include "responses/server.h"
#include "responses/test_controls.h"

namespace sluice::responses::json_test {
namespace {

using Json = nlohmann::json;

Json ValidShards() {
  return Json::parse(R"({"view_of": "a", "version": 2, "confirmed": true,
      "shards": [{"name": "a", "resources": [], "nodes": [{"address": "h:1", "state": "STANDBY"}]}]})");
}

TEST(ResponseJson, FieldsOfALaterReleaseAreKept) {
  Json json = ValidShards();
  json["zone"] = json["shards"][0]["nodes"][0]["zone"] = {1, 2};
  const StatusOr<Shards> shards = FromJson<Shards>(json);
  ASSERT_TRUE(shards.ok()) << shards.status();
  EXPECT_EQ(shards->shards.at(0).nodes.at(0).address, "h:1");
  EXPECT_EQ(ToJson(*shards), json);
}

TEST(ResponseJson, AMissingOrMistypedFieldIsNamed) {
  Json json = ValidShards();
  json["shards"][0]["nodes"][0].erase("state");
  EXPECT_THAT(FromJson<Shards>(json).status().ToString(),
              ::testing::HasSubstr("\"shards.nodes.state\""));
  json["version"] = "1.4.2";
  EXPECT_THAT(FromJson<Shards>(json).status().ToString(), ::testing::HasSubstr("\"version\""));
}

TEST(ResponseJson, AKeywordCanBeAFieldName) {
  EXPECT_EQ(ToJson(ServerTime{"noon", true}), Json::parse(R"({"now": "noon", "virtual": true})"));
}

// The last release would refuse a field that it does not know, even if its value were empty.
TEST(RequestJson, OnlyUnsetFieldsAreLeftOut) {
  EXPECT_EQ(ToJson(requests::WaitUntilIdle{}), Json::object());
  EXPECT_EQ(ToJson(requests::ListKeys{.queue = "q"}), Json::parse(R"({"queue": "q"})"));
  EXPECT_EQ(ToJson(requests::ListKeys{.key = "", .idle = false, .page_size = 0}),
            Json::parse(R"({"queue": "", "key": "", "idle": false, "page_size": 0})"));
}

}  // namespace
}  // namespace sluice::responses::json_test
