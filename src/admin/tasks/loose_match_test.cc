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

}  // namespace
}  // namespace sluice::admin::loose_match_test
