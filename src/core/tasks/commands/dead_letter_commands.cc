// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/commands/dead_letter_commands.h"

#include <algorithm>
#include <bitset>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/sluice_headers.h"
#include "core/error_field.h"
#include "core/tasks/commands/signing.h"
#include "core/tasks/flows/flow_control.h"
#include "core/tasks/lifecycle/dead_letters.h"
#include "core/tasks/lifecycle/history.h"
#include "core/tasks/lifecycle/lifecycle.h"
#include "core/tasks/lifecycle/purge.h"
#include "core/tasks/lifecycle/results.h"
#include "core/tasks/names/task_lookup.h"
#include "core/tasks/state/queue_change.h"

namespace sluice::core {

namespace {

// These bound a step, so that it neither fills a frame nor takes long.
constexpr std::uint64_t kStepBytesMax = 4u << 20;
constexpr std::size_t kStepEntriesMax = 50'000;

/// Applies the filters of a selection, except those for end times.
class LetterFilter {
 public:
  explicit LetterFilter(const DeadLetterSelection& selection)
      : selection_(selection), key_hash_(DeadLetterIndex::HashOfKey(selection.key)) {
    if (selection.task_ids.empty()) return;
    id_hashes_ = {0};  // the unknown hash
    for (const std::string& id : selection.task_ids) id_hashes_.insert(HashOfTaskId(id));
    for (const std::uint32_t hash : id_hashes_)
      short_hashes_.set(DeadLetterIndex::ShortIdHash(hash));
  }

  [[nodiscard]] bool MayMatch(Sequence sequence, const DeadLetterIndex::Entry& entry) const {
    return (selection_.sequence_before == 0 || sequence < selection_.sequence_before) &&
           (!selection_.last_status ||
            static_cast<std::int32_t>(entry.last_status) == *selection_.last_status) &&
           (selection_.key.empty() || entry.key_hash == key_hash_) &&
           (id_hashes_.empty() || short_hashes_[entry.id_hash] ||
            short_hashes_[entry.original_id_hash]);
  }
  /// Settles what the hashes of the entry have left open.
  [[nodiscard]] bool Matches(const DeadLetterHead& head) const {
    return (selection_.key.empty() || head.key == selection_.key) &&
           (id_hashes_.empty() || id_hashes_.contains(head.id_hash) ||
            id_hashes_.contains(head.original_id_hash));
  }

