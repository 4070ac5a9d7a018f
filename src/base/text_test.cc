// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace sluice {
namespace {

TEST(Text, ANumberMustBeTheWholeText) {
  EXPECT_EQ(ParseNumber<int>("0042"), 42);
  EXPECT_EQ(ParseNumber<int>("-7"), -7);
  EXPECT_EQ(ParseNumber<std::uint16_t>("65535"), 65535);
  for (const char* bad : {"", "-", "+1", " 1", "1 ", "1x", "0x1", "1.5"}) {
    EXPECT_FALSE(ParseNumber<int>(bad).has_value()) << bad;
  }
  EXPECT_FALSE(ParseNumber<std::uint16_t>("65536").has_value());
  EXPECT_FALSE(ParseNumber<std::uint64_t>("-1").has_value());
}

TEST(Text, OnlyBlanksAtTheEndsAreTrimmed) {
  EXPECT_EQ(Trimmed(" \ta b\r"), "a b");
  EXPECT_EQ(Trimmed(" \t"), "");
  EXPECT_EQ(Trimmed(""), "");
}

TEST(Text, OverlongFormsAndSurrogatesAreNotUtf8) {
  for (const char* good :
       {"", "a", "\xC3\xA9", "\xE6\x9D\xB1", "\xF0\x9F\x98\x80", "\xF4\x8F\xBF\xBF"}) {
    EXPECT_TRUE(IsUtf8(good)) << good;
  }
  for (const char* bad : {"\x80", "\xC3", "\xC0\xAF", "\xE0\x80\xAF", "\xED\xA0\x80",
                          "\xF0\x80\x80\x80", "\xF4\x90\x80\x80", "\xF5\x80\x80\x80", "a\xFF"}) {
    EXPECT_FALSE(IsUtf8(bad));
  }
  EXPECT_EQ(Utf8Length("\xE6\x9D\xB1x"), 3u);
}

TEST(Text, EveryCodePointIsDecodedAsItWasEncoded) {
  for (char32_t code = 0; code <= 0x10FFFF; ++code) {
    std::string text;
    AppendUtf8(code, &text);
    const bool is_surrogate = code >= 0xD800 && code <= 0xDFFF;
    ASSERT_EQ(Utf8Length(text), is_surrogate ? 0 : text.size());
    ASSERT_EQ(CodePoint(text), is_surrogate ? char32_t{0xED} : code);
  }
}

TEST(Text, InvalidBytesAreReplacedAndNoCharacterIsCut) {
  EXPECT_EQ(ValidUtf8("a\xFF\xE6\x9D\xC3\xA9", "?"), "a???\xC3\xA9");
  EXPECT_EQ(ValidUtf8("a\xC3\xA9z", "?", 2), "a");
  EXPECT_EQ(ValidUtf8("a\xFFz", "<>", 3), "a<>");
}

TEST(Text, PercentEscapesAreDecodedOrRefused) {
  EXPECT_EQ(DecodePercent("a%2Fb%3a"), "a/b:");
  EXPECT_EQ(DecodePercent(""), "");
  for (const char* bad : {"%", "%2", "a%2", "%zz", "%2z"}) {
    EXPECT_FALSE(DecodePercent(bad).has_value()) << bad;
  }
}

TEST(Text, EncodingKeepsLettersDigitsAndTheGivenMarks) {
  std::string out = "x=";
  AppendPercentEncoded("a-b c/\xC3\xA9~", kUnreservedMarks, &out);
  EXPECT_EQ(out, "x=a-b%20c%2F%C3%A9~");
  out.clear();
  AppendPercentEncoded("a~*", "*", &out);
  EXPECT_EQ(out, "a%7E*");
}

}  // namespace
}  // namespace sluice
