// SPDX-License-Identifier: Apache-2.0
#include "access/token_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace sluice::access {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

NewToken Make(std::string_view name, const std::vector<std::string>& groups = {}) {
  std::array<char, kTokenRandomBytes> random{};
  random.fill(name.empty() ? 'x' : name.front());
  return MakeToken(name, groups, random).value_or(NewToken{});
}

std::string TableRefusal(std::string_view text) {
  return std::string(Message(TokenTable::Parse(text).status()));
}

TEST(TokenTable, AGeneratedTokenIsFoundByItsLine) {
  const NewToken shop = Make("shop", {"billing", "eu"});
  const NewToken alice = Make("alice@example.com");
  EXPECT_THAT(shop.line, Not(HasSubstr(shop.token))) << "the file must not have the secret";
  const auto table = TokenTable::Parse("# clients\n\n  " + shop.line + "\r\n" + alice.line);
  ASSERT_TRUE(table.ok()) << Message(table.status());
  const Identity* const found = table->Find(TokenHash(shop.token));
  ASSERT_NE(found, nullptr);
  EXPECT_EQ(*found, (Identity{"serviceAccount:shop", {"billing", "eu"}}));
  EXPECT_EQ(table->Find(TokenHash(alice.token))->member, "user:alice@example.com");
  EXPECT_EQ(table->Find(TokenHash("sluice_other")), nullptr);
}

TEST(TokenTable, FilesAreReadAsEditorsSaveThem) {
  const NewToken first = Make("first");
  const NewToken second = Make("second");
  for (const std::string& text :
       {first.line + "\n \t\n" + second.line + "\n", first.line + "\r\n" + second.line}) {
    const StatusOr<TokenTable> table = TokenTable::Parse(text);
    ASSERT_TRUE(table.ok()) << Message(table.status());
    ASSERT_NE(table->Find(TokenHash(first.token)), nullptr);
    EXPECT_EQ(*table->Find(TokenHash(first.token)), (Identity{"serviceAccount:first", {}}));
    EXPECT_NE(table->Find(TokenHash(second.token)), nullptr);
  }
}

TEST(TokenTable, AnInvalidLineIsNamedByItsNumberAlone) {
  const std::string line = Make("shop").line;
  EXPECT_THAT(TableRefusal(line + "\nshop plaintext-secret"), HasSubstr("line 2: expected MEMBER"));
  EXPECT_THAT(TableRefusal(line + "\nshop plaintext-secret"), Not(HasSubstr("secret")));
  EXPECT_THAT(TableRefusal(line + "\n" + line), HasSubstr("line 2: an earlier line"));
  EXPECT_THAT(TableRefusal("shop"), HasSubstr("line 1"));
}

TEST(TokenTable, NamesAreSingleWords) {
  for (const std::string_view name : {"", "a b", "a\nb", "a\x7f"}) {
    EXPECT_FALSE(MakeToken(name, {}, {}).ok()) << name;
  }
  EXPECT_FALSE(MakeToken("a", {"b c"}, {}).ok());
}

TEST(TokenTable, ALineThatIsCommentedOutGrantsNothing) {
  const std::string line = Make("shop").line;
  for (const std::string& text : {"#" + line, " \t#" + line, "# " + line}) {
    const StatusOr<TokenTable> table = TokenTable::Parse(text);
    ASSERT_TRUE(table.ok()) << text;
    EXPECT_EQ(table->size(), 0U) << text;
  }
}

TEST(TokenTable, AHashHas64LowerCaseHexadecimalDigits) {
  const std::string digits(63, 'f');
  EXPECT_TRUE(TokenTable::Parse("shop 0" + digits).ok());
  for (const std::string& hash : {digits, "00" + digits, "F" + digits, "g" + digits}) {
    EXPECT_THAT(TableRefusal("shop " + hash), HasSubstr("line 1: expected")) << hash;
  }
  EXPECT_EQ(TokenHash("test"), "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08");
}

TEST(TokenTable, OneTokenCannotStandForTwoMembersButAMemberMayHaveTwo) {
  const std::string line = "shop " + TokenHash("a") + "\n";
  EXPECT_THAT(TableRefusal(line + "admin " + TokenHash("a")), HasSubstr("the same token"));
  EXPECT_EQ(TokenTable::Parse(line + "shop " + TokenHash("b"))->size(), 2U);
}

TEST(TokenTable, EachRandomByteChangesTheTokenAndItsHash) {
  const NewToken zeros = *MakeToken("shop", {}, {});
  for (std::size_t i = 0; i < kTokenRandomBytes; ++i) {
    std::array<char, kTokenRandomBytes> random{};
    random[i] = 1;
    EXPECT_NE(MakeToken("shop", {}, random)->line, zeros.line) << i;
  }
}

}  // namespace
}  // namespace sluice::access
