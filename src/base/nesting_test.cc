// SPDX-License-Identifier: Apache-2.0
#include "base/nesting.h"

#include <gtest/gtest.h>

#include <string>

namespace sluice::nesting_test {
namespace {

std::string Repeated(std::string_view text, std::size_t count) {
  std::string all;
  for (std::size_t i = 0; i < count; ++i) all += text;
  return all;
}

TEST(Nesting, JsonMayReachItsLimit) {
  EXPECT_TRUE(CheckJsonNesting("it", R"([{"a":1},{"b":2}])", 2).ok());
  EXPECT_EQ(Message(CheckJsonNesting("it", R"([{"a":[]}])", 2)),
            "it is nested more than 2 levels deep");
}

TEST(Nesting, BracketsInJsonStringsNeitherCountNorHideOthers) {
  for (const char* json : {R"(["[[["])", R"(["\"[[["])", R"(["it's", "[[["])"}) {
    EXPECT_TRUE(CheckJsonNesting("it", json, 2).ok()) << json;
  }
  for (const char* json : {R"(["\\", [[)", R"(['"', [[)", R"(["]", ["]", [)", "]]][[["}) {
    EXPECT_FALSE(CheckJsonNesting("it", json, 2).ok()) << json;
  }
}

TEST(Nesting, YamlCountsBracketsAndCompactEntries) {
  for (const char* level : {"[", "{a:\n", "- ", "? "}) {
    EXPECT_TRUE(CheckYamlNesting("it", Repeated(level, kYamlNestingMax)).ok()) << level;
    EXPECT_FALSE(CheckYamlNesting("it", Repeated(level, kYamlNestingMax + 1)).ok()) << level;
  }
  for (const char* line : {"# [\n", "- a: '['\n", "- {a: it's}\n", "a: \"\\\"{\"  # {\r\n"}) {
    EXPECT_TRUE(CheckYamlNesting("it", Repeated(line, 1000)).ok()) << line;
  }
}

}  // namespace
}  // namespace sluice::nesting_test
