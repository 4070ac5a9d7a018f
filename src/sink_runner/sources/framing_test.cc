// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/framing.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace sluice::sink_runner {
namespace {

using namespace std::string_literals;

std::vector<std::string> Values(std::string_view text, std::size_t piece_bytes) {
  std::vector<std::string> values;
  ValueScanner scanner;
  std::size_t begin = 0;
  std::size_t scanned = 0;
  // Grows like a read buffer.
  for (std::size_t size = 0; size < text.size();) {
    size = std::min(size + piece_bytes, text.size());
    const std::string_view buffer = text.substr(0, size);
    while (true) {
      if (!scanner.is_inside()) {
        begin = std::min(buffer.find_first_not_of(kBetweenValues, begin), size);
        scanned = begin;
        if (begin == size) break;
      }
      const std::size_t end = scanner.FindEnd(buffer, scanned);
      scanned = std::min(end, size);
      if (end == std::string_view::npos) break;
      values.emplace_back(buffer.substr(begin, end - begin));
      begin = end;
    }
  }
  if (scanner.is_inside()) values.emplace_back(text.substr(begin));
  return values;
}

TEST(Framing, DetectsValuesOnlyWhereLinesAreImpossible) {
  for (const char* lines :
       {"{\"a\":1}\n{\"a\":2}\n", "{\"a\":1}", "id,name\n", "{\"a\":1,\n", "1\n",
        "{\"a\":\"}{\"}\n", "{\"a\":1} x\n", "", "\n \n", "{'a':1}\n",
        "[INFO] it's \"open\n{\"a\":1}\n", "[1,2]\n", "{\"a\":1}\r{\"a\":2}\r"}) {
    EXPECT_EQ(FramingOf(lines, true), Framing::kLines) << lines;
  }
  for (const char* values : {"[", "\n [{", "\xef\xbb\xbf[]", "\x1e{\"a\":1}\n", "{\n  \"a\": 1\n}",
                             "{\r\n", "{\"a\":1}{\"a\":2}\n", "{\r  \"a\": 1\r}",
                             "{\"a\":1},\n{\"a\":2},\n", "{\"a\":1}, {\"a\":2}"}) {
    EXPECT_EQ(FramingOf(values, true), Framing::kValues) << values;
  }
}

TEST(Framing, WaitsForTheFirstLineUpToALimit) {
  for (const std::string& open : {""s, "\n"s, "["s, "{"s, "{\"a\":1}"s, "{\"a\":1}{"s}) {
    EXPECT_EQ(FramingOf(open, false), Framing::kUnknown) << open;
  }
  EXPECT_EQ(FramingOf("1", false), Framing::kLines);
  EXPECT_EQ(FramingOf("{\"a\":\"" + std::string(kFramingBytes, 'x'), false), Framing::kLines);
}

TEST(Framing, ValuesEndWithTheirBrackets) {
  const std::string text =
      "[\n {\"a\": \"}]\\\"{\", \"b\": [1, {\"c\": 2}]},\n{\"d\":3}{\"e\":4} 12,\"x y\",null]\n";
  const std::vector<std::string> values = {"{\"a\": \"}]\\\"{\", \"b\": [1, {\"c\": 2}]}",
                                           "{\"d\":3}",
                                           "{\"e\":4}",
                                           "12",
                                           "\"x y\"",
                                           "null"};
  for (std::size_t piece = 1; piece <= text.size(); ++piece) {
    EXPECT_EQ(Values(text, piece), values) << piece;
  }
}

TEST(Framing, ATextThatWasCutOffEndsAtTheNextRecordSeparator) {
  EXPECT_EQ(Values("\x1e{\"a\":1}\n\x1e{\"b\":\"\n\x1e{\"c\":3}\n", 100),
            (std::vector<std::string>{"{\"a\":1}", "{\"b\":\"\n", "{\"c\":3}"}));
}

TEST(Framing, ExtraClosingBracketsAreValues) {
  EXPECT_EQ(Values("{\"a\":1}}\n{\"b\":2}", 100),
            (std::vector<std::string>{"{\"a\":1}", "}", "{\"b\":2}"}));
}

}  // namespace
}  // namespace sluice::sink_runner
