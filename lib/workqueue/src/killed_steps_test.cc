// SPDX-License-Identifier: Apache-2.0
//
// Kills a process between any two requests of each operation. Another process then runs what is
// left: no accepted key is lost, and none keeps an object in a second state.

#include <functional>

#include "sluice/workqueue/dispatcher.h"
#include "testing/queue_test_base.h"

namespace sluice::workqueue {
namespace {

enum class Remains : std::uint8_t {
  kRun,            // the key must run once more
  kRunOrComplete,  // the killed process may have completed it
  kRunOrDead,      // it may be a dead letter instead
};

struct Operation {
  const char* name;
  Remains left;
  /// Runs on the process that is killed. The key "a" is queued before.
  std::function<Status(WorkQueue&, const Object& queued)> run;
};

/// Claims the key, and ends the run as `settle` does.
template <typename Settle>
auto ClaimAnd(const Settle& settle) {
  return [settle](WorkQueue& queue, const Object& queued) -> Status {
    SLUICE_ASSIGN_OR_RETURN(Claim claim, queue.Start(queued));
    return settle(queue, claim);
  };
}

const std::vector<Operation>& Operations() {
  static const std::vector<Operation> operations = {
      {"raised", Remains::kRun,
       [](WorkQueue& queue, const Object&) { return queue.Enqueue("a", {.priority = 5}); }},
      {"claimed", Remains::kRun,
       ClaimAnd([](WorkQueue&, Claim&) -> Status { return absl::OkStatus(); })},
      {"completed", Remains::kRunOrComplete,
       ClaimAnd([](WorkQueue&, Claim& claim) { return claim.Complete(); })},
      {"requeued", Remains::kRun,
       ClaimAnd([](WorkQueue&, Claim& claim) { return claim.Requeue().status(); })},
      {"merged", Remains::kRun, ClaimAnd([](WorkQueue& queue, Claim& claim) -> Status {
         SLUICE_RETURN_IF_ERROR(queue.Enqueue("a"));
         return claim.Requeue().status();
       })},
      {"dead-lettered", Remains::kRunOrDead,
       ClaimAnd([](WorkQueue&, Claim& claim) { return claim.DeadLetter(); })}};
  return operations;
}

class KilledStepsTest : public QueueTestBase {
 protected:
  /// Runs all keys with another process until nothing is left but dead letters. Returns the runs.
  int RunTheRest() {
    int runs = 0;
    ScriptedStore direct(&bucket_);
    const auto queue = WorkQueue::Make({.store = &direct,
                                        .clock = &clock_,
                                        .random = &random_,
                                        .metrics = &metrics_,
                                        .pause = [](Duration) {},
                                        .refresh_threads = 0},
                                       {.lease = kLease});
    SLUICE_CHECK(queue.ok(), Message(queue.status()));
    Dispatcher dispatcher(queue->get(),
                          [&](const workqueue::Run&) {
                            ++runs;
                            return Outcome::Done();
                          },
                          {});
    for (int pass = 0; pass < 3; ++pass) {
      clock_.Advance(2 * kLease);
      EXPECT_TRUE(dispatcher.Pass().ok());
      EXPECT_TRUE(dispatcher.ReadPage().ok());
      while (dispatcher.RunNext({})) {
      }
    }
    return runs;
  }
};

TEST_F(KilledStepsTest, NoKeyIsLostOrKeepsTwoStates) {
  for (const Operation& operation : Operations()) {
    bool was_killed = true;
    for (int calls = 0; was_killed; ++calls) {
      SCOPED_TRACE(fmt::format("{}: killed after {} requests", operation.name, calls));
      ASSERT_TRUE(bucket_.Create("queued/a", {}).ok());
      ScriptedStore store(&bucket_);
      store.DieAfter(calls);
      const auto killed = WorkQueue::Make({.store = &store,
                                           .clock = &clock_,
                                           .random = &random_,
                                           .metrics = &metrics_,
                                           .pause = [](Duration) {},
                                           .refresh_threads = 0},
                                          {.lease = kLease});
      ASSERT_TRUE(killed.ok());
      const Status status = operation.run(**killed, Queued("a"));
      was_killed = store.is_dead();
      EXPECT_TRUE(was_killed || status.ok()) << status;

      const int runs = RunTheRest();
      const std::vector<std::string> names = Names();
      const bool may_be_dead = operation.left == Remains::kRunOrDead;
      const int runs_min = operation.left == Remains::kRun ? 1 : 0;
      EXPECT_GE(runs, may_be_dead && names.empty() ? 1 : runs_min);
      EXPECT_EQ(names, may_be_dead && runs == 0 ? std::vector<std::string>{"dead-letter/a"}
                                                : std::vector<std::string>());
      for (const std::string& name : names) ASSERT_TRUE(bucket_.Delete(name, {}).ok());
      ASSERT_LT(calls, 20);
    }
  }
}

}  // namespace
}  // namespace sluice::workqueue
