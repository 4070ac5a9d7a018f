// SPDX-License-Identifier: Apache-2.0
#include "admin/tasks/loose_match.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <random>
#include <vector>

namespace sluice::admin::loose_match_test {
namespace {

TEST(LooseText, IgnoresCaseAndTheEscapesOfJson) {
  EXPECT_EQ(LooseText("jürgen müller").FindIn("to Jürgen MÜLLER, at home"), "Jürgen MÜLLER");
  EXPECT_EQ(LooseText("ŁÓDŹ Київ").FindIn("łódź КИЇВ"), "łódź КИЇВ");
  EXPECT_EQ(LooseText("Köhler").FindIn(R"({"name": "K\u00F6hler"})"), R"(K\u00F6hler)");
  EXPECT_EQ(LooseText("27\" a/b").FindIn(R"(["27\" A\/B"])"), R"(27\" A\/B)");
  EXPECT_EQ(LooseText("müller").FindIn("Möller Muller"), std::nullopt);
  EXPECT_EQ(LooseText("ü").FindIn(R"(\\u00fc \u00f \u-0fc)"), std::nullopt);
  EXPECT_EQ(LooseText("ü").FindIn("\xff\xc3 \xf0\x9f\\ud83d\\"), std::nullopt);
}

TEST(LooseText, FindsAnyTextInWhatAJsonEncoderMakesOfIt) {
  const std::vector<std::string> characters = {"a", "u", "0", "\"", "\\", "/", "ß", "€", "😀"};
  for (unsigned seed = 0; seed < 500; ++seed) {
    std::mt19937 random(seed);
    const auto some = [&] {
      std::string text;
      for (auto n = random() % 6; n > 0; --n) text += characters[random() % characters.size()];
      return text;
    };
    const std::string text = "é" + some();
    const std::string before = some();
    const bool is_ascii = seed % 2 == 0;
    const std::string body = nlohmann::json(before + text + some()).dump(-1, ' ', is_ascii);
    const std::optional<std::string_view> match = LooseText(text).FindIn(body);
    ASSERT_TRUE(match) << "seed " << seed;
    EXPECT_EQ(nlohmann::json::parse('"' + std::string(*match) + '"'), text) << "seed " << seed;
  }
}

TEST(LooseText, IgnoresTheSpacingOfJsonButNotTheSpacesBetweenWords) {
  EXPECT_EQ(LooseText(R"("n": 1,   "m": [ 2)").FindIn(R"({"n":1,"m":[2]})"), R"("n":1,"m":[2)");
  EXPECT_EQ(LooseText(R"("n":1)").FindIn("{\n  \"n\" : 1\n}"), R"("n" : 1)");
  EXPECT_EQ(LooseText("two lines").FindIn("of two\r\n  Lines"), "two\r\n  Lines");
  EXPECT_EQ(LooseText(R"(bell\x07 \u0085)").FindIn("bell\a \xc2\x85"), "bell\a \xc2\x85");
  EXPECT_EQ(LooseText("1 2").FindIn("12"), std::nullopt);
  EXPECT_EQ(LooseText(R"("12")").FindIn(R"("1 2")"), std::nullopt);
}

TEST(LooseText, FindsAnyLinesOfIndentedJsonInAnotherLayoutOfIt) {
  const std::vector<nlohmann::json> values = {1, true, "a b", "x, y: z", "Kö \"\\ 😀", {}};
  for (unsigned seed = 0; seed < 500; ++seed) {
    std::mt19937 random(seed);
    nlohmann::json json = "leaf";
    for (auto n = 1 + random() % 4; n > 0; --n) {
      const nlohmann::json& other = values[random() % values.size()];
      json = random() % 2 == 0 ? nlohmann::json::array({other, json})
                               : nlohmann::json::object({{"k", json}, {"other key", other}});
    }
    const bool is_ascii = seed % 2 == 0;
    const std::string shown = json.dump(2, ' ', is_ascii);
    const std::size_t begin = shown.rfind('\n', random() % shown.find("leaf")) + 1;
    const std::size_t end = shown.find('\n', shown.find("leaf") + random() % 20);
    const std::string text = shown.substr(begin, end - begin);
    EXPECT_TRUE(LooseText(text).FindIn(json.dump(seed % 3 == 0 ? 4 : -1, ' ', is_ascii))) << text;
  }
}

}  // namespace
}  // namespace sluice::admin::loose_match_test