 private:
  const DeadLetterSelection& selection_;
  const DeadLetterIndex::KeyHash key_hash_;
  std::set<std::uint32_t> id_hashes_;
  std::bitset<1U << 16> short_hashes_;
};

/// Returns the dead letters that may belong to the step, and notes where the next step continues.
std::vector<Sequence> FindCandidates(const DeadLetterIndex::Letters& letters,
                                     const DeadLetterSelection& selection,
                                     const LetterFilter& filter, DeadLetterStep* step) {
  DeadLetterIndex::Position from{std::numeric_limits<std::int64_t>::min(), 0};
  if (selection.ended_from) from.first = ToMicros(*selection.ended_from);
  if (selection.after) {
    from = std::max(from, {ToMicros(selection.after->end_time), selection.after->sequence + 1});
  }
  std::vector<Sequence> candidates;
  std::uint64_t bytes = 0;
  std::size_t examined = 0;
  DeadLetterIndex::Position last;
  for (auto it = letters.by_end.lower_bound(from); it != letters.by_end.end(); ++it) {
    const auto& [position, entry] = *it;
    const auto end_time = [&it] { return FromMicros(it->first.first); };
    if (selection.ended_before && end_time() >= *selection.ended_before) break;
    const bool may_match = filter.MayMatch(position.second, entry) &&
                           !(selection.ended_from && end_time() < *selection.ended_from);
    if (may_match) bytes += entry.bytes;
    const bool is_full = may_match && !candidates.empty() &&
                         (candidates.size() >= selection.count_max || bytes > kStepBytesMax);
    if (is_full || ++examined > kStepEntriesMax) {
      step->next = DeadLetterCursor{FromMicros(last.first), last.second};
      break;
    }
    if (may_match) candidates.push_back(position.second);
    last = position;
  }
  return candidates;
}

bool IsCopyWaitingOrDelivered(const QueueRuntime& queue, const DeadLetterHead& head) {
  return head.copy == CopyState::kDelivered ||
         (head.copy == CopyState::kWaiting && !queue.IsPurged(head.copy_sequence));
}

/// Whether a copy of the letter has been delivered, or still can be.
Lookup FindCopy(const MachineState& state, const QueueRuntime& queue, const DeadLetterHead& head) {
  if (DeadLetterHead copy; head.copy == CopyState::kEnded)
    return FindHead(state, queue.incarnation(), head.copy_sequence, &copy);
  return IsCopyWaitingOrDelivered(queue, head) ? Lookup::kFound : Lookup::kAbsent;
}

struct SelectedLetter {
  Sequence sequence = 0;
  DeadLetterHead head;
  DeadLetter letter;  // empty with LetterParts::kHead
};
enum class LetterParts : std::uint8_t { kHead, kAll };

/// Returns the dead letters of the step, and fills in what `step` says about the selection.
/// Failure: ColdRead(), after all reads were tried, so that the records are requested at once.
StatusOr<std::vector<SelectedLetter>> Select(const MachineState& state, const QueueRuntime& queue,
                                             const DeadLetterSelection& selection,
                                             LetterParts parts, DeadLetterStep* step) {
  step->sequence_end = state.next_sequence;
  step->dropped = queue.activity.stats().dead_letters_dropped;
  const Incarnation id = queue.incarnation();
  const bool has_filters = selection.sequences.empty();
  const LetterFilter filter(selection);
  std::vector<Sequence> candidates = selection.sequences;
  if (const auto* letters = state.dead_letters.Find(id); letters != nullptr && has_filters)
    candidates = FindCandidates(*letters, selection, filter, step);

  std::vector<SelectedLetter> selected;
  bool is_cold = false;
  for (const Sequence sequence : candidates) {
    SelectedLetter each{sequence};
    const Lookup head = FindHead(state, id, sequence, &each.head);
    if (head == Lookup::kAbsent) {
      SLUICE_CHECK(!has_filters, "the index has a dead letter that is not stored");
      step->not_found.push_back(sequence);
      continue;
    }
    const Lookup letter =
        parts == LetterParts::kAll ? state.ledger.FindDeadLetter(id, sequence, &each.letter) : head;
    is_cold = is_cold || head == Lookup::kCold || letter == Lookup::kCold;
    if (is_cold || (has_filters && !filter.Matches(each.head))) continue;
    SLUICE_CHECK(letter == Lookup::kFound, "a head is stored without its dead letter");
    each.letter.key = each.head.key;
    selected.push_back(std::move(each));
  }
  if (is_cold) return ColdRead();
  return selected;
}

/// Moves the letters whose copy has taken over their work to `copied`.
/// Failure: ColdRead(), after all reads were tried.
Status LeaveOutCopied(const MachineState& state, const QueueRuntime& queue,
                      std::vector<SelectedLetter>* letters, std::vector<Sequence>* copied) {
  bool is_cold = false;
  std::erase_if(*letters, [&](const SelectedLetter& each) {
    const Lookup copy = FindCopy(state, queue, each.head);
    is_cold = is_cold || copy == Lookup::kCold;
    if (copy == Lookup::kFound) copied->push_back(each.sequence);
    return copy == Lookup::kFound;
  });
  return is_cold ? ColdRead() : Status();
}

/// Gives the letter the edited request, after the checks that a create makes. Returns whether the
/// edit has changed the limits that the task sets for its key.
/// Failure: those checks' errors, or ColdRead(). Nothing is stored.
StatusOr<bool> EditLetter(MachineState& state, QueueRuntime& queue, const HttpRequest& edited,
                          DeadLetter* letter) {
  SLUICE_RETURN_IF_ERROR(CheckReference(queue, edited));
  SLUICE_ASSIGN_OR_RETURN(const TaskKey key, PlanKey(state, queue, edited));
  SLUICE_RETURN_IF_ERROR(
      WithField(CheckTaskSigning(state, queue, key.key, edited), "task.http_request.headers"));
  const auto limits_of = [](const HttpRequest& request) {
    const Header* const header = FindHeader(request.headers, kKeyLimitsHeader);
    return header == nullptr ? std::string() : header->value;
  };
  auto body = std::make_shared<TaskBody>(*letter->task.body);
  const bool has_new_limits = limits_of(body->request) != limits_of(edited);
  body->request = edited;
  letter->task.body = std::move(body);
  return has_new_limits;
}

/// A dead letter that becomes a new task.
struct Redrive {
  std::shared_ptr<const TaskBody> old;
  DeadLetterHead head;
  std::string task_id;
  Sequence sequence = 0;
  std::optional<NameEntry> tombstone;  // of the name, usually the task's own
  std::optional<Task> purged_task;     // that has the name
  TaskKey key;
};

/// Assigns ids and sequences to the new tasks. Letters whose name a live task or another letter of
/// the step has go to `taken`.
/// Failure: ColdRead(), after all reads were tried; `state` is unchanged then.
Status PlanRedrives(MachineState& state, QueueRuntime& queue, std::vector<SelectedLetter>& letters,
                    std::vector<Redrive>* redrives, std::vector<Sequence>* taken) {
  const Sequence next_before = state.next_sequence;
  bool is_cold = false;
  std::set<std::string> names;  // of this step
  for (SelectedLetter& each : letters) {
    Redrive redrive{.old = std::move(each.letter.task.body),
                    .head = std::move(each.head),
                    .sequence = state.next_sequence};
    if (redrive.old->is_generated_id) {
      StatusOr<FreeName> name = FindFreeName(state, queue, "");
      if (!name.ok()) {
        is_cold = true;
        continue;
      }
      redrive.task_id = std::move(name->task_id);
      redrive.sequence = name->sequence;
    } else {
      redrive.task_id = redrive.old->task_id;
      NameEntry entry;
      const Lookup lookup = state.ledger.FindName(queue.incarnation(), redrive.task_id, &entry);
      is_cold = is_cold || lookup == Lookup::kCold;
      const bool has_task = lookup == Lookup::kFound && entry.sequence != 0;
      const bool is_taken =
          has_task && (!queue.IsPurged(entry.sequence) || state.limits.compatibility.is_strict());
      if (is_taken || !names.insert(redrive.task_id).second) {
        taken->push_back(redrive.old->sequence);
        continue;
      }
      if (has_task) {
        StatusOr<std::optional<Task>> purged = FindPurgedTask(state, queue, entry.sequence);
        is_cold = is_cold || !purged.ok();
        redrive.purged_task = std::move(purged).value_or(std::nullopt);
      } else if (lookup == Lookup::kFound) {
        redrive.tombstone = entry;
      }
    }
    if (StatusOr<TaskKey> key = PlanRedriveKey(state, queue, redrive.old->request); key.ok()) {
      redrive.key = *std::move(key);
    } else {
      is_cold = true;
    }
    state.next_sequence = redrive.sequence + 1;
    redrives->push_back(std::move(redrive));
  }
  if (!is_cold) return absl::OkStatus();
  state.next_sequence = next_before;
  return ColdRead();
}

void CountRedrive(QueueRuntime& queue, const TaskBody& task, Time end_time) {
  queue.activity.Redriven(queue.IsExpired(task, end_time), end_time);
}

void RedriveLetter(MachineState& state, QueueRuntime& queue, const Redrive& redrive, Time now) {
  auto body = std::make_shared<TaskBody>(*redrive.old);
  if (!body->origin) body->origin = {body->task_id, body->create_time};
  RecordCopy(state, queue, body->task_id, redrive.task_id);
  if (body->is_generated_id && OriginalId(*body) != body->task_id)
    RecordCopy(state, queue, OriginalId(*body), redrive.task_id);
  body->task_id = redrive.task_id;
  body->sequence = redrive.sequence;
  body->create_time = now;
  body->schedule_time = now;
  if (!body->is_generated_id) {
    state.ledger.PutName(queue.incarnation(), body->task_id, NameEntry{.sequence = body->sequence});
  }
  AddTask(state, queue, redrive.key, std::move(body));
}

/// Finds the tombstone that the task of `letter` has left. It is absent if it has expired, or if a
/// newer task has had the name since.
Lookup FindOwnTombstone(const MachineState& state, const QueueRuntime& queue,
                        const DeadLetter& letter, NameEntry* entry) {
  const TaskBody& task = *letter.task.body;
  const Lookup name = state.ledger.FindName(queue.incarnation(), task.task_id, entry);
  if (name != Lookup::kFound) return name;
  if (!entry->reserved_until) return Lookup::kAbsent;
  const Time until = *entry->reserved_until;
  Sequence owner = 0;
  const Lookup found =
      state.ledger.FindTombstoneOwner(queue.incarnation(), task.task_id, until, &owner);
  if (found != Lookup::kFound) return found;
  // Releases up to 0.10.0 stored no owner. If tombstone_ttl has changed, such a name stays
  // reserved.
  const bool is_own = owner != 0 ? owner == task.sequence
                                 : until == letter.end_time + queue.queue.config.tombstone_ttl;
  return is_own ? Lookup::kFound : Lookup::kAbsent;
}

/// Returns the tombstones that end with the deletion of `letters`, by task id.
/// Failure: ColdRead(), after all reads were tried.
StatusOr<std::map<std::string, NameEntry>> PlanFreedNames(
    const MachineState& state, const QueueRuntime& queue,
    const std::vector<SelectedLetter>& letters) {
  std::map<std::string, NameEntry> freed;
  bool is_cold = false;
  for (const SelectedLetter& each : letters) {
    const TaskBody& task = *each.letter.task.body;
    // If a replay has taken over the work, a new task of this name would do it twice.
    if (task.is_generated_id || IsCopyWaitingOrDelivered(queue, each.head)) continue;
    NameEntry entry;
    const Lookup lookup = FindOwnTombstone(state, queue, each.letter, &entry);
    is_cold = is_cold || lookup == Lookup::kCold;
    if (lookup == Lookup::kFound) freed.emplace(task.task_id, entry);
  }
  if (is_cold) return ColdRead();
  return freed;
}

}  // namespace

StatusOr<DeadLetterStep> ListDeadLetters(const MachineState& state, const QueueName& name,
                                         const DeadLetterSelection& selection) {
  SLUICE_ASSIGN_OR_RETURN(const QueueRuntime* queue, FindQueue(state, name));
  DeadLetterStep step;
  const LetterParts parts = selection.only_finds_missing ? LetterParts::kHead : LetterParts::kAll;
  SLUICE_ASSIGN_OR_RETURN(std::vector<SelectedLetter> selected,
                          Select(state, *queue, selection, parts, &step));
  if (selection.only_finds_missing) return step;
  for (SelectedLetter& each : selected) step.letters.push_back(std::move(each.letter));
  return step;
}

StatusOr<DeadLetterStep> RedriveDeadLetters(MachineState& state, const QueueName& name,
                                            const DeadLetterSelection& selection, Time now) {
  SLUICE_ASSIGN_OR_RETURN(const QueueRuntime* found, FindQueue(state, name));
  const QueueChange queue(state, *found);
  DeadLetterStep step;
  SLUICE_ASSIGN_OR_RETURN(std::vector<SelectedLetter> letters,
                          Select(state, *queue, selection, LetterParts::kAll, &step));
  if (!selection.only_frees_names)
    SLUICE_RETURN_IF_ERROR(LeaveOutCopied(state, *queue, &letters, &step.copied));
  bool has_new_limits = false;
  if (selection.edited_request != nullptr && !letters.empty()) {
    SLUICE_CHECK(selection.sequences.size() == 1, "an edit is for one dead letter");
    SLUICE_ASSIGN_OR_RETURN(
        has_new_limits, EditLetter(state, *queue, *selection.edited_request, &letters[0].letter));
  }
  std::vector<Redrive> redrives;
  SLUICE_RETURN_IF_ERROR(PlanRedrives(state, *queue, letters, &redrives, &step.taken));

  for (Redrive& redrive : redrives) {
    if (redrive.purged_task) CleanUpTask(state, *queue, *redrive.purged_task, now);
    if (redrive.tombstone) {
      state.ledger.EraseName(queue->incarnation(), redrive.task_id, *redrive.tombstone);
      state.tombstones.Reused(queue->incarnation(), redrive.task_id);
    }
    if (selection.only_frees_names) continue;
    if (has_new_limits) redrive.key.is_repeat = false;
    CountRedrive(*queue, *redrive.old, redrive.head.end_time);
    RedriveLetter(state, *queue, redrive, now);
    EraseDeadLetter(state, *queue, redrive.old->sequence, redrive.head);
    step.sent.push_back({.sequence = redrive.old->sequence,
                         .old_id = redrive.old->task_id,
                         .new_id = std::move(redrive.task_id)});
  }
  state.dead_letters.stats.redriven += step.sent.size();
  return step;
}

StatusOr<DeadLetterStep> DeleteDeadLetters(MachineState& state, const QueueName& name,
                                           const DeadLetterSelection& selection) {
  SLUICE_ASSIGN_OR_RETURN(const QueueRuntime* queue, FindQueue(state, name));
  DeadLetterStep step;
  const bool frees_names = !selection.keeps_names && !state.limits.compatibility.is_strict();
  const LetterParts parts =
      frees_names || selection.are_replaced ? LetterParts::kAll : LetterParts::kHead;
  SLUICE_ASSIGN_OR_RETURN(const std::vector<SelectedLetter> selected,
                          Select(state, *queue, selection, parts, &step));
  if (frees_names) {
    SLUICE_ASSIGN_OR_RETURN(const auto freed, PlanFreedNames(state, *queue, selected));
    for (const auto& [task_id, tombstone] : freed) {
      state.ledger.EraseName(queue->incarnation(), task_id, tombstone);
      state.tombstones.Reused(queue->incarnation(), task_id);
    }
  }
  const QueueChange change(state, *queue);
  for (const SelectedLetter& each : selected) {
    if (selection.are_replaced) CountRedrive(*change, *each.letter.task.body, each.head.end_time);
    EraseDeadLetter(state, *change, each.sequence, each.head);
    step.deleted.push_back(each.sequence);
  }
  state.dead_letters.stats.deleted += step.deleted.size();
  state.effects.removals.Add(RemovalCause::kDeadLetterDeleted, name.ToString(),
                             step.deleted.size());
  return step;
}

}  // namespace sluice::core
