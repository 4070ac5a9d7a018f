// SPDX-License-Identifier: Apache-2.0
#pragma once

// Learns which tasks of a queue are the originals and copies of the tasks that an erasure names.
// Each copy carries the id of its first original (core/tasks/lifecycle/copies.h), so any member
// leads to all others, even if the tasks in between have left no record.
//
// Threading: one thread at a time, but several threads may share a const copy.

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/tasks/search_text.h"

namespace sluice::admin {

class FamilyTree {
 public:
  /// Each of `ids` selects the tasks that are exact matches in a search for it.
  FamilyTree(const QueueName& queue, const std::vector<std::string>& ids);

  /// Notes that a redrive has renamed the task with the requested `id`.
  void AddLaterId(const std::string& id, std::string_view later_id);

  [[nodiscard]] bool IsMember(const SearchedParts& task, core::Sequence sequence) const;
  /// Returns whether the task is a member, and learns from it if so.
  bool Admit(const SearchedParts& task, core::Sequence sequence);
  /// Whether tasks that Admit has refused since the last call could be members after all.
  bool TakeHasGrown() { return std::exchange(has_grown_, false); }

  [[nodiscard]] std::set<std::string> ids() const { return {ids_.begin(), ids_.end()}; }
  /// Whether the requested `id` has led to a task.
  [[nodiscard]] bool WasFound(const std::string& id) const;

 private:
  using Ids = std::set<std::string, std::less<>>;

  void Request(const std::string& id, std::string_view task_id);
  void Learn(std::string_view id);
  [[nodiscard]] std::string WebhookIdOf(const SearchedParts& task) const;

  std::string queue_;
  /// For each requested id, the ids that its tasks may have.
  std::map<std::string, std::vector<std::string>, std::less<>> requested_;
  /// The requested ids and their hashes. Only these match a task that an import has renamed.
  Ids hashes_;
  bool has_default_webhook_id_ = false;
  Ids ids_;
  Ids found_;  // all ids under which Admit has seen a member
  // A copy shortens a long id, which other tasks may share, so only sequences link the two.
  std::set<core::Sequence> long_members_;
  std::map<core::Sequence, std::string> long_originals_;  // with the part of the id that is kept
  bool has_grown_ = false;
};

}  // namespace sluice::admin
