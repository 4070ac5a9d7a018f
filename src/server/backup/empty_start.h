// SPDX-License-Identifier: Apache-2.0
#pragma once

// Remembers that a server outside a cluster began with an empty data directory, and whether
// backup.to already had backups of another data directory at that time. If so, the server may have
// lost its disk, which raises an alert. The file `started-empty` (docs/format/bucket.md) keeps both
// facts, so that a restart does not end the alert.
//
// Threading: any thread may call IsReported. Call the other methods from one thread.

#include <atomic>
#include <optional>
#include <string>

#include "env/file_system.h"
#include "sluice/time.h"

namespace sluice::server {

class EmptyStart {
 public:
  /// Records that the server is starting empty. Call this before the data is created, or a crash
  /// could leave new data without the record.
  static Status Record(env::FileSystem& files, const std::string& dir, Time now);
  static Status Forget(env::FileSystem& files, const std::string& dir);

  /// Loads the record in `dir`, if there is one.
  EmptyStart(env::FileSystem& files, std::string dir);

  /// Whether the server began empty, and has not yet looked for other backups.
  [[nodiscard]] bool is_undecided() const { return time_.has_value() && !is_beside_backups_; }
  /// Saves whether backups of other data were found. If none were found, the record is removed.
  /// Requires: is_undecided().
  void Decide(bool is_beside_backups);

  /// Whether the alert is active: the server began empty less than a day before `now`, and backups
  /// of other data existed.
  [[nodiscard]] bool IsReported(Time now) const;

 private:
  env::FileSystem& files_;
  const std::string dir_;
  std::optional<Time> time_;  // does not change once is_beside_backups_ is true
  std::atomic<bool> is_beside_backups_ = false;
};

}  // namespace sluice::server
