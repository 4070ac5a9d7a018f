// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides what a start, a takeover or a reload changes, by the rule of setting_edits.h. The server
// executes the plan (execution.h). `serve --check` executes it on a copy, and prints it.
//
// Threading: a pure function and plain values.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/config.h"
#include "config/plan/kinds.h"
#include "config/plan/setting_edits.h"

namespace sluice::config {

/// The existing resources by their names: all jobs, and at least those other resources that the
/// file or the record names.
struct PresentResources {
  std::map<std::string, core::Queue> queues;
  std::map<std::string, core::Schema> schemas;
  std::map<std::string, core::Topic> topics;
  std::map<std::string, core::Subscription> subscriptions;
  std::map<std::string, core::Job> jobs;
};

/// What happens to one resource.
struct PlanStep {
  /// The kinds are in the order of their steps, because a resource may refer to earlier kinds.
  enum class Kind : std::uint8_t {
    kQueue,
    kSchema,
    kTopic,
    kDeadLetterSubscription,  // comes first, so that no policy refers to a topic that nobody reads
    kSubscription,
    kJob,
  };
  enum class Action : std::uint8_t {
    kNone,
    kCreate,
    kChange,
    kRename,    // the job `old_name` gets this name
    kDelete,    // a job that has left the file; not done if an entry of a job is refused
    kLeave,     // the resource has left the file, and stays
    kRemember,  // the resource has left the file earlier, and only its record is kept
    kRefuse,
  };

  Kind kind = Kind::kQueue;
  std::string name;
  Action action = Action::kNone;
  /// Where the entry is in the file, if that is known.
  std::string position = {};
  std::string old_name = {};
  /// What the step changes, such as `max_attempts 3 -> 5`.
  std::vector<std::string> changes = {};
  /// The settings that stay unlike the entry, such as `max_attempts 7 (the file gives 5)`.
  std::vector<std::string> differences = {};
  Status refusal = {};
  /// The number of messages of a subscription that has left the file.
  std::optional<std::uint64_t> backlog = std::nullopt;

  /// Each command runs only if the one before it has succeeded.
  Commands commands = {};
  /// The records of the entry while the commands run, and once they have succeeded. An entry
  /// without `record_after` is not recorded.
  EntryRecord record_during = {};
  std::optional<EntryRecord> record_after = std::nullopt;
  /// Whether a job will have no settings from elsewhere, apart from its state.
  bool matches_entry = true;
  /// Whether nobody has asked for the resource, so that it need not be created if it cannot be.
  bool is_optional = false;

  /// Returns the reason for a refusal, without and with the position and the name of the entry.
  [[nodiscard]] std::string_view RefusalReason() const;
  [[nodiscard]] std::string WhyRefused() const;
};

struct PlanOptions {
  core::TaskLimits limits;
  /// Whether an operator has sent SIGHUP, to which `reapply` and `resume_paused_queues` refer.
  bool is_reload = false;
};

using Plan = std::vector<PlanStep>;

/// Returns a step for each entry, and for each existing resource that has left the file.
[[nodiscard]] Plan MakePlan(const Config& declared, const DeclaredRecord& record,
                            const PresentResources& present, const PlanOptions& options);

}  // namespace sluice::config
