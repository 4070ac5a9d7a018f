// SPDX-License-Identifier: Apache-2.0
#pragma once

// Remembers that a single server began with an empty data directory, and whether backup.to then had
// backups of other data. If it had, the server may have lost its disk. The file `started-empty`
// (docs/format/bucket.md) keeps both facts, so that a restart does not end the alert.
//
// Threading: IsReported on any thread; the rest on one.

#include <atomic>
#include <optional>
#include <string>

#include "env/file_system.h"
#include "sluice/time.h"

namespace sluice::server {

class EmptyStart {
 public:
  /// Call this before the data is created, or a crash could leave new data without the record.
  static Status Record(env::FileSystem& files, const std::string& dir, Time now);
  static Status Forget(env::FileSystem& files, const std::string& dir);

  /// Loads the record in `dir`, if there is one.
  EmptyStart(env::FileSystem& files, std::string dir);

  /// Whether the server began empty, and has not yet looked for other backups.
  [[nodiscard]] bool is_undecided() const { return time_.has_value() && !is_beside_backups_; }
  /// Requires: is_undecided().
  void Decide(bool is_beside_backups);

  /// Whether the server began empty beside other backups, less than a day before `now`.
  [[nodiscard]] bool IsReported(Time now) const;

 private:
  env::FileSystem& files_;
  const std::string dir_;
  std::optional<Time> time_;  // does not change once the next member is true
  std::atomic<bool> is_beside_backups_ = false;
};

}  // namespace sluice::server
