// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/dead_letter_choice.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "absl/strings/str_join.h"

namespace sluice::cli::dead_letter_choice_test {
namespace {

using ::testing::HasSubstr;

/// The IDs, then the tasks without a dead letter; or the error.
std::string Chosen(LetterNames given) {
  const auto names = NormalizeLetterNames(std::move(given), "projects/p/locations/l/queues/q");
  if (!names.ok()) return std::string(Message(names.status()));
  const auto choice =
      ChooseLetters(*names, {{"1", "3"}, {"2", "1"}, {"4", "4"}, {"5", "evt"}, {"6", "evt"}});
  if (!choice.ok()) return std::string(Message(choice.status()));
  return absl::StrJoin(choice->ids, " ") + "|" + absl::StrJoin(choice->missing_tasks, " ");
}

TEST(DeadLetterChoice, ANumberThatNamesAnotherTaskIsRefused) {
  EXPECT_THAT(Chosen({{"1"}, {}, {}}), HasSubstr("task name of dead letter 2"));
  EXPECT_THAT(Chosen({{}, {}, {"5", "1"}}), HasSubstr("1 is ambiguous"));
  EXPECT_EQ(Chosen({{"2", "4", "02"}, {}, {}}), "2 4|");
}

TEST(DeadLetterChoice, ATaskNameSelectsAllItsDeadLetters) {
  EXPECT_EQ(Chosen({{}, {"1", "evt", "none"}, {}}), "2 5 6|none");
  EXPECT_EQ(Chosen({{}, {}, {"evt", "5", "q/1"}}), "2 5 6|");
  EXPECT_EQ(Chosen({{}, {"projects/p/locations/l/queues/q/tasks/3"}, {}}), "1|");
}

TEST(DeadLetterChoice, IdAndTaskTogetherMustAgree) {
  EXPECT_EQ(Chosen({{"1"}, {"3"}, {}}), "1|");
  EXPECT_EQ(Chosen({{"6"}, {"evt"}, {}}), "6|");
  EXPECT_THAT(Chosen({{"1"}, {"1"}, {}}), HasSubstr("--id 1: "));
  EXPECT_THAT(Chosen({{"1"}, {"3", "evt"}, {}}), HasSubstr("--task evt: "));
}

TEST(DeadLetterChoice, InvalidNamesAreRefused) {
  EXPECT_THAT(Chosen({{"evt"}, {}, {}}), HasSubstr("--task takes a task name"));
  EXPECT_THAT(Chosen({{}, {"other/1"}, {}}), HasSubstr("is not the name of a task"));
  EXPECT_THAT(Chosen({{}, {}, {""}}), HasSubstr("is not the name of a task"));
}

}  // namespace
}  // namespace sluice::cli::dead_letter_choice_test
