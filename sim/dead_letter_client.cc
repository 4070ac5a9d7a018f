// SPDX-License-Identifier: Apache-2.0
#include "sim/dead_letter_client.h"

#include <utility>

namespace sluice::sim {
namespace {

QueueName QueueNamed(const std::string& queue) { return {{"p", "l"}, queue}; }

}  // namespace

void DeadLetterClient::RandomCommand(const std::string& queue) {
  if (random_.OneIn(2)) return List(queue);
  core::DeadLetterSelection selection;
  if (random_.OneIn(3)) selection.last_status = random_.Pick(0, 404, 500);
  if (random_.OneIn(3)) selection.ended_before = world_.now() - random_.UpTo(absl::Seconds(20));
  Remove(queue, random_.OneIn(2), selection);
}

void DeadLetterClient::List(const std::string& queue) {
  ListPage(queue, {}, world_.now(), std::make_shared<std::set<core::Sequence>>());
}

void DeadLetterClient::ListPage(const std::string& queue, core::DeadLetterSelection selection,
                                Time issued,
                                const std::shared_ptr<std::set<core::Sequence>>& seen) {
  selection.count_max = random_.Pick<std::size_t>(1, 3, 1000);
  world_.Send("list dead letters of " + queue,
              engine::ListDeadLetters{QueueNamed(queue), selection},
              [this, queue, selection, issued, seen](const engine::Reply& reply) {
                if (!reply.ok()) return;
                const auto& step = std::get<core::DeadLetterStep>(*reply);
                for (const core::DeadLetter& letter : step.letters) {
                  seen->insert(letter.task.body->sequence);
                }
                if (!step.next)
                  return checker_.DeadLettersListed(queue, *seen, issued, world_.now());
                core::DeadLetterSelection next = selection;
                next.after = step.next;
                world_.loop().At(world_.now(), [this, queue, next, issued, seen] {
                  ListPage(queue, next, issued, seen);
                });
              });
}

// Redrives or deletes the selected dead letters, page by page.
void DeadLetterClient::Remove(const std::string& queue, bool is_redrive,
                              core::DeadLetterSelection selection) {
  if (!world_.server().is_running()) return;
  selection.count_max = random_.Pick<std::size_t>(1, 3, 1000);
  const Time issued = world_.now();
  engine::Command command = engine::DeleteDeadLetters{QueueNamed(queue), selection};
  if (is_redrive) command = engine::RedriveDeadLetters{QueueNamed(queue), selection};
  checker_.DeadLetterRemovalIssued(queue);
  world_.Send(
      fmt::format("{} dead letters of {}", is_redrive ? "redrive" : "delete", queue),
      std::move(command), [this, queue, is_redrive, selection, issued](const engine::Reply& reply) {
        const core::DeadLetterStep step =
            reply.ok() ? std::get<core::DeadLetterStep>(*reply) : core::DeadLetterStep{};
        checker_.DeadLettersRemoved(queue, is_redrive, step, issued, world_.now());
        world_.report().counts["dead letters redriven"] += step.sent.size();
        world_.report().counts["dead letters deleted"] += step.deleted.size();
        if (!step.next) return;
        core::DeadLetterSelection next = selection;
        next.after = step.next;
        if (next.sequence_before == 0) next.sequence_before = step.sequence_end;
        world_.loop().At(world_.now(),
                         [this, queue, is_redrive, next] { Remove(queue, is_redrive, next); });
      });
}

}  // namespace sluice::sim
