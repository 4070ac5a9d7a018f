// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/mapping/json_text.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <random>
#include <string_view>
#include <vector>
#include "absl/strings/str_replace.h"
#include "base/testing/rounds.h"

namespace sluice::sink_runner {
namespace {

const std::vector<std::string> kTexts = {
    R"({"id":"a-1","amount":12.5,"items":[1,-2.5e3,true,null,{"b":"\u00e9\ud83d\ude00 \"x\""}],"c":{}})",
    R"({"name":"東京 and more text behind it","empty":[],"deep":[[[[[[0]]]]]]})",
    R"( [ 1E5 , "\udc00\ud800\t" , -0.0 ] )",
};

/// The library refuses halves of surrogate pairs and large exponents, so it gets neither.
bool IsJsonByGrammar(const std::string& text) {
  std::string tame = absl::StrReplaceAll(text, {{"\\ud", "\\u0"}, {"\\uD", "\\u0"}});
  std::ranges::replace_if(tame, [](char c) { return c >= '2' && c <= '9'; }, '1');
  return nlohmann::json::accept(absl::StrReplaceAll(tame, {{"e1", "e0"}, {"E1", "E0"}}));
}

TEST(IsJson, LongNumbersAreJsonAndKeepTheirDigits) {
  const std::string numbers = R"({"n":340282366920938463463374607431768211004,"m":-1.50})";
  EXPECT_TRUE(IsJson(numbers));
  const auto fields = ParseJson(numbers);
  ASSERT_TRUE(fields.has_value());
  EXPECT_EQ(DumpJson((*fields)["n"]), "340282366920938463463374607431768211004");
  EXPECT_EQ(DumpJson((*fields)["m"]), "-1.50");
  const std::string nested = R"({"a":[10.10,{"b":1e3}],"c":"\u0001 x","d":{},"e":[]})";
  EXPECT_EQ(DumpJson(*ParseJson(nested)), nested);
  EXPECT_FALSE(IsJson(""));
}

TEST(IsJson, WhatOnlyTheGrammarAllowsKeepsItsText) {
  for (const std::string text :
       {R"({"a":"é\ud83c","b\udc00":[1e999,-7,0.10,"\udc00\ud800\"\\ud800"],"c":true})",
        "-1E+400"}) {
    ASSERT_TRUE(IsJson(text)) << text;
    EXPECT_EQ(DumpJson(*ParseJson(text)), text);
  }
  EXPECT_EQ(DumpJson(*ParseJson(R"("\ud83c\ud83d\ude00")")), R"("\ud83c😀")");
  for (const char* text :
       {"[1e999,007]", "1e999-5", "{1e999:1}", R"("\ud83c)", R"("\ud83c\")", R"("\ud83c\x")"})
    EXPECT_FALSE(IsJson(text)) << text;
}

TEST(IsJson, RefusesTextWithAZeroByte) {
  const std::string text = "{}" + std::string(3, '\0');
  EXPECT_FALSE(IsJson(text));
  EXPECT_FALSE(ParseJson(text).has_value());
}

TEST(IsJson, BothParsersHaveTheSameDepthLimit) {
  for (const std::size_t depth :
       {kJsonDepthMax - 1, kJsonDepthMax, kJsonDepthMax + 1, std::size_t{100'000}}) {
    const std::string text = std::string(depth, '[') + std::string(depth, ']');
    EXPECT_EQ(IsJson(text), depth <= kJsonDepthMax) << depth;
    EXPECT_EQ(ParseJson(text).has_value(), depth <= kJsonDepthMax) << depth;
  }
}

// Templates need the other parser. Using one must not change which records are valid.
TEST(IsJson, AgreesWithParseJsonOnDamagedTexts) {
  constexpr std::string_view kBytes = "{}[]\",:\\ 019.eE+-uDd8c\n\xe6\x9d\x80\xff\x01t";
  std::minstd_rand random(4711);  // NOLINT(cert-msc51-cpp,cert-msc32-c): the same run each time
  int accepted = 0;
  constexpr int kRounds = Rounds(60'000);
  for (int round = 0; round < kRounds; ++round) {
    std::string text = kTexts[random() % kTexts.size()];
    for (std::size_t changes = random() % 4; changes > 0; --changes) {
      const std::size_t at = random() % text.size();
      if (random() % 2 == 0) {
        text[at] = kBytes[random() % kBytes.size()];
      } else {
        text.erase(at, 1);
      }
    }
    const bool is_json = ParseJson(text).has_value();
    ASSERT_EQ(is_json, IsJsonByGrammar(text)) << text;
    ASSERT_EQ(IsJson(text), is_json) << text;
    accepted += is_json ? 1 : 0;
  }
  EXPECT_GT(accepted, kRounds / 10);
  EXPECT_LT(accepted, kRounds / 2);
}

}  // namespace
}  // namespace sluice::sink_runner
