// SPDX-License-Identifier: Apache-2.0
#include "engine/ledger/store_ledger.h"

#include <memory>
#include <utility>

#include "engine/records/key_records.h"
#include "engine/records/task_records.h"
#include "engine/require.h"
#include "sluice/time.h"
#include "store/keys.h"

namespace sluice::engine {
namespace {

// A new task is cached for its first attempt, if that is due so soon. Later ones would only push
// others out; they are read from the store when their time has come.
constexpr Duration kCachedAheadMax = absl::Minutes(1);

}  // namespace

core::Lookup StoreLedger::Read(std::string_view key, std::string* value) {
  if (const std::optional<std::string>* changed = overlay_.Find(key)) {
    if (!*changed) return core::Lookup::kAbsent;
    *value = **changed;
    return core::Lookup::kFound;
  }
  switch (Require(store_.Get(key, mode_, value), "reading the store")) {
    case store::Lookup::kFound:
      return core::Lookup::kFound;
    case store::Lookup::kAbsent:
      return core::Lookup::kAbsent;
    case store::Lookup::kCold:
      cold_keys_.emplace_back(key);
      return core::Lookup::kCold;
  }
  return core::Lookup::kAbsent;
}

bool StoreLedger::Contains(std::string_view key) {
  if (const std::optional<std::string>* changed = overlay_.Find(key)) return changed->has_value();
  return Require(store_.Get(key, store::ReadMode::kBlocking, &scratch_), "reading the store") ==
         store::Lookup::kFound;
}

core::Lookup StoreLedger::FindTask(core::Incarnation queue, core::Sequence sequence,
                                   core::Task* task) {
  if (const core::Task* cached = cache_.Find(queue, sequence)) {
    *task = *cached;
    return core::Lookup::kFound;
  }
  const core::Lookup body_lookup = Read(store::BodyKey(queue, sequence), &scratch_);
  if (body_lookup != core::Lookup::kFound) return body_lookup;
  auto body = std::make_shared<core::TaskBody>(
      Require(DecodeBody(sequence, scratch_), "decoding a task body"));
  core::TaskProgress progress;
  switch (Read(store::ProgressKey(queue, sequence), &scratch_)) {
    case core::Lookup::kFound:
      progress = Require(DecodeProgress(scratch_), "decoding a task's progress");
      break;
    case core::Lookup::kAbsent:
      progress.schedule_time = body->schedule_time;
      break;
    case core::Lookup::kCold:
      return core::Lookup::kCold;
  }
  task->body = std::move(body);
  task->progress = std::move(progress);
  cache_.Put(queue, *task);
  return core::Lookup::kFound;
}

void StoreLedger::BeginLoad(const core::LoadTasks& load) {
  for (const core::Sequence sequence : load.sequences) {
    Loading& loading = loading_[{load.queue, sequence}];
    ++loading.readers;
    if (overlay_.Find(store::BodyKey(load.queue, sequence)) != nullptr ||
        overlay_.Find(store::ProgressKey(load.queue, sequence)) != nullptr) {
      loading.has_changed = true;
    }
  }
}

void StoreLedger::NoteChange(core::Incarnation queue, core::Sequence sequence) {
  const auto found = loading_.find({queue, sequence});
  if (found != loading_.end()) found->second.has_changed = true;
}

void StoreLedger::FinishLoad(const core::LoadTasks& load, const std::vector<core::Task>& tasks) {
  for (const core::Task& task : tasks) {
    if (!loading_.at({load.queue, task.body->sequence}).has_changed) cache_.Put(load.queue, task);
  }
  for (const core::Sequence sequence : load.sequences) {
    const auto found = loading_.find({load.queue, sequence});
    if (--found->second.readers == 0) loading_.erase(found);
  }
}

core::Lookup StoreLedger::FindName(core::Incarnation queue, std::string_view task_id,
                                   core::NameEntry* entry) {
  const core::Lookup lookup = Read(store::NameKey(queue, task_id), &scratch_);
  if (lookup == core::Lookup::kFound) {
    *entry = Require(DecodeNameEntry(scratch_), "decoding a task name");
  }
  return lookup;
}

void StoreLedger::PutQueue(const core::Queue& queue) {
  overlay_.Put(store::QueueKey(queue.name.ToString()), EncodeQueue(queue));
}

void StoreLedger::EraseQueue(const core::Queue& queue) {
  overlay_.Delete(store::QueueKey(queue.name.ToString()));
  for (store::KeyRange& range : store::IncarnationRanges(queue.incarnation)) {
    overlay_.DeleteRange(std::move(range));
  }
}

void StoreLedger::PutQueueReservation(const QueueName& name, Time until) {
  overlay_.Put(store::ReservationKey(name.ToString()), EncodeReservation(until));
}

void StoreLedger::EraseQueueReservation(const QueueName& name) {
  overlay_.Delete(store::ReservationKey(name.ToString()));
}

void StoreLedger::PutTask(core::Incarnation queue, std::shared_ptr<const core::TaskBody> body) {
  overlay_.Put(store::BodyKey(queue, body->sequence), EncodeBody(*body));
  overlay_.Put(ScheduleKeyOf(queue, *body, body->schedule_time), "");
  if (body->schedule_time - body->create_time > kCachedAheadMax || cache_.IsFullOfBacklog(queue))
    return;
  core::Task task{std::move(body), {}};
  task.progress.schedule_time = task.body->schedule_time;
  cache_.Put(queue, task);
}

void StoreLedger::PutProgress(core::Incarnation queue, const core::Task& before,
                              const core::TaskProgress& after) {
  const core::Sequence sequence = before.body->sequence;
  NoteChange(queue, sequence);
  overlay_.Put(store::ProgressKey(queue, sequence), EncodeProgress(after));
  if (before.progress.schedule_time != after.schedule_time && !before.body->is_ordered) {
    overlay_.Delete(ScheduleKeyOf(queue, *before.body, before.progress.schedule_time));
    overlay_.Put(ScheduleKeyOf(queue, *before.body, after.schedule_time), "");
  }
  cache_.Put(queue, core::Task{before.body, after});
}

void StoreLedger::EraseTask(core::Incarnation queue, const core::Task& task) {
  const core::Sequence sequence = task.body->sequence;
  NoteChange(queue, sequence);
  overlay_.Delete(store::BodyKey(queue, sequence));
  // A task that was never attempted has no progress record.
  if (task.progress.dispatch_count > 0 || task.progress.last_attempt ||
      task.progress.schedule_time != task.body->schedule_time) {
    overlay_.Delete(store::ProgressKey(queue, sequence));
  }
  overlay_.Delete(ScheduleKeyOf(queue, *task.body, task.progress.schedule_time));
  cache_.Erase(queue, sequence);
}

void StoreLedger::PutName(core::Incarnation queue, std::string_view task_id,
                          const core::NameEntry& entry) {
  overlay_.Put(store::NameKey(queue, task_id), EncodeNameEntry(entry));
  if (entry.reserved_until) {
    overlay_.Put(store::ExpiryKey(ToMicros(*entry.reserved_until), queue, task_id), "");
  }
}

void StoreLedger::PutTombstone(core::Incarnation queue, std::string_view task_id, Time until,
                               core::Sequence owner) {
  overlay_.Put(store::NameKey(queue, task_id), EncodeNameEntry({.reserved_until = until}));
  overlay_.Put(store::ExpiryKey(ToMicros(until), queue, task_id), EncodeTombstoneOwner(owner));
}

core::Lookup StoreLedger::FindTombstoneOwner(core::Incarnation queue, std::string_view task_id,
                                             Time until, core::Sequence* owner) {
  const core::Lookup lookup = Read(store::ExpiryKey(ToMicros(until), queue, task_id), &scratch_);
  if (lookup == core::Lookup::kFound) {
    *owner = Require(DecodeTombstoneOwner(scratch_), "decoding the owner of a tombstone");
  }
  return lookup;
}

void StoreLedger::EraseName(core::Incarnation queue, std::string_view task_id,
                            const core::NameEntry& entry) {
  overlay_.Delete(store::NameKey(queue, task_id));
  if (entry.reserved_until) {
    overlay_.Delete(store::ExpiryKey(ToMicros(*entry.reserved_until), queue, task_id));
  }
}

core::Lookup StoreLedger::FindFlow(core::Incarnation queue, std::string_view key,
                                   core::FlowRecord* flow) {
  const core::Lookup lookup = Read(store::FlowKey(queue, key), &scratch_);
  if (lookup == core::Lookup::kFound) *flow = Require(DecodeFlow(scratch_), "decoding a flow");
  return lookup;
}

void StoreLedger::PutFlow(core::Incarnation queue, const core::FlowRecord& flow) {
  overlay_.Put(store::FlowKey(queue, flow.key), EncodeFlow(flow));
}

void StoreLedger::EraseFlow(core::Incarnation queue, std::string_view key) {
  overlay_.Delete(store::FlowKey(queue, key));
}

void StoreLedger::PutFirstFlow(core::Incarnation queue, const core::FlowRecord& flow) {
  overlay_.Put(store::FlowKey(queue, ""), EncodeFlow(flow));
}

void StoreLedger::PutTurn(core::Incarnation queue, core::ScheduleKey turn, std::string_view key) {
  overlay_.Put(TurnKeyOf(queue, turn), std::string(key));
}

void StoreLedger::EraseTurn(core::Incarnation queue, core::ScheduleKey turn) {
  overlay_.Delete(TurnKeyOf(queue, turn));
}

core::Lookup StoreLedger::FindKey(core::Incarnation queue, std::string_view key,
                                  core::KeyRecord* record) {
  const core::Lookup lookup =
      Read(store::QueueKeyKey(store::Family::kKeyRecord, queue, key), &scratch_);
  if (lookup == core::Lookup::kFound)
    *record = Require(DecodeKeyRecord(scratch_), "decoding a key");
  return lookup;
}

void StoreLedger::PutKey(core::Incarnation queue, const core::KeyRecord& record, bool was_failing) {
  overlay_.Put(store::QueueKeyKey(store::Family::kKeyRecord, queue, record.key),
               EncodeKeyRecord(record));
  if (record.is_reported() == was_failing) return;
  std::string index = store::QueueKeyKey(store::Family::kFailingKey, queue, record.key);
  if (was_failing) {
    overlay_.Delete(std::move(index));
  } else {
    overlay_.Put(std::move(index), "");
  }
}

void StoreLedger::EraseKey(core::Incarnation queue, const core::KeyRecord& record) {
  overlay_.Delete(store::QueueKeyKey(store::Family::kKeyRecord, queue, record.key));
  if (record.is_reported())
    overlay_.Delete(store::QueueKeyKey(store::Family::kFailingKey, queue, record.key));
}

core::Lookup StoreLedger::FindDeadLetter(core::Incarnation queue, core::Sequence sequence,
                                         core::DeadLetter* letter) {
  const core::Lookup lookup = Read(store::DeadLetterKey(queue, sequence), &scratch_);
  if (lookup == core::Lookup::kFound) {
    *letter = Require(DecodeDeadLetter(sequence, scratch_), "decoding a dead letter");
  }
  return lookup;
}

core::Lookup StoreLedger::FindDeadLetterHead(core::Incarnation queue, core::Sequence sequence,
                                             core::DeadLetterHead* head) {
  const core::Lookup lookup = Read(store::DeadHeadKey(queue, sequence), &scratch_);
  if (lookup == core::Lookup::kFound)
    *head = Require(DecodeDeadLetterHead(scratch_), "decoding the head of a dead letter");
  return lookup;
}

core::Lookup StoreLedger::AwaitDeadLetterHead(core::Incarnation queue, core::Sequence sequence,
                                              core::DeadLetterHead* head) {
  const store::ReadMode before = std::exchange(mode_, store::ReadMode::kBlocking);
  const core::Lookup lookup = FindDeadLetterHead(queue, sequence, head);
  mode_ = before;
  return lookup;
}

void StoreLedger::PutDeadLetter(core::Incarnation queue, const core::DeadLetter& letter,
                                const core::DeadLetterHead& head) {
  const core::Sequence sequence = letter.task.body->sequence;
  overlay_.Put(store::DeadLetterKey(queue, sequence), EncodeDeadLetter(letter));
  PutDeadLetterHead(queue, sequence, head);
}

void StoreLedger::PutDeadLetterHead(core::Incarnation queue, core::Sequence sequence,
                                    const core::DeadLetterHead& head) {
  overlay_.Put(store::DeadHeadKey(queue, sequence), EncodeDeadLetterHead(head));
}

void StoreLedger::EraseDeadLetter(core::Incarnation queue, core::Sequence sequence) {
  overlay_.Delete(store::DeadLetterKey(queue, sequence));
  overlay_.Delete(store::DeadHeadKey(queue, sequence));
}

core::Lookup StoreLedger::FindOperation(const OperationName& name, core::Operation* operation) {
  const core::Lookup lookup =
      Read(store::NamedKey(store::Family::kOperation, name.ToString()), &scratch_);
  if (lookup == core::Lookup::kFound) {
    *operation = Require(DecodeOperation(scratch_), "decoding an operation");
  }
  return lookup;
}

void StoreLedger::PutOperation(const core::Operation& operation) {
  overlay_.Put(store::NamedKey(store::Family::kOperation, operation.name().ToString()),
               EncodeOperation(operation));
}

void StoreLedger::EraseOperation(const OperationName& name) {
  overlay_.Delete(store::NamedKey(store::Family::kOperation, name.ToString()));
}

void StoreLedger::PutCounters(core::Incarnation queue, const core::QueueCounters& counters) {
  overlay_.Put(store::CountersKey(queue), EncodeCounters(counters));
}

std::vector<std::string> StoreLedger::TakeColdKeys() { return std::exchange(cold_keys_, {}); }

}  // namespace sluice::engine
