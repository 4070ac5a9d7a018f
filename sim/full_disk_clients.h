// SPDX-License-Identifier: Apache-2.0
#pragma once

// The producers and receivers of the workload in full_disk_workload.h: queues, subscriptions and
// jobs with backlogs that succeed, fail for a while, fail permanently, or expire.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/world.h"

namespace sluice::sim {

class FullDiskClients {
 public:
  /// What the receiver does with a task.
  enum class Fate : std::uint8_t { kSucceeds, kFails, kIsRefusedForGood, kFailsUntilBack };

  explicit FullDiskClients(World& world);

  /// Creates the resources and their backlogs.
  void Begin();
  /// Adds a task, which gets one of its queue's fates.
  void CreateTask(const std::string& name, std::size_t bytes, Time due);
  /// The receivers of the queue, the push subscription and the job that are named "outage" are
  /// back.
  void EndOutage() { is_outage_over_ = true; }
  /// All other receivers that will ever succeed are back.
  void NoteRoom() { has_room_ = true; }

  [[nodiscard]] bool IsHealthyWorkDone();
  [[nodiscard]] bool IsWorkOfOutageDone();
  [[nodiscard]] bool IsAllDone();
  /// Removes the queues "doomed" and "spare", the latter either by a purge or by a deletion.
  /// Returns the size of the bodies that "spare" had.
  std::uint64_t RemoveQueues();
  void CheckFinalState();

 private:
  struct Task {
    Fate fate = Fate::kSucceeds;
    bool is_acknowledged = false;
    bool has_succeeded = false;
    int attempts = 0;
  };
  struct Queue {
    std::int32_t attempts_max = -1;
    std::vector<Fate> fates;  // a new task gets one of these
    std::map<std::string, Task> tasks = {};
    std::uint64_t body_bytes = 0;  // of the tasks that are known to exist
  };

  [[nodiscard]] std::size_t LargeSize();
  /// Returns nothing after a failure.
  std::optional<engine::Result> MustCall(const std::string& what, engine::Command command);
  /// Calls `finish` a moment later, unless the process has ended by then.
  void RespondSoon(std::function<void(SimServer&)> finish);

  void CreateQueue(const std::string& name, Queue queue,
                   std::optional<Duration> task_ttl = std::nullopt);
  void CreateBacklog(const std::string& name, Time from);
  void PrepareExpiringQueue();
  [[nodiscard]] int StatusOfTask(const core::StartAttempt& attempt);
  std::uint64_t CountTasks(const std::optional<std::string>& name);
  void CheckEnds(const std::string& name, const Queue& queue);

  void CreateMessages();
  void SchedulePull(Duration within);
  void Settle(const core::PulledMessages& pulled);
  std::uint64_t Backlog(const std::string& subscription);

  void CreateJobs();
  [[nodiscard]] bool IsBack(const std::string& receiver) const;

  World& world_;
  Random& random_;
  std::map<std::string, Queue> queues_;
  std::set<std::string> good_messages_;
  std::set<std::string> good_messages_delivered_;
  std::uint64_t bad_message_count_ = 0;
  bool is_subscription_empty_ = false;
  std::set<std::string> succeeded_jobs_;
  bool is_outage_over_ = false;
  bool has_room_ = false;
};

}  // namespace sluice::sim
