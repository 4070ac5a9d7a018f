// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/mapping/table_column.h"

#include <gtest/gtest.h>

namespace sluice::sink_runner {
namespace {

TEST(ValuesOfRow, AreThoseOfTheOutermostObject) {
  EXPECT_EQ(ValuesOfRow(R"({"a\":,":"}\\","b":{"c": [1, {"d": null}], "e": 2},"f":null,"g":3})",
                        std::vector<TableColumn>(4)),
            R"("}\\",{"c": [1, {"d": null}], "e": 2},null,3,)");
}

TEST(ValuesOfRow, IgnoreNamesAndAddedColumnsButNoChangedValue) {
  const std::string before = ValuesOfRow(R"({"a":1})", {{}});
  const std::vector<TableColumn> more = {{}, {}, {.initial_value = R"("x")"}};
  EXPECT_EQ(ValuesOfRow(R"({"z":1,"b":null,"c":"x"})", more), before);
  EXPECT_NE(ValuesOfRow(R"({"z":1,"b":null,"c":null})", more), before);
  EXPECT_NE(ValuesOfRow(R"({"z":1,"b":0,"c":"x"})", more), before);
}

}  // namespace
}  // namespace sluice::sink_runner
