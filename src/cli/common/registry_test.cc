// SPDX-License-Identifier: Apache-2.0
#include "cli/common/registry.h"

#include <gtest/gtest.h>

#include <string>

namespace sluice::cli {
namespace {

/// Parses `line` for a small program, and returns what the actions have recorded.
std::string ActionsRunFor(const std::string& line) {
  CLI::App app;
  app.require_subcommand(1);
  Registry registry(&app);
  std::string ran;
  auto* const name = registry.Make<std::string>();
  const auto record = [&ran, name](const char* command) {
    return [&ran, name, command] {
      ran += command + *name;
      return ExitCode::kOk;
    };
  };
  Registry& tasks = registry.AddGroup("tasks", "");
  tasks.Add("list", "", record("tasks of "))->add_option("NAME", *name);
  tasks.AddGroup("dead-letters", "").Add("list", "", record("dead letters"));
  registry.AddGroup("cluster", "", record("nodes")).Add("recover", "", record("recovery"));
  app.parse(line);
  EXPECT_EQ(ran, "") << "an action ran before the whole line was parsed";
  EXPECT_TRUE(registry.RunParsed().ok());
  return ran;
}

TEST(Registry, RunsOnlyTheVerbThatWasParsed) {
  EXPECT_EQ(ActionsRunFor("tasks list q"), "tasks of q");
  EXPECT_EQ(ActionsRunFor("tasks dead-letters list"), "dead letters");
  EXPECT_EQ(ActionsRunFor("cluster recover"), "recovery");
}

TEST(Registry, AnArgumentMayHaveTheNameOfACommand) {
  EXPECT_EQ(ActionsRunFor("tasks list cluster"), "tasks of cluster");
  EXPECT_EQ(ActionsRunFor("tasks list dead-letters"), "tasks of dead-letters");
}

TEST(Registry, AGroupNeedsAVerbUnlessItHasADefaultAction) {
  EXPECT_THROW(ActionsRunFor("tasks"), CLI::RequiredError);
  EXPECT_EQ(ActionsRunFor("cluster"), "nodes");
}

}  // namespace
}  // namespace sluice::cli
