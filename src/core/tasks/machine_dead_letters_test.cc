// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/tasks/lifecycle/copies.h"
#include "core/tasks/lifecycle/dead_letters.h"
#include "core/tasks/testing/machine_harness.h"

// Dead letters: how tasks get there; listing, redrive, eviction, expiry.

namespace sluice::core::machine_dead_letters_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using testing::MachineHarness;
using ::testing::SizeIs;
using testing::TestQueue;

class DeadLetters : public ::testing::Test {
 protected:
  static TaskLimits Limits() {
    TaskLimits limits;
    limits.dead_letters_max = 3;
    limits.dead_letter_bytes_max = 5'000;
    limits.dead_letter_ttl = absl::Hours(10);
    return limits;
  }

  void SetUp() override {
    ASSERT_TRUE(h.CreateQueue("q", {.max_attempts = 2,
                                    .min_backoff = absl::Seconds(1),
                                    .max_backoff = absl::Seconds(1)})
                    .ok());
  }

  // Creates a task whose attempts get these responses, until they are exhausted.
  void Kill(const std::string& id, std::vector<int> answers = {500, 503},
            std::size_t body_bytes = 10) {
    NewTask task;
    task.task_id = id;
    task.request.url = "http://t/";
    task.request.body = std::string(body_bytes, 'b');
    ASSERT_TRUE(h.CreateTask("q", std::move(task)).ok());
    h.Settle();
    Fail(answers);
  }
  // The same for a task whose key is the first character of its id.
  void KillWithKey(const std::string& id, std::size_t body_bytes = 10) {
    NewTask task;
    task.task_id = id;
    task.request.url = "http://t/";
    task.request.headers.push_back({"Sluice-Key", id.substr(0, 1)});
    task.request.body = std::string(body_bytes, 'b');
    ASSERT_TRUE(h.CreateTask("q", std::move(task)).ok());
    h.Settle();
    Fail();
  }
  void Fail(const std::vector<int>& answers = {500, 503}) {
    for (const int answer : answers) {
      while (h.open().empty()) h.RunUntil(h.machine().NextDeadline());
      h.RunFor(absl::Milliseconds(30));  // the latency of the target
      h.RespondFirst(answer);
    }
  }

  DeadLetterStep List(const DeadLetterSelection& selection = {.count_max = 100}) {
    return *h.ListDeadLetters("q", selection);
  }
  std::vector<std::string> Ids(const DeadLetterSelection& selection = {.count_max = 100}) {
    std::vector<std::string> ids;
    for (const DeadLetter& letter : List(selection).letters) {
      ids.push_back(letter.task.body->task_id);
    }
    return ids;
  }

  MachineHarness h{Limits()};
};

TEST_F(DeadLetters, AnExhaustedTaskIsKeptWithEachOfItsAttempts) {
  Kill("t");
  EXPECT_TRUE(absl::IsNotFound(h.GetTask("q", "t").status()));
  const DeadLetterStep step = List();
  ASSERT_THAT(step.letters, SizeIs(1));
  const DeadLetter& letter = step.letters[0];
  EXPECT_EQ(letter.end_time, h.now());
  EXPECT_EQ(letter.task.body->request.url, "http://t/");
  EXPECT_EQ(letter.task.progress.dispatch_count, 2);
  ASSERT_THAT(letter.task.progress.past, SizeIs(2));
  EXPECT_EQ(letter.task.progress.past[0].http_status, 500);
  EXPECT_EQ(letter.task.progress.past[1].http_status, 503);
  EXPECT_EQ(letter.task.progress.past[1].code, 14);
  EXPECT_EQ(letter.task.progress.past[1].end_time - letter.task.progress.past[1].dispatch_time,
            absl::Milliseconds(30));
  EXPECT_FALSE(step.next);
}

