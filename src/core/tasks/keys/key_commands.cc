// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/keys/key_commands.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/error_field.h"
#include "core/tasks/commands/signing.h"
#include "core/tasks/flows/flow_control.h"
#include "core/tasks/flows/flow_status.h"
#include "core/tasks/flows/flow_turns.h"
#include "core/tasks/flows/host_line.h"
#include "core/tasks/keys/key_records.h"
#include "core/tasks/lifecycle/lifecycle.h"
#include "core/tasks/names/task_lookup.h"
#include "core/tasks/state/queue_change.h"

namespace sluice::core {
namespace {

StatusOr<const QueueRuntime*> FindQueueOfKey(const MachineState& state, const KeyName& name) {
  SLUICE_RETURN_IF_ERROR(CheckKey("key", name.key));
  SLUICE_ASSIGN_OR_RETURN(const QueueRuntime* queue, FindQueue(state, name.queue));
  if (const std::string_view why = WhyKeysAreIgnored(state, *queue); !why.empty())
    return FailedPrecondition("queue {} ignores keys, because {}", name.queue.ToString(), why);
  return queue;
}

KeySettings Patched(KeySettings settings, const KeyPatch& patch) {
  settings.url = patch.url.value_or(settings.url);
  settings.sign = patch.sign.value_or(settings.sign);
  settings.limits.rate = patch.rate.value_or(settings.limits.rate);
  settings.limits.burst = patch.burst.value_or(settings.limits.burst);
  settings.limits.concurrency = patch.concurrency.value_or(settings.limits.concurrency);
  settings.is_paused = patch.is_paused.value_or(settings.is_paused);
  return settings;
}

/// Refuses a URL for a key that is only the destination of its tasks. Errors: also ColdRead().
Status CheckKeyIsExplicit(MachineState& state, const QueueRuntime& queue, const Flow& flow) {
  const Sequence sequence = !flow.window.empty() ? flow.window.front().sequence
                            : !flow.in_flight_entries.empty()
                                ? flow.in_flight_entries.begin()->sequence
                                : 0;
  Task task;
  const Lookup lookup =
      sequence == 0 ? Lookup::kAbsent : state.ledger.FindTask(queue.incarnation(), sequence, &task);
  if (lookup == Lookup::kCold) return ColdRead();
  if (lookup == Lookup::kAbsent || !CustomKey(task.body->request).empty()) return {};
  return WithField(FailedPrecondition("url: the tasks of {} have no {} header; only an explicit "
                                      "key can have a URL, because many customers may share a host",
                                      flow.record.key, kKeyHeader),
                   "url");
}

Status CheckKeyPatch(MachineState& state, const QueueRuntime& queue, const Flow* flow,
                     const KeyPatch& patch) {
  if (!patch.sign.value_or("").empty()) {
    if (Status status = CheckSignValue(state.limits, queue.queue.name, *patch.sign); !status.ok())
      return WithField(WithPrefix("sign", status), "sign");
  }
  if (queue.options.is_ordered && patch.concurrency > 1)
    return WithField(
        InvalidArgument("concurrency: it cannot be above 1, because the queue is ordered"),
        "concurrency");
  return patch.url.value_or("").empty() || flow == nullptr
             ? Status()
             : CheckKeyIsExplicit(state, queue, *flow);
}

/// Stores or erases the record. A queue uses flow control while any of its keys has settings.
void ReplaceKeyRecord(MachineState& state, QueueRuntime& queue, Flow& flow,
                      std::optional<KeyRecord> record) {
  const bool allowed_flow_control = queue.allows_flow_control();
  StoreKey(state, queue, flow, std::move(record));
  if (allowed_flow_control != queue.allows_flow_control()) ResetBackoffs(state, queue);
  UpdateFlow(state, queue, flow);
}

bool HasOldDeadLetters(const MachineState& state, const QueueRuntime& queue,
                       const std::string& key) {
  if (state.dead_letters.CountOfKey(queue.incarnation(), key) == 0) return false;
  const DeadLetterIndex::Letters& letters = *state.dead_letters.Find(queue.incarnation());
  return std::ranges::any_of(letters.old_heads, [&key](const auto& each) {
    return each.second.copy == CopyState::kUnknown && each.second.key == key;
  });
}

/// Whether a task has failed before `time`, and waits for its next attempt.
bool IsInBackoff(const TaskProgress& progress, Time time, Time now) {
  return progress.last_attempt && progress.last_attempt->dispatch_time <= time &&
         progress.schedule_time > now;
}

}  // namespace

StatusOr<KeyUpdate> UpdateKey(MachineState& state, const KeyName& name, const KeyPatch& patch) {
  SLUICE_ASSIGN_OR_RETURN(const QueueRuntime* found, FindQueueOfKey(state, name));
  const QueueChange queue(state, *found);
  if (!queue->flows.LoadForNewTask(state, name.key)) return ColdRead();
  Flow* flow = queue->flows.FindByKey(name.key);
  SLUICE_RETURN_IF_ERROR(CheckKeyPatch(state, *queue, flow, patch));
  const KeySettings before = flow == nullptr ? KeySettings{} : flow->settings();
  const KeySettings after = Patched(before, patch);
  // A key can always be paused, so that it can always be erased.
  if (before.empty() && !after.empty() && !after.is_paused &&
      queue->counters.configured_key_count >= state.limits.configured_keys_max) {
    return ResourceExhausted("queue {} has {} keys with settings, which is the limit",
                             name.queue.ToString(), queue->counters.configured_key_count);
  }

  KeyUpdate result{.queue_targets = queue->queue.config.targets};
  if (after != before) {
    if (!queue->takes_turns()) BeginTurns(state, *queue);
    flow = &queue->flows.Attribute(state, name.key);
  }
  if (flow != nullptr) {
    const bool is_redirected = after.url != before.url || after.sign != before.sign;
    if (is_redirected) ++flow->redirections;
    if (is_redirected || patch.ends_throttle) flow->throttle = {};
    result.is_known = flow->key_record || queue->flows.TaskCount(*flow) > 0;
    std::optional<KeyRecord> record;
    if (!after.empty() || (flow->key_record && flow->key_record->health.last_error)) {
      record = flow->key_record ? *flow->key_record : KeyRecord{.key = name.key};
      record->settings = after;
      record->health.last_success =
          std::max(record->health.last_success, flow->attempts.last_success());
    }
    if (after.url != before.url) {
      flow->ForgetReceiver();
      LeaveLine(state, *queue, *flow);
    }
    ReplaceKeyRecord(state, *queue, *flow, std::move(record));
  }
  result.key = flow != nullptr ? StatusOfFlow(state, *queue, *flow, state.now)
                               : StatusOfUnknownKey(state, *queue, name.key);
  result.is_known = result.is_known || result.key.dead_letter_count > 0;
  result.has_old_dead_letters = HasOldDeadLetters(state, *queue, name.key);
  result.ignores_keys = !WhyKeysAreIgnored(state, *queue).empty();
  result.unattributed_tasks = queue->flows.UnattributedTasks();
  result.unattributed_dead_letters = state.dead_letters.CountOfKey(queue->incarnation(), "");
  return result;
}

Status ForgetKey(MachineState& state, const KeyName& name) {
  SLUICE_ASSIGN_OR_RETURN(const QueueRuntime* found, FindQueueOfKey(state, name));
  const QueueChange queue(state, *found);
  if (!queue->flows.LoadForNewTask(state, name.key)) return ColdRead();
  queue->activity.Forget(name.key);
  queue->erased_at = state.now;
  Flow* const flow = queue->flows.FindByKey(name.key);
  if (flow == nullptr) return {};
  flow->throttle = {};
  flow->record.tokens.reset();
  flow->ForgetReceiver();
  ReplaceKeyRecord(state, *queue, *flow, std::nullopt);
  return {};
}

StatusOr<std::optional<LoadWindow>> PlanKeyScan(const MachineState& state, const KeyName& name,
                                                bool of_unattributed) {
  SLUICE_ASSIGN_OR_RETURN(const QueueRuntime* queue, FindQueueOfKey(state, name));
  const Flow& first = queue->flows.first();
  const bool is_first = queue->flows.IsAttributed(first) && first.record.key == name.key;
  if (of_unattributed && queue->flows.UnattributedTasks() == 0) return std::optional<LoadWindow>();
  return std::optional(LoadWindow{.queue = queue->incarnation(),
                                  .flow_key = of_unattributed || is_first ? "" : name.key});
}

StatusOr<KeyTasksChanged> ChangeKeyTasks(MachineState& state, const KeyName& name,
                                         const KeyTaskChange& change) {
  SLUICE_ASSIGN_OR_RETURN(const QueueRuntime* found, FindQueueOfKey(state, name));
  const QueueChange queue(state, *found);
  bool is_cold = !queue->flows.LoadForNewTask(state, name.key);
  std::vector<Task> tasks;
  for (const Sequence sequence : change.sequences) {
    if (queue->IsPurged(sequence)) continue;
    Task task;
    const Lookup lookup = state.ledger.FindTask(queue->incarnation(), sequence, &task);
    is_cold = is_cold || lookup == Lookup::kCold;
    if (lookup == Lookup::kFound && !is_cold) tasks.push_back(std::move(task));
  }
  if (is_cold) return ColdRead();

  KeyTasksChanged result;
  const Flow* const own = queue->flows.FindByKey(name.key);
  for (const Task& task : tasks) {
    const TaskBody& body = *task.body;
    if (own == nullptr || queue->flows.Find(body.flow_key) != own) {
      if (!body.flow_key.empty() || queue->flows.IsAttributed(queue->flows.first())) continue;
      if (NamedKeyOf(body.request, queue->queue.config.targets) != name.key) {
        if (CustomKey(body.request).empty()) ++result.unattributed;
        continue;
      }
    }
    if (change.action == KeyTaskChange::Action::kErase) {
      EndTask(state, *queue, task, TaskEnd::kDeleted, state.now);
      ++result.changed;
    } else if (IsInBackoff(task.progress, change.failed_by, state.now)) {
      Reschedule(state, *queue, task, state.now);
      ++result.changed;
    }
  }
  if (change.action == KeyTaskChange::Action::kErase && result.changed > 0)
    state.effects.removals.Add(RemovalCause::kTaskDeleted, name.queue.ToString(), result.changed);
  return result;
}

}  // namespace sluice::core
