// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/mapping/not_json.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "sink_runner/mapping/json_text.h"

namespace sluice::sink_runner {
namespace {

using namespace std::string_literals;
using testing::HasSubstr;

TEST(NotJsonReason, NamesTheFormatAndTheCommandThatConvertsIt) {
  struct Case {
    std::string text;
    std::string cause;
    std::string command;
  };
  for (const Case& each : std::vector<Case>{
           {"{\"id\": \"Zo\xeb\"}", "not UTF-8", "iconv"},
           {"id,name,n", "CSV", ""},
           {"o1;K\xc3\xb6ln;3", "CSV", ""},
           {"{\"a\":1}"s + std::string(9, '\0'), "NUL bytes", "tr -d"},
           {"{\"a\":1,", "does not end", "jq -c"},
           {"{\"a\":1} {\"a\":2}", "more text after", "jq -c"},
           {"{\"a\":1},", "more text after", "jq -c"},
           {"\n\x05hello\x12\x02hi", "binary data", ""},
           {"// orders", "comment", ""},
           {"# orders, all", "comment", ""},
           {"{'id':'o1'}", "error at character 2", ""},
           {"  {\"n\":NaN}", "error at character 8", ""},
           {"secret", "error at character 1", ""},
       }) {
    ASSERT_FALSE(IsJson(each.text)) << each.text;
    const NotJsonReason why = WhyNotJson(each.text);
    EXPECT_THAT(why.cause, HasSubstr(each.cause)) << each.text;
    EXPECT_THAT(std::string(why.command), HasSubstr(each.command)) << each.text;
    EXPECT_EQ(why.command.empty(), each.command.empty()) << each.text;
  }
}

}  // namespace
}  // namespace sluice::sink_runner
