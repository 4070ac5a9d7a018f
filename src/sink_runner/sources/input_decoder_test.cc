// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/input_decoder.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sink_runner/testing/packed_text.h"

namespace sluice::sink_runner {
namespace {

using namespace std::string_literals;
using testing::HasSubstr;

/// The decoded text of `bytes`, added in parts, or the message of an error.
std::string Decoded(const std::string& bytes, std::size_t piece_bytes) {
  InputDecoder decoder(bytes.substr(0, kInputStartBytes));
  std::string text;
  for (std::size_t at = 0; at <= bytes.size(); at += piece_bytes) {
    decoder.Add(std::string_view(bytes).substr(at, piece_bytes), at + piece_bytes > bytes.size());
    while (true) {
      const StatusOr<bool> has_more = decoder.Take(&text);
      if (!has_more.ok()) return std::string(Message(has_more.status()));
      if (!*has_more) break;
    }
  }
  return text;
}

TEST(InputDecoder, DecodesInputInPartsOfAnySize) {
  const std::string text = "{\"a\":1}\n{\"a\":2}\n";
  for (const std::string& bytes :
       {Gzip(text), Utf16(text), Gzip(Utf16(text)), Gzip("{\"a\":1}\n") + Gzip("{\"a\":2}\n"),
        Gzip(text) + std::string(512, '\0'), Gzip("") + Gzip(text)}) {
    for (std::size_t piece = 1; piece <= bytes.size(); ++piece) {
      ASSERT_EQ(Decoded(bytes, piece), text) << piece;
    }
  }
}

TEST(InputDecoder, DamagedGzipIsNamed) {
  const std::string good = Gzip(std::string(1000, 'a') + "b");
  EXPECT_THAT(Decoded(good.substr(0, good.size() - 9), 7), HasSubstr("ends within its gzip data"));
  std::string bad = good;
  bad[bad.size() - 6] ^= 1;  // of the checksum
  EXPECT_THAT(Decoded(bad, 1000), HasSubstr("damaged gzip data"));
  EXPECT_THAT(Decoded(good + "x", 1000), HasSubstr("other data after"));
  EXPECT_THAT(Decoded(Gzip(good), 1000), HasSubstr("compressed twice"));
}

TEST(InputDecoder, PartsAreSmallForAnyCompressionRatio) {
  const std::string packed = Gzip(std::string(std::size_t{8} << 20, ' '));
  InputDecoder decoder(packed);
  decoder.Add(packed, true);
  std::string text;
  ASSERT_TRUE(*decoder.Take(&text));
  EXPECT_LE(text.size(), std::size_t{256} << 10);
}

TEST(InputDecoder, DetectsFormatsByTheirFirstBytes) {
  for (const std::string& plain : {"1\n"s, "{}"s, "\xef\xbb\xbf{"s, "(a"s, "BZ1"s}) {
    EXPECT_EQ(*DetectInputForm(plain, false), InputForm::kPlain) << plain;
  }
  for (const std::string& open : {""s, "{"s, "\x1f"s, "\xff\xfe"s, "\xff\xfe\0"s, "PK"s}) {
    EXPECT_EQ(*DetectInputForm(open, false), InputForm::kTooShort) << open;
  }
  EXPECT_EQ(*DetectInputForm("{", true), InputForm::kPlain);
  EXPECT_EQ(*DetectInputForm("\x1f\x8b\x08"s, false), InputForm::kDecoded);
  EXPECT_EQ(*DetectInputForm("\xff\xfe{\0"s, false), InputForm::kDecoded);
  EXPECT_EQ(*DetectInputForm("\xfe\xff\0{"s, false), InputForm::kDecoded);
  const auto refusal = [](const std::string& head) {
    return std::string(Message(DetectInputForm(head, true).status()));
  };
  EXPECT_THAT(refusal("\x28\xb5\x2f\xfd"), HasSubstr("zstd data; convert it: zstd -dc FILE"));
  EXPECT_THAT(refusal("PK\x03\x04"), HasSubstr("zip archive"));
  EXPECT_THAT(refusal("\xff\xfe\0\0{\0\0\0"s), HasSubstr("UTF-32"));
  for (const std::string& unmarked : {"{\0}\0"s, "\0{\0}"s}) {
    EXPECT_THAT(refusal(unmarked), HasSubstr("UTF-16 without a byte-order mark"));
    EXPECT_THAT(Decoded(Gzip(unmarked), 1), HasSubstr("UTF-16 without a byte-order mark"));
  }
  EXPECT_THAT(refusal("{\0\0\0}\0\0\0"s), HasSubstr("UTF-32"));
}

}  // namespace
}  // namespace sluice::sink_runner
