// SPDX-License-Identifier: Apache-2.0
#include "cli/serve/token_file.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "access/token_table.h"
#include "env/sim/file_system.h"
#include "env/sim/power_cuts.h"

namespace sluice::cli::token_file_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

class TokenFileTest : public ::testing::Test {
 protected:
  static std::string Line(const char* member, const char* token, const char* rest = "\n") {
    return fmt::format("{} {}{}", member, access::TokenHash(token), rest);
  }
  void Write(const std::string& text) {
    ASSERT_TRUE(env::WriteFileAtomically(files_, "tokens", text).ok());
  }
  std::string Read() { return *env::ReadFile(files_, "tokens", access::kTokenFileBytesMax); }
  std::string Refusal(const std::vector<std::string>& selectors) {
    const std::string before = Read();
    const Status status = RevokeTokens(files_, "tokens", selectors).status();
    EXPECT_EQ(Read(), before);
    return std::string(Message(status));
  }

  env::SimFileSystem files_{1};
};

TEST_F(TokenFileTest, RevokingKeepsTheOtherLinesAndIsDurable) {
  const std::string kept = "# " + Line("shop", "a") + "\r\n" + Line("shop2", "c", "\tops x\r\n");
  Write("\xef\xbb\xbf" + Line("shop", "a") + kept + Line("  serviceAccount:shop", "b", ""));
  EXPECT_EQ(RevokeTokens(files_, "tokens", {"shop"})->size(), 2U);
  files_.Crash();
  EXPECT_EQ(Read(), kept);
  const std::vector<TokenEntry> left = *ListTokens(files_, "tokens");
  ASSERT_EQ(left.size(), 1U);
  EXPECT_EQ(left[0].member, "serviceAccount:shop2");
  EXPECT_THAT(left[0].groups, ElementsAre("ops", "x"));
}

TEST_F(TokenFileTest, TheFirstTokenOfANewFileSurvivesAPowerCut) {
  env::ForEachPowerCut([](env::SimFileSystem& disk, env::PowerCut& cut) {
    if (!cut.During([&] { return AppendTokenLine(disk, "tokens", Line("shop", "a", "")); })) return;
    EXPECT_EQ(env::ContentOf(disk, "tokens"), Line("shop", "a"));
  });
}

TEST_F(TokenFileTest, APowerCutDuringARevocationKeepsTheOtherTokens) {
  env::ForEachPowerCut([](env::SimFileSystem& disk, env::PowerCut& cut) {
    const std::string kept = Line("mail", "b");
    ASSERT_TRUE(env::WriteFileAtomically(disk, "tokens", Line("shop", "a") + kept).ok());
    const bool is_done =
        cut.During([&] { return RevokeTokens(disk, "tokens", {"shop"}).status(); });
    EXPECT_THAT(env::ContentOf(disk, "tokens"), HasSubstr(kept));
    if (!is_done) return;
    EXPECT_EQ(env::ContentOf(disk, "tokens"), kept);
  });
}

TEST_F(TokenFileTest, AnIdOrTheTokenItselfSelectsOneOfAPrincipal) {
  Write(Line("shop", "a") + Line("shop", "b") + Line("shop", "c"));
  const std::string id = ListTokens(files_, "tokens")->front().id();
  EXPECT_EQ(RevokeTokens(files_, "tokens", {id, "c", id})->size(), 2U);
  EXPECT_EQ(Read(), Line("shop", "b"));
}

TEST_F(TokenFileTest, NothingIsRevokedUnlessEverySelectorIsClear) {
  const std::string id = access::TokenHash("a").substr(0, kTokenIdDigits);
  Write(Line("shop", "a") + Line(id.c_str(), "b"));
  EXPECT_THAT(Refusal({"shop", "shpo"}), HasSubstr("no token has the name or id \"shpo\""));
  EXPECT_THAT(Refusal({""}), HasSubstr("no token"));
  EXPECT_THAT(Refusal({id}), HasSubstr("ambiguous"));
  EXPECT_THAT(Refusal({"sluice_" + std::string(43, 'x')}), Not(HasSubstr("xxx")));
  // The server would keep its last valid tokens, including the revoked one.
  Write(Line("shop", "a") + "nonsense\n");
  EXPECT_THAT(Refusal({"shop"}), HasSubstr("line 2"));
  EXPECT_TRUE(absl::IsNotFound(RevokeTokens(files_, "other", {"shop"}).status()));
  EXPECT_FALSE(files_.Stat("other").ok());
}

}  // namespace
}  // namespace sluice::cli::token_file_test
