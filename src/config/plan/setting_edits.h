// SPDX-License-Identifier: Apache-2.0
#pragma once

// The rule for all declared resources: for each setting, the latest change wins, whether it is an
// edit of the file or a call of the API. The server recognizes an edit by comparing the file with
// a record of what the file declared when it was last applied.
//
// Threading: pure functions and plain values.

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "sluice/time.h"

namespace sluice::config {

struct SettingValue {
  /// The text by which values are compared. It is empty for a setting without a value. Its digest
  /// is stored, so every release must give a value the same text.
  std::string exact;
  /// The text for people, without secrets.
  std::string shown = "unset";
  /// For how long the value keeps tasks or messages, if that is the setting's purpose.
  Duration keeps_work_for = absl::ZeroDuration();
};

using SettingNames = std::set<std::string>;
/// The settings of a resource, by name. A setting without a value may be missing.
using SettingValues = std::map<std::string, SettingValue>;

struct EntrySettings {
  /// The settings that the entry names, including those of a preset and the defaults of queue.yaml.
  SettingNames named;
  /// The settings that the resource would have if it were created from the entry.
  SettingValues fresh;
  /// The settings that the entry leaves as they are, although it has a line for them.
  SettingNames left_alone = {};
  /// The settings that every reload applies, edited or not.
  SettingNames reloaded = {};
};

/// The digest of each setting that an entry names. While an edit is being applied, a setting is "in
/// doubt", and has its digests from both before and after the edit.
using EntryRecord = std::map<std::string, std::set<std::uint64_t>>;

/// What the file declared when it was last applied. Both maps are by the names of resources.
struct DeclaredRecord {
  std::map<std::string, EntryRecord> entries;
  /// The jobs of the list `jobs`, each with the `user_update_time`, in microseconds, at which it
  /// last matched its entry. A change through the API gives a job another time.
  std::map<std::string, std::int64_t> job_times;

  friend bool operator==(const DeclaredRecord&, const DeclaredRecord&) = default;
};

[[nodiscard]] const SettingValue& ValueOf(const SettingValues& values, const std::string& name);
[[nodiscard]] EntryRecord RecordOf(const EntrySettings& entry);

/// Returns the settings to which `entry` must give their fresh values. These are the settings that
/// were added to the entry or changed in it since `before`. They also include a setting that has
/// left the entry, unless it was changed by other means, or its default keeps work for less time.
/// Settings that have their fresh values already are left out.
[[nodiscard]] SettingNames EditedSettings(const EntryRecord& before, const EntrySettings& entry,
                                          const SettingValues& present, bool is_reload);

/// Returns the record to store before an edit is applied. After a crash, the settings of that edit
/// count as edited, even if the edit has been reverted in the meantime.
[[nodiscard]] EntryRecord InDoubt(EntryRecord before, const EntryRecord& after);

[[nodiscard]] SettingNames DifferentSettings(const SettingValues& a, const SettingValues& b);

}  // namespace sluice::config
