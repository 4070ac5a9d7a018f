// SPDX-License-Identifier: Apache-2.0
#include "sim/task_target.h"

#include <utility>

namespace sluice::sim {
namespace {

constexpr Duration kAnswerLateMax = absl::Seconds(40);

}  // namespace

TaskTarget::TaskTarget(World& world, TaskChecker& checker)
    : world_(world),
      random_(world.random()),
      checker_(checker),
      success_percent_(random_.Pick<std::uint64_t>(100, 90, 50, 10)) {
  world.receivers().on_attempt = [this](core::StartAttempt attempt) { Serve(std::move(attempt)); };
}

void TaskTarget::Serve(core::StartAttempt attempt) {
  world_.Trace("attempt {} of {}/{}", attempt.task.progress.dispatch_count, attempt.queue.queue_id,
               attempt.task.body->task_id);
  checker_.AttemptSent(attempt, world_.now());
  const std::uint64_t process_id = world_.process_id();
  const bool is_success = is_draining_ || random_.Below(100) < success_percent_;
  core::AttemptOutcome outcome;
  Duration after = random_.UpTo(absl::Milliseconds(200));
  if (is_success) {
    outcome.http_status = random_.Pick(200, 204, 299);
  } else {
    switch (random_.Below(4)) {
      case 0:  // hangs until the deadline
        outcome.kind = core::AttemptOutcome::Kind::kTimedOut;
        after = attempt.task.body->dispatch_deadline;
        break;
      case 1:
        outcome.kind = core::AttemptOutcome::Kind::kConnectionFailed;
        break;
      default:
        outcome.http_status = random_.Pick(302, 404, 429, 500, 503);
        if ((outcome.http_status == 429 || outcome.http_status == 503) && random_.OneIn(3))
          outcome.retry_after = random_.UpTo(absl::Seconds(60));
    }
  }
  if (!is_draining_ && random_.OneIn(10)) after = random_.UpTo(kAnswerLateMax);
  const int answers = random_.OneIn(20) ? 2 : 1;
  for (int i = 0; i < answers; ++i) {
    world_.loop().At(world_.now() + after + i * random_.UpTo(absl::Seconds(1)),
                     [this, process_id, attempt, outcome, is_success, is_first = i == 0] {
                       if (process_id != world_.process_id() || !world_.server().is_running())
                         return;
                       world_.Trace("outcome of {}/{}: {}", attempt.queue.queue_id,
                                    attempt.task.body->task_id, outcome.http_status);
                       if (is_first)
                         checker_.OutcomeArrived(attempt, outcome, is_success, world_.now());
                       world_.server().FinishAttempt(attempt.id, outcome);
                     });
  }
}

}  // namespace sluice::sim
