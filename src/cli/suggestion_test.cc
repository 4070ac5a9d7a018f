// SPDX-License-Identifier: Apache-2.0
#include "cli/suggestion.h"

#include <gtest/gtest.h>

namespace sluice::cli {
namespace {

class Suggestion : public ::testing::Test {
 protected:
  Suggestion() {
    CLI::App* tasks = app_.add_subcommand("tasks");
    CLI::App* list = tasks->add_subcommand("list");
    list->add_option("QUEUE", value_)->required();
    list->add_option("--server", value_);
    list->add_flag("--json");
    tasks->add_subcommand("show");
    app_.add_subcommand("serve");
  }

  CLI::App app_;
  std::string value_;
};

TEST_F(Suggestion, AMistypedCommandGetsASuggestion) {
  EXPECT_EQ(UnknownWord(app_, {"tassk", "list", "q"}),
            "unknown command \"tassk\"; did you mean tasks?");
  EXPECT_EQ(UnknownWord(app_, {"tasks", "lsit", "q"}),
            "unknown command \"lsit\"; did you mean list?");
}

TEST_F(Suggestion, AnUnknownCommandGetsTheListOfCommands) {
  EXPECT_EQ(UnknownWord(app_, {"explode"}),
            "unknown command \"explode\"; expected one of tasks, serve");
}

TEST_F(Suggestion, AMistypedFlagGetsASuggestion) {
  EXPECT_EQ(UnknownWord(app_, {"tasks", "list", "--sever", "a", "q"}),
            "unknown flag --sever; did you mean --server?");
  EXPECT_EQ(UnknownWord(app_, {"tasks", "list", "q", "--jsn=1"}),
            "unknown flag --jsn; did you mean --json?");
  EXPECT_EQ(UnknownWord(app_, {"tasks", "list", "--unheard-of"}), "unknown flag --unheard-of");
}

TEST_F(Suggestion, AWordWithOneDashIsAFlagUnlessItIsANumber) {
  EXPECT_EQ(UnknownWord(app_, {"serve", "-host", "a"}), "unknown flag -host");
  EXPECT_EQ(UnknownWord(app_, {"tasks", "list", "-server", "a"}),
            "unknown flag -server; did you mean --server?");
  EXPECT_TRUE(HasUnknownWord(app_, {"serve", "--help", "-x"}));
  EXPECT_FALSE(HasUnknownWord(app_, {"tasks", "-h"}));
  EXPECT_FALSE(HasUnknownWord(app_, {"tasks", "list", "-", "-5", "--server", "-host"}));
}

TEST_F(Suggestion, ValuesAreNotCheckedAsCommands) {
  EXPECT_EQ(UnknownWord(app_, {"tasks", "list", "--server", "--odd", "show"}), "");
  EXPECT_EQ(UnknownWord(app_, {"tasks", "list", "--json", "tassk"}), "");
  EXPECT_EQ(UnknownWord(app_, {"tasks", "list", "--", "--odd"}), "");
}

TEST_F(Suggestion, AMissingCommandGetsTheListOfCommands) {
  EXPECT_EQ(UnknownWord(app_, {}), "missing command; expected one of tasks, serve");
  EXPECT_EQ(UnknownWord(app_, {"tasks"}), "missing command; expected one of list, show");
}

TEST_F(Suggestion, AFlagBeforeItsCommandGetsTheRightPosition) {
  constexpr const char* kPlace = "--json must follow its command, such as ";
  EXPECT_EQ(UnknownWord(app_, {"--json", "tasks", "list"}), kPlace + std::string("tasks list"));
  EXPECT_EQ(UnknownWord(app_, {"tasks", "--json", "list"}), kPlace + std::string("list"));
  EXPECT_EQ(UnknownWord(app_, {"tasks", "-x", "list"}), "unknown flag -x");
}

}  // namespace
}  // namespace sluice::cli
