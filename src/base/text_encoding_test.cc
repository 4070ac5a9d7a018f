// SPDX-License-Identifier: Apache-2.0
#include "base/text_encoding.h"

#include <gtest/gtest.h>

#include "base/text.h"

namespace sluice {
namespace {

using namespace std::string_literals;

/// `units` as UTF-16 in both byte orders.
std::string Bytes(std::u16string_view units, bool is_big_endian) {
  std::string bytes;
  for (const char16_t unit : units) {
    const char high = static_cast<char>(unit >> 8);
    const char low = static_cast<char>(unit & 0xFF);
    bytes += is_big_endian ? std::string{high, low} : std::string{low, high};
  }
  return bytes;
}

TEST(TextEncoding, Utf16NeedsAMark) {
  const std::string text = "queues: Zo\u00eb \u6771 \U0001F600\n";
  for (const bool is_big_endian : {false, true}) {
    EXPECT_EQ(*TextFileToUtf8(Bytes(u"\ufeffqueues: Zo\u00eb \u6771 \U0001F600\n", is_big_endian)),
              text);
    EXPECT_FALSE(TextFileToUtf8(Bytes(u"queues:", is_big_endian)).ok());
  }
}

TEST(TextEncoding, OtherTextIsUnchangedExceptForAMark) {
  for (const std::string& text : {""s, "a"s, "a\0"s.substr(0, 1), "K\xf6ln"s, "{}\n"s}) {
    EXPECT_EQ(*TextFileToUtf8(text), text);
  }
  EXPECT_EQ(*TextFileToUtf8("\xef\xbb\xbf{}"), "{}");
  EXPECT_EQ(*TextFileToUtf8("a\r\nb\r\rc\nd\r"), "a\r\nb\n\nc\nd\n");
  EXPECT_EQ(*TextFileToUtf8("a\rb\r"), "a\nb\n");
  EXPECT_FALSE(TextFileToUtf8("\xff\xfe\0\0{\0\0\0"s).ok());
  EXPECT_FALSE(TextFileToUtf8("\0\0\xfe\xff\0\0\0{"s).ok());
  EXPECT_FALSE(TextFileToUtf8("{\0\0\0}\0\0\0"s).ok());
}

TEST(TextEncoding, PiecesOfAnyLengthGiveTheSameText) {
  const std::string bytes = Bytes(u"a\U0001F600\u00e9", false);
  std::string text;
  Utf16Decoder reader(false);
  for (const char byte : bytes) reader.Read({&byte, 1}, &text);
  reader.End(&text);
  EXPECT_EQ(text, "a\U0001F600\u00e9");
}

TEST(TextEncoding, AnIncompleteCharacterBecomesInvalidUtf8) {
  for (const std::string& bytes : {Bytes({u"a\xD83D", 2}, false), Bytes({u"\xDE00z", 2}, false),
                                   Bytes({u"\xD83Dz", 2}, false), Bytes(u"a", false) + "b"}) {
    EXPECT_FALSE(IsUtf8(*TextFileToUtf8("\xff\xfe" + bytes)));
  }
}

// Checkpoints have offsets in the converted text, so its length must stay the same in every
// release.
TEST(TextEncoding, AnUnpairedSurrogateTakesThreeBytesOfItsLine) {
  const std::string text =
      *TextFileToUtf8(Bytes(u"\ufeffa\n\xD83D\n\xDE00\xD83D\xD83D\xDE00\xD83D", true));
  EXPECT_EQ(text, "a\n\xed\xa0\xbd\n\xed\xb8\x80\xed\xa0\xbd\U0001F600\xed\xa0\xbd");
  EXPECT_EQ(FirstInvalidUtf8Line(text), 2u);
}

}  // namespace
}  // namespace sluice