TEST_F(DeadLetters, CompletedAndDeletedTasksAreNotKept) {
  Kill("gone", {200});
  NewTask task;
  task.task_id = "deleted";
  ASSERT_TRUE(h.CreateTask("q", std::move(task)).ok());
  ASSERT_TRUE(h.DeleteTask("q", "deleted").ok());
  EXPECT_THAT(Ids(), IsEmpty());
  EXPECT_EQ(h.machine().dead_letter_stats().kept, 0);
}

TEST_F(DeadLetters, TheOldestAttemptsAreDroppedAtTheMaximum) {
  ASSERT_TRUE(h.UpdateQueue("q", {.max_attempts = 103}).ok());
  std::vector<int> answers(102, 500);
  answers.push_back(418);
  Kill("t", answers);
  const TaskProgress progress = List().letters.at(0).task.progress;
  EXPECT_EQ(progress.dispatch_count, 103);
  ASSERT_THAT(progress.past, SizeIs(kPastAttemptsMax));
  EXPECT_EQ(progress.past.back().http_status, 418);
}

TEST_F(DeadLetters, TheOldestIsEvictedAtTheMaximumNumber) {
  for (const char* id : {"a", "b", "c", "d"}) Kill(id);
  EXPECT_THAT(Ids(), ElementsAre("b", "c", "d"));
  EXPECT_EQ(h.machine().dead_letter_stats().evicted, 1);
  EXPECT_EQ(h.machine().Stats(TestQueue("q"), h.now())->dead_letter_count, 3);
}

