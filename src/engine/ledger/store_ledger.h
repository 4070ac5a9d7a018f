// SPDX-License-Identifier: Apache-2.0
#pragma once

// The ledger through which the task state machine reads and writes its records. Writes go to the
// overlay, which holds the changes that the store does not have yet. Reads use a cache of decoded
// tasks, the overlay and the store. By default the ledger never waits for the disk. A read that
// would have to wait returns kCold, and TakeColdKeys then returns its key.
//
// Threading: only the lane's thread uses it.
// Failure: a record that cannot be decoded or a failing store ends the process, since the lane
// cannot make decisions without its state.

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/tasks/effects.h"
#include "core/tasks/ledger.h"
#include "engine/ledger/overlay.h"
#include "engine/ledger/task_cache.h"
#include "store/store.h"

namespace sluice::engine {

class StoreLedger final : public core::Ledger {
 public:
  StoreLedger(const store::Store& store, std::size_t task_cache_bytes)
      : store_(store), cache_(task_cache_bytes) {}

  core::Lookup FindTask(core::Incarnation queue, core::Sequence sequence,
                        core::Task* task) override;
  core::Lookup FindName(core::Incarnation queue, std::string_view task_id,
                        core::NameEntry* entry) override;

  void PutQueue(const core::Queue& queue) override;
  void EraseQueue(const core::Queue& queue) override;
  void PutQueueReservation(const QueueName& name, Time until) override;
  void EraseQueueReservation(const QueueName& name) override;
  void PutTask(core::Incarnation queue, std::shared_ptr<const core::TaskBody> body) override;
  void PutProgress(core::Incarnation queue, const core::Task& before,
                   const core::TaskProgress& after) override;
  void EraseTask(core::Incarnation queue, const core::Task& task) override;
  void PutName(core::Incarnation queue, std::string_view task_id,
               const core::NameEntry& entry) override;
  void PutTombstone(core::Incarnation queue, std::string_view task_id, Time until,
                    core::Sequence owner) override;
  core::Lookup FindTombstoneOwner(core::Incarnation queue, std::string_view task_id, Time until,
                                  core::Sequence* owner) override;
  void EraseName(core::Incarnation queue, std::string_view task_id,
                 const core::NameEntry& entry) override;
  core::Lookup FindFlow(core::Incarnation queue, std::string_view key,
                        core::FlowRecord* flow) override;
  void PutFlow(core::Incarnation queue, const core::FlowRecord& flow) override;
  void EraseFlow(core::Incarnation queue, std::string_view key) override;
  void PutFirstFlow(core::Incarnation queue, const core::FlowRecord& flow) override;
  void PutTurn(core::Incarnation queue, core::ScheduleKey turn, std::string_view key) override;
  void EraseTurn(core::Incarnation queue, core::ScheduleKey turn) override;
  core::Lookup FindKey(core::Incarnation queue, std::string_view key,
                       core::KeyRecord* record) override;
  void PutKey(core::Incarnation queue, const core::KeyRecord& record, bool was_failing) override;
  void EraseKey(core::Incarnation queue, const core::KeyRecord& record) override;

  core::Lookup FindDeadLetter(core::Incarnation queue, core::Sequence sequence,
                              core::DeadLetter* letter) override;
  core::Lookup FindDeadLetterHead(core::Incarnation queue, core::Sequence sequence,
                                  core::DeadLetterHead* head) override;
  core::Lookup AwaitDeadLetterHead(core::Incarnation queue, core::Sequence sequence,
                                   core::DeadLetterHead* head) override;
  void PutDeadLetter(core::Incarnation queue, const core::DeadLetter& letter,
                     const core::DeadLetterHead& head) override;
  void PutDeadLetterHead(core::Incarnation queue, core::Sequence sequence,
                         const core::DeadLetterHead& head) override;
  void EraseDeadLetter(core::Incarnation queue, core::Sequence sequence) override;
  core::Lookup FindOperation(const OperationName& name, core::Operation* operation) override;
  void PutOperation(const core::Operation& operation) override;
  void EraseOperation(const OperationName& name) override;
  void PutCounters(core::Incarnation queue, const core::QueueCounters& counters) override;

  [[nodiscard]] Overlay& overlay() { return overlay_; }
  [[nodiscard]] const Overlay& overlay() const { return overlay_; }

  /// Call these two functions before and after a reader thread loads tasks from the store. The
  /// loaded tasks go into the cache. A task that changed between the two calls is left out, because
  /// the reader may have seen an outdated version of it.
  void BeginLoad(const core::LoadTasks& load);
  void FinishLoad(const core::LoadTasks& load, const std::vector<core::Task>& tasks);

  /// Whether the record exists. This waits for the disk if necessary.
  [[nodiscard]] bool Contains(std::string_view key);

  /// Returns the keys of the reads that have returned kCold since the last call.
  std::vector<std::string> TakeColdKeys();
  /// Sets whether reads wait for the disk. Use kBlocking for a command whose records keep being
  /// evicted before the command can run again.
  void set_read_mode(store::ReadMode mode) { mode_ = mode; }

 private:
  struct Loading {
    int readers = 0;
    bool has_changed = false;
  };

  void NoteChange(core::Incarnation queue, core::Sequence sequence);
  core::Lookup Read(std::string_view key, std::string* value);

  const store::Store& store_;
  Overlay overlay_;
  TaskCache cache_;
  absl::flat_hash_map<std::pair<core::Incarnation, core::Sequence>, Loading> loading_;
  store::ReadMode mode_ = store::ReadMode::kMemoryOnly;
  std::vector<std::string> cold_keys_;
  std::string scratch_;
};

}  // namespace sluice::engine
