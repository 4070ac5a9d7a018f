// SPDX-License-Identifier: Apache-2.0
#include "postgres/url.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace sluice::postgres {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

TEST(PostgresUrl, TheTableIsTakenOutAndTheRestIsLeftToLibpq) {
  const auto address = ParseUrl("postgres://u@a:1,[::1]:2/d?table=shop_1&sslmode=require&user=%40");
  ASSERT_TRUE(address.ok()) << address.status();
  EXPECT_EQ(address->table, "shop_1");
  EXPECT_EQ(address->database_url, "postgres://u@a:1,[::1]:2/d?sslmode=require&user=%40");
  EXPECT_EQ(ParseUrl("postgresql:///d?table=t")->database_url, "postgresql:///d");
  EXPECT_EQ(ParseUrl("postgres://a:1/d")->table, "sluice_journal");
}

TEST(PostgresUrl, ATableNameNeedsNoEscaping) {
  const std::string longest(kTableBytesMax, 't');
  EXPECT_TRUE(ParseUrl("postgres://?table=" + longest).ok());
  for (const std::string name : {"", "Shop", "a-b", "a.b", "a\"b", "a'b", "%61"}) {
    EXPECT_FALSE(ParseUrl("postgres://?table=" + name).ok()) << name;
  }
  EXPECT_FALSE(ParseUrl("postgres://?table=t" + longest).ok());
}

TEST(PostgresUrl, APasswordIsRefusedWithoutBeingQuoted) {
  for (const char* url :
       {"postgres://u:tiger@h/d", "postgres://u:tiger/x?y@h/d", "postgres://h/d?password=tiger",
        "postgres://h/d?%70assword=tiger", "postgres://h/d?sslpassword=tiger",
        "postgres://h?table=t;Password=tiger"}) {
    EXPECT_THAT(std::string(Message(ParseUrl(url).status())),
                AllOf(HasSubstr("journal_password_file"), Not(HasSubstr("tiger"))));
  }
}

}  // namespace
}  // namespace sluice::postgres
