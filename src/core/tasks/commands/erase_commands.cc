// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/commands/erase_commands.h"

#include <utility>
#include <vector>

#include "core/tasks/lifecycle/dead_letters.h"
#include "core/tasks/lifecycle/lifecycle.h"
#include "core/tasks/lifecycle/purge.h"
#include "core/tasks/names/task_lookup.h"
#include "core/tasks/state/queue_change.h"

namespace sluice::core {

StatusOr<TasksErased> EraseTasks(MachineState& state, const QueueName& name,
                                 const TaskFamily& family) {
  SLUICE_ASSIGN_OR_RETURN(const QueueRuntime* found, FindQueue(state, name));
  const QueueChange queue(state, *found);
  std::vector<Task> tasks;
  std::vector<std::pair<Sequence, DeadLetterHead>> letters;
  bool is_cold = false;
  for (const Sequence sequence : family.sequences) {
    Task task;
    DeadLetterHead head;
    const Lookup as_task = state.ledger.FindTask(queue->incarnation(), sequence, &task);
    const Lookup as_letter = FindHead(state, queue->incarnation(), sequence, &head);
    is_cold = is_cold || as_task == Lookup::kCold || as_letter == Lookup::kCold;
    if (as_letter == Lookup::kFound) letters.emplace_back(sequence, std::move(head));
    if (as_task != Lookup::kFound) continue;
    if (!queue->IsPurged(sequence) && !queue->flows.Load(state, task.body->flow_key))
      is_cold = true;
    tasks.push_back(std::move(task));
  }
  if (is_cold) return ColdRead();

  TasksErased erased{.dead_letters = letters.size(), .queue_targets = queue->queue.config.targets};
  for (const Task& task : tasks) {
    if (queue->IsPurged(task.body->sequence)) {
      CleanUpTask(state, *queue, task, state.now);
    } else {
      EndTask(state, *queue, task, TaskEnd::kDeleted, state.now);
      ++erased.tasks;
    }
  }
  for (const auto& [sequence, head] : letters) EraseDeadLetter(state, *queue, sequence, head);
  state.dead_letters.stats.deleted += erased.dead_letters;
  state.effects.removals.Add(RemovalCause::kTaskDeleted, name.ToString(), erased.tasks);
  state.effects.removals.Add(RemovalCause::kDeadLetterDeleted, name.ToString(),
                             erased.dead_letters);
  for (const std::string& id : family.ids) queue->activity.ForgetTask(id);
  queue->erased_at = state.now;
  return erased;
}

}  // namespace sluice::core