TEST_F(DeadLetters, TheOldestAreEvictedAtTheMaximumSize) {
  Kill("a");
  Kill("b", {500, 500}, 2'000);
  Kill("c", {500, 500}, 4'000);
  EXPECT_THAT(Ids(), ElementsAre("c"));
  Kill("larger-than-all", {500, 500}, 5'001);
  EXPECT_THAT(Ids(), ElementsAre("c"));
  EXPECT_EQ(h.machine().dead_letter_stats().evicted, 3);
}

TEST_F(DeadLetters, TheKeyWithTheMostLettersLosesItsOldest) {
  KillWithKey("a1", 3'000);
  for (const char* id : {"b1", "b2", "b3"}) KillWithKey(id);
  EXPECT_THAT(Ids(), ElementsAre("a1", "b2", "b3"));
  h.Restart();
  for (const char* id : {"c1", "c2"}) KillWithKey(id);
  EXPECT_THAT(Ids(), ElementsAre("a1", "b3", "c2"));
  KillWithKey("d1");
  EXPECT_THAT(Ids(), ElementsAre("b3", "c2", "d1")) << "with equal use, the oldest goes";
}

TEST_F(DeadLetters, TheKeyWithTheMostBytesLosesItsOldestEvenIfThatIsTheNewLetter) {
  KillWithKey("a1", 1'000);
  KillWithKey("b1", 2'000);
  KillWithKey("b2", 2'000);
  EXPECT_THAT(Ids(), ElementsAre("a1", "b2"));
  KillWithKey("c1", 4'000);
  EXPECT_THAT(Ids(), ElementsAre("a1", "b2"));
  EXPECT_EQ(h.machine().dead_letter_stats().evicted, 2);
}

TEST_F(DeadLetters, ExpiredTasksAreKeptWhileThereIsRoom) {
  for (const char* id : {"a", "b", "c"}) {
    NewTask task;
    task.task_id = id;
    task.schedule_time = h.now() + absl::Hours(20 * 24);
    ASSERT_TRUE(h.CreateTask("q", std::move(task)).ok());
  }
  ASSERT_TRUE(h.UpdateQueue("q", {.task_ttl = absl::Hours(240)}).ok());
  h.RunFor(absl::Hours(239));
  Kill("failed");
  h.RunFor(absl::Hours(2));
  EXPECT_THAT(Ids(), ElementsAre("failed", "a", "b"));
  EXPECT_TRUE(absl::IsNotFound(h.GetTask("q", "c").status()));
  EXPECT_EQ(h.machine().dead_letter_stats().evicted, 0);
}

TEST_F(DeadLetters, TheyExpire) {
  Kill("a");
  h.RunFor(absl::Hours(4));
  Kill("b");
  h.RunFor(absl::Hours(6) - absl::Seconds(2));
  EXPECT_THAT(Ids(), ElementsAre("a", "b"));
  h.RunFor(absl::Seconds(2));
  EXPECT_THAT(Ids(), ElementsAre("b"));
  h.Restart();
  h.RunFor(absl::Hours(4));
  EXPECT_THAT(Ids(), IsEmpty());
  EXPECT_EQ(h.machine().dead_letter_stats().expired, 1);  // since the restart
}

TEST_F(DeadLetters, PagesAndFiltersAreOrderedByEndTime) {
  Kill("a", {500, 404});
  const Time after_a = h.now() + absl::Microseconds(1);
  Kill("b", {404, 500});
  Kill("c", {500, 404});
  EXPECT_THAT(Ids({.last_status = 404, .count_max = 9}), ElementsAre("a", "c"));
  EXPECT_THAT(Ids({.ended_from = after_a, .count_max = 9}), ElementsAre("b", "c"));
  EXPECT_THAT(Ids({.ended_before = after_a, .count_max = 9}), ElementsAre("a"));

  const DeadLetterStep first = List({.count_max = 2});
  ASSERT_TRUE(first.next);
  EXPECT_THAT(Ids({.after = first.next, .count_max = 2}), ElementsAre("c"));
  const Sequence b = first.letters.at(1).task.body->sequence;
  const DeadLetterStep chosen = List({.sequences = {b, 9'999}});
  EXPECT_THAT(chosen.letters, SizeIs(1));
  EXPECT_THAT(chosen.not_found, ElementsAre(9'999));
}

TEST_F(DeadLetters, ARedrivenTaskKeepsItsNameAndHasNoAttempts) {
  Kill("t");
  const DeadLetterStep step = *h.RedriveDeadLetters("q", {.count_max = 10});
  ASSERT_THAT(step.sent, SizeIs(1));
  EXPECT_EQ(step.sent[0].new_id, "t");
  EXPECT_THAT(Ids(), IsEmpty());
  const StatusOr<Task> task = h.GetTask("q", "t");
  ASSERT_TRUE(task.ok());
  EXPECT_EQ(task->progress.dispatch_count, 0);
  EXPECT_EQ(task->body->create_time, h.now());
  EXPECT_EQ(task->body->request.url, "http://t/");
  h.Settle();
  h.RespondFirst(200);
  EXPECT_TRUE(absl::IsNotFound(h.GetTask("q", "t").status()));
  EXPECT_EQ(h.machine().dead_letter_stats().redriven, 1);
}

TEST_F(DeadLetters, ARedriveReplacesAGeneratedId) {
  Kill("");
  const DeadLetterStep step = *h.RedriveDeadLetters("q", {.count_max = 10});
  ASSERT_THAT(step.sent, SizeIs(1));
  EXPECT_NE(step.sent[0].new_id, step.sent[0].old_id);
  EXPECT_TRUE(h.GetTask("q", step.sent[0].new_id).ok());
  EXPECT_TRUE(absl::IsNotFound(h.GetTask("q", step.sent[0].old_id).status()));
}

TEST_F(DeadLetters, ALetterWhoseNameALiveTaskHasIsNotRedriven) {
  ASSERT_TRUE(h.UpdateQueue("q", {.tombstone_ttl = absl::Hours(1)}).ok());
  Kill("t");
  h.RunFor(absl::Hours(2));
  Kill("t");  // the same name died twice
  h.RunFor(absl::Hours(2));
  const DeadLetterStep both = *h.RedriveDeadLetters("q", {.count_max = 10});
  EXPECT_THAT(both.sent, SizeIs(1));
  EXPECT_THAT(both.taken, SizeIs(1));  // the second one of the step
  EXPECT_THAT(h.RedriveDeadLetters("q", {.count_max = 10})->taken, SizeIs(1));
  EXPECT_THAT(Ids(), ElementsAre("t"));
}

TEST_F(DeadLetters, ALetterThatIsRedrivenDuringATombstoneQueryKeepsItsName) {
  Kill("t");
  h.RunFor(kTombstoneTtlDefault - absl::Microseconds(1));
  h.SkipTo(h.now() + absl::Seconds(5));
  h.Advance();
  ASSERT_THAT(h.pending(), SizeIs(1)) << "the tombstone query";
  h.Read(h.pending().front());
  ASSERT_THAT(h.RedriveDeadLetters("q", {.count_max = 10})->sent, SizeIs(1));
  h.Settle();
  EXPECT_TRUE(h.GetTask("q", "t").ok());
  NewTask again;
  again.task_id = "t";
  again.request.url = "http://t/";
  EXPECT_TRUE(absl::IsAlreadyExists(h.CreateTask("q", std::move(again)).status()));
}

TEST_F(DeadLetters, StepsContinueWhereTheLastOneStopped) {
  for (const char* id : {"a", "b", "c"}) Kill(id);
  const DeadLetterStep first = *h.RedriveDeadLetters("q", {.count_max = 2});
  EXPECT_THAT(first.sent, SizeIs(2));
  ASSERT_TRUE(first.next);
  const DeadLetterStep rest = *h.DeleteDeadLetters("q", {.after = first.next, .count_max = 2});
  EXPECT_THAT(rest.deleted, SizeIs(1));
  EXPECT_FALSE(rest.next);
  EXPECT_THAT(Ids(), IsEmpty());
  EXPECT_EQ(h.machine().dead_letter_stats().deleted, 1);
}

TEST_F(DeadLetters, ColdLettersAndNamesAreReadFirst) {
  for (const char* id : {"a", "b", ""}) Kill(id);
  h.ledger().MakeReadsCold();
  h.ledger().EvictAll();
  EXPECT_THAT(h.RedriveDeadLetters("q", {.count_max = 10})->sent, SizeIs(3));
  EXPECT_GT(h.cold_commands(), 0);
  EXPECT_TRUE(h.GetTask("q", "a").ok());
}

TEST_F(DeadLetters, TheySurviveACrashAndAreDeletedWithTheirQueue) {
  Kill("a");
  h.Restart();
  EXPECT_THAT(Ids(), ElementsAre("a"));
  EXPECT_EQ(h.machine().Stats(TestQueue("q"), h.now())->dead_letter_count, 1);
  ASSERT_TRUE(h.DeleteQueue("q").ok());
  EXPECT_TRUE(absl::IsNotFound(h.ListDeadLetters("q", {}).status()));
  ASSERT_TRUE(h.CreateQueue("q").ok());
  EXPECT_THAT(Ids(), IsEmpty());
}

TEST_F(DeadLetters, APurgeKeepsThem) {
  Kill("a");
  ASSERT_TRUE(h.PurgeQueue("q").ok());
  h.Settle();
  EXPECT_THAT(Ids(), ElementsAre("a"));
}

TEST_F(DeadLetters, ADeletionTakesOnlyWhatMatchesEachFilter) {
  KillWithKey("a1");
  KillWithKey("b1");
  KillWithKey("a2");
  const DeadLetter second = List().letters.at(1);
  const Sequence sequence = second.task.body->sequence;
  EXPECT_THAT(Ids({.ended_from = second.end_time, .count_max = 9}), ElementsAre("b1", "a2"));
  EXPECT_THAT(Ids({.ended_before = second.end_time, .count_max = 9}), ElementsAre("a1"));
  EXPECT_THAT(Ids({.sequence_before = sequence, .count_max = 9}), ElementsAre("a1"));
  EXPECT_THAT(Ids({.count_max = 9, .task_ids = {"b1"}}), ElementsAre("b1"));
  EXPECT_THAT(Ids({.count_max = 9, .key = "a1"}), IsEmpty());

  ASSERT_TRUE(h.CreateQueue("other").ok());
  EXPECT_THAT(h.DeleteDeadLetters("other", {.sequences = {sequence}})->not_found, SizeIs(1));
  ASSERT_TRUE(
      h.DeleteDeadLetters("q", {.ended_from = second.end_time, .count_max = 9, .key = "a"}).ok());
  h.Restart();
  EXPECT_THAT(Ids(), ElementsAre("a1", "b1"));
  EXPECT_EQ(h.removed(RemovalCause::kDeadLetterDeleted), 1);
}

TEST_F(DeadLetters, ADeletionFreesTheNameUnlessItIsAnErasure) {
  Kill("deleted");
  Kill("erased");
  ASSERT_TRUE(h.UpdateQueue("q", {.tombstone_ttl = absl::Hours(5)}).ok());
  ASSERT_TRUE(h.DeleteDeadLetters("q", {}).ok());
  ASSERT_TRUE(h.DeleteDeadLetters("q", {.keeps_names = true}).ok());
  h.Restart();
  EXPECT_TRUE(h.CreateTask("q", {.task_id = "deleted"}).ok());
  EXPECT_TRUE(absl::IsAlreadyExists(h.CreateTask("q", {.task_id = "erased"}).status()));
}

TEST_F(DeadLetters, ADeletionNeverFreesTheNameOfANewerTask) {
  for (const bool has_owners : {true, false}) {
    const std::string id = has_owners ? "new" : "old";
    const auto is_reserved = [&] {
      return absl::IsAlreadyExists(h.CreateTask("q", {.task_id = id}).status());
    };
    Kill(id);
    for (int again = 0; again < 2; ++again) {
      ASSERT_TRUE(h.RedriveDeadLetters("q", {.only_frees_names = true}).ok());
      Kill(id);
    }
    if (!has_owners) h.ledger().ForgetTombstoneOwners();
    ASSERT_TRUE(h.DeleteDeadLetters("q", {.count_max = 2}).ok());
    EXPECT_TRUE(is_reserved()) << id;
    ASSERT_TRUE(h.DeleteDeadLetters("q", {}).ok());
    Kill(id);

    // The newer task succeeds, and with owners even in the same instant.
    ASSERT_TRUE(h.RedriveDeadLetters("q", {.only_frees_names = true}).ok());
    if (!has_owners) h.SkipTo(h.now() + absl::Seconds(1));
    Kill(id, {200});
    if (!has_owners) h.ledger().ForgetTombstoneOwners();
    ASSERT_THAT(h.DeleteDeadLetters("q", {})->deleted, SizeIs(1));
    EXPECT_TRUE(is_reserved()) << id;
  }
}

TEST_F(DeadLetters, ADeletionKeepsTheNameOfATaskWhoseReplayWasDelivered) {
  Kill("t");
  Kill(fmt::format("t{}1-{}", kReplayMark, List().letters.at(0).task.body->sequence), {200});
  ASSERT_THAT(h.DeleteDeadLetters("q", {})->deleted, SizeIs(1));
  EXPECT_TRUE(absl::IsAlreadyExists(h.CreateTask("q", {.task_id = "t"}).status()));
}

TEST_F(DeadLetters, ADeletionKeepsTheNameOfATaskWhoseReplayWaits) {
  Kill("t");
  const Sequence original = List().letters.at(0).task.body->sequence;
  ASSERT_TRUE(h.CreateTask("q", {.task_id = fmt::format("t{}1-{}", kReplayMark, original)}).ok());
  ASSERT_THAT(h.DeleteDeadLetters("q", {})->deleted, SizeIs(1));
  EXPECT_TRUE(absl::IsAlreadyExists(h.CreateTask("q", {.task_id = "t"}).status()));
}

TEST_F(DeadLetters, AnEditFreesTheNameButKeepsTheLetter) {
  Kill("t");
  EXPECT_TRUE(absl::IsAlreadyExists(h.CreateTask("q", {.task_id = "t"}).status()));
  EXPECT_THAT(h.RedriveDeadLetters("q", {.only_frees_names = true})->sent, IsEmpty());
  EXPECT_THAT(Ids(), ElementsAre("t"));
  EXPECT_TRUE(h.CreateTask("q", {.task_id = "t"}).ok());
  EXPECT_THAT(h.RedriveDeadLetters("q", {.only_frees_names = true})->taken, SizeIs(1));
  EXPECT_TRUE(h.GetTask("q", "t").ok());
}

TEST_F(DeadLetters, ARedrivenTaskKeepsItsRequestAndItsFirstIdentity) {
  KillWithKey("t");
  const TaskBody first = *List().letters.at(0).task.body;
  for (int round = 0; round < 2; ++round) {
    ASSERT_TRUE(h.RedriveDeadLetters("q", {}).ok());
    h.Restart();
    const TaskBody body = *h.GetTask("q", "t")->body;
    EXPECT_EQ(body.request, first.request);
    EXPECT_EQ(body.origin.value().create_time, first.create_time);
    h.Settle();
    Fail();
  }
}

TEST_F(DeadLetters, ARedriveSkipsALetterOnlyWhileItsCopyIsDeliveredOrStillCanBe) {
  Kill("t");
  const auto original = [this] { return List().letters.at(0).task.body->sequence; };
  const auto id = [&](std::string_view of, int number) {
    return fmt::format("{}{}{}-{}", of, kReplayMark, number, original());
  };
  // If the redrive succeeds, the task becomes a dead letter again.
  const auto is_skipped = [&] {
    const DeadLetterStep step = h.RedriveDeadLetters("q", {.sequences = {original()}}).value();
    EXPECT_EQ(step.sent.size() + step.copied.size(), 1U);
    if (step.sent.empty()) return true;
    h.Settle();
    Fail();
    return false;
  };
  Kill(id("another", 1), {200});
  EXPECT_FALSE(is_skipped());

  ASSERT_TRUE(h.CreateTask("q", {.task_id = id("t", 2)}).ok());
  EXPECT_TRUE(is_skipped());
  EXPECT_THAT(Ids(), ElementsAre("t"));
  ASSERT_TRUE(h.DeleteTask("q", id("t", 2)).ok());
  EXPECT_FALSE(is_skipped());
  ASSERT_TRUE(h.CreateTask("q", {.task_id = id("t", 3)}).ok());
  ASSERT_TRUE(h.PurgeQueue("q").ok());
  EXPECT_FALSE(is_skipped());

  Kill(id("t", 4));
  EXPECT_TRUE(is_skipped()) << "the copy is a dead letter itself";
  EXPECT_THAT(Ids({.count_max = 9, .task_ids = {"t"}}), SizeIs(2));
  ASSERT_TRUE(h.DeleteDeadLetters("q", {.task_ids = {id("t", 4)}}).ok());
  EXPECT_FALSE(is_skipped());

  Kill(id("t", 5), {200});
  ASSERT_TRUE(h.CreateTask("q", {.task_id = id("t", 6)}).ok());
  ASSERT_TRUE(h.DeleteTask("q", id("t", 6)).ok());
  h.Restart();
  EXPECT_TRUE(is_skipped());
}

TEST_F(DeadLetters, LettersThatFillTheLimitExactlyAreKept) {
  Kill("a", {500, 503}, 0);
  const std::size_t overhead = h.machine().Stats(TestQueue("q"), h.now())->dead_letter_bytes;
  const std::size_t limit = Limits().dead_letter_bytes_max;
  Kill("b", {500, 503}, limit - 2 * overhead);
  EXPECT_THAT(Ids(), ElementsAre("a", "b"));
  Kill("c", {500, 503}, limit - overhead);
  EXPECT_THAT(Ids(), ElementsAre("c"));
}

TEST_F(DeadLetters, TimeThatIsInDoubtExpiresNone) {
  Kill("a");
  h.SkipTo(h.now() + absl::Hours(100));
  h.machine().SetClockDoubt({.span = absl::Hours(100), .since = h.now()});
  h.RunFor(absl::Hours(9));
  EXPECT_THAT(Ids(), ElementsAre("a"));
  h.RunFor(absl::Hours(1));
  EXPECT_THAT(Ids(), IsEmpty());
}

TEST_F(DeadLetters, EachLossOfATaskOrALetterIsCountedUnderItsCause) {
  using enum RemovalCause;
  for (const char* id : {"a", "b", "c", "d"}) Kill(id);
  Kill("too-large", {500, 500}, 5'001);
  EXPECT_EQ(h.removed(kTaskExhausted), 5);
  EXPECT_EQ(h.removed(kDeadLetterEvicted), 2);
  ASSERT_TRUE(h.PauseQueue("q").ok());
  const auto add = [this](int count) {
    for (int i = 0; i < count; ++i) ASSERT_TRUE(h.CreateTask("q").ok());
  };
  add(2);
  h.RunFor(kTaskTtlDefault);
  EXPECT_EQ(h.removed(kDeadLetterExpired), 3);
  EXPECT_EQ(h.removed(kTaskExpired), 2);
  add(3);
  ASSERT_TRUE(h.DeleteTask("q", h.CreateTask("q")->body->task_id).ok());
  ASSERT_TRUE(h.PurgeQueue("q").ok());
  EXPECT_EQ(h.removed(kTaskDeleted), 1);
  EXPECT_EQ(h.removed(kTaskPurged), 3);
  add(4);
  ASSERT_TRUE(h.DeleteQueue("q").ok());
  EXPECT_EQ(h.removed(kTaskQueueDeleted), 4);
  EXPECT_EQ(h.removed(kDeadLetterQueueDeleted), 2);
}

TEST(DeadLetterSteps, TheyEndAtFourMebibytesAndMissNoLetterOfTheSameMoment) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q", {.max_attempts = 1}).ok());
  for (const std::size_t kib : {5000, 2000, 2000, 2000})
    ASSERT_TRUE(h.CreateTask("q", {.request = {.body = std::string(kib << 10, 'b')}}).ok());
  h.Settle();
  while (!h.open().empty()) h.RespondFirst(500);
  std::vector<std::size_t> sizes;
  DeadLetterSelection selection{.count_max = 9};
  do {
    const DeadLetterStep step = *h.ListDeadLetters("q", selection);
    sizes.push_back(step.letters.size());
    selection.after = step.next;
  } while (selection.after && sizes.size() < 9);
  EXPECT_THAT(sizes, ElementsAre(1, 2, 1));
}

TEST_F(DeadLetters, EachLetterThatALimitDropsIsCounted) {
  for (const char* id : {"a", "b", "c"}) Kill(id);
  EXPECT_EQ(List().dropped, 0);
  Kill("d");
  Kill("too-large", {500, 500}, 5'001);
  EXPECT_EQ(List().dropped, 2);
  ASSERT_TRUE(h.PauseQueue("q").ok());
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(h.CreateTask("q").ok());
  h.RunFor(kTaskTtlDefault);
  EXPECT_EQ(List().dropped, 3) << "one expired task found no room";
}

TEST_F(DeadLetters, AnErasureTakesTheListedTasksInEveryStateAndNoOthers) {
  const auto create = [this](const char* id) {
    return h.CreateTask("q", {.task_id = id, .schedule_time = h.now() + absl::Hours(1)})
        ->body->sequence;
  };
  Kill("kept-letter");
  Kill("letter");
  TaskFamily family{{"letter"},
                    {List().letters.at(1).task.body->sequence, create("purged"), 9'999}};
  h.Settle();
  ASSERT_TRUE(h.PurgeQueue("q").ok());
  family.sequences.insert(create("waiting"));
  create("kept");
  const std::size_t history_size = h.history().size();

  const StatusOr<TasksErased> erased = h.machine().EraseTasks(TestQueue("q"), family, h.now());
  ASSERT_TRUE(erased.ok());
  EXPECT_EQ(erased->tasks, 1);
  EXPECT_EQ(erased->dead_letters, 1);
  EXPECT_THAT(h.ledger().queues().begin()->second.tasks, SizeIs(1));
  EXPECT_EQ(h.machine().Stats(TestQueue("q"), h.now())->activity.last_failure, nullptr);
  h.Settle();
  EXPECT_THAT(Ids(), ElementsAre("kept-letter"));
  EXPECT_TRUE(h.GetTask("q", "kept").ok());
  EXPECT_THAT(h.history(), SizeIs(history_size));
  EXPECT_TRUE(absl::IsAlreadyExists(h.CreateTask("q", {.task_id = "waiting"}).status()));
}

/// Gives a queue more letters than one step examines. Each has a key of its own, and they end in
/// the reverse order of their creation.
class ManyDeadLetters : public ::testing::Test {
 protected:
  static constexpr Sequence kCount = 50'010;

  void SetUp() override {
    h.DisableLedgerChecks();
    const Queue queue = *h.CreateQueue("q", {.max_attempts = 1});
    for (Sequence n = kCount; n > 0; --n) {
      const TaskBody body{.sequence = n,
                          .task_id = fmt::format("t{}", n),
                          .request = {.headers = {{"Sluice-Key", fmt::format("k{}", n)}}}};
      const DeadLetter letter{h.now() - absl::Microseconds(n), {std::make_shared<TaskBody>(body)}};
      h.ledger().PutDeadLetter(queue.incarnation, letter, HeadOf(letter, {}));
    }
    h.Restart();
    h.machine().RestoreCounters(0, kCount + 1);
  }

  MachineHarness h;
};

TEST_F(ManyDeadLetters, NoneIsEvictedAndStepsFindEachByItsKeyOrId) {
  ASSERT_TRUE(h.CreateTask("q").ok());
  h.RunFor(absl::Seconds(1));
  h.RespondFirst(500);
  EXPECT_EQ(h.machine().CountDeadLetters(), kCount + 1);
  EXPECT_EQ(h.ListDeadLetters("q", {})->letters.at(0).key, fmt::format("k{}", kCount));

  for (const Sequence n : {kCount, Sequence{11}, Sequence{10}, Sequence{1}}) {
    for (DeadLetterSelection selection : {DeadLetterSelection{.key = fmt::format("k{}", n)},
                                          {.count_max = 99, .task_ids = {fmt::format("t{}", n)}}}) {
      std::vector<Sequence> found;
      int steps = 0;
      for (; steps == 0 || selection.after; ++steps) {
        const DeadLetterStep step = *h.ListDeadLetters("q", selection);
        for (const DeadLetter& letter : step.letters) found.push_back(letter.task.body->sequence);
        selection.after = step.next;
      }
      EXPECT_THAT(found, ElementsAre(n));
      EXPECT_EQ(steps, 2);
    }
  }
  EXPECT_EQ(h.UpdateKey("q", "k1", {})->key.dead_letter_count, 1) << "beyond the names in memory";
}

TEST(DeadLettersOff, NeitherLettersNorPastAttemptsAreStored) {
  TaskLimits limits;
  limits.dead_letters_max = 0;
  limits.history_bytes_max = 0;  // the history would need the attempts too
  MachineHarness h{limits};
  ASSERT_TRUE(h.CreateQueue("q", {.max_attempts = 2}).ok());
  ASSERT_TRUE(h.CreateTask("q", {.task_id = "t"}).ok());
  h.Settle();
  h.RespondFirst(500);
  EXPECT_THAT(h.GetTask("q", "t")->progress.past, IsEmpty());
  while (h.open().empty()) h.RunUntil(h.machine().NextDeadline());
  h.RespondFirst(500);
  EXPECT_THAT(h.ListDeadLetters("q", {.count_max = 9})->letters, IsEmpty());
}

}  // namespace
}  // namespace sluice::core::machine_dead_letters_test
