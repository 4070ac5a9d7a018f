// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tells a server with backup.restore_if_empty whether its data lacks work that another server has
// accepted. Two things in the bucket show that (docs/format/bucket.md):
//
// - A manifest says whether it is the last backup of a stop. Any other backup misses what its
//   server did afterwards.
// - Each server adds a takeover record before it accepts work, and names that record in its
//   manifests. A later record therefore belongs to a server that has no backup in this data.
//
// A server lists the records again after it has added its own. Of two servers that start at the
// same moment, at least one thus sees the other, without any lock or conditional write. It reports
// the other and begins a new generation, so the two never share one.
//
// Threading: any thread may call ReportedLoss. Call the other methods one at a time. They block.
// Ownership: the context must outlive this object.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "env/file_system.h"
#include "server/backup/bucket.h"
#include "server/backup/manifest.h"
#include "sluice/env/mutex.h"

namespace sluice::server {

struct Context;

/// The name of a takeover record.
struct TakeoverName {
  static std::optional<TakeoverName> Parse(std::string_view name);
  [[nodiscard]] std::string ToString() const;

  /// Whether data that has all the work of this server may still lack the work of `other`.
  [[nodiscard]] bool Misses(const TakeoverName& other) const;

  /// Orders the takeovers, whatever the clocks do. Zero stands for a server that added no record,
  /// and `time` is then the time of its backup.
  std::uint64_t number = 0;
  Time time;  // the server accepted no work before this time
  std::string random = "0";
};

class Takeover {
 public:
  /// Notes in `dir` that its data comes from this backup. Call it before the data is installed, or
  /// a crash could leave the data without the note.
  static Status NoteOrigin(env::FileSystem& files, const std::string& dir, const Manifest& backup);
  static Status Forget(env::FileSystem& files, const std::string& dir);

  /// Loads what the data directory knows of earlier takeovers.
  explicit Takeover(const Context& context);

  /// Adds this server's record to the bucket, and reports if work may be missing. Does nothing once
  /// it has succeeded.
  /// Requires: this process has not used its generation yet, because it may have to leave it.
  Status Record(const BucketOptions& options);
  /// Deletes this server's record, if it has added one. Requires: it has accepted no work.
  Status Withdraw(const BucketOptions& options);
  /// Deletes the records of earlier servers. Requires: this server has a backup.
  Status RemoveEarlier(const BucketOptions& options);

  [[nodiscard]] bool is_recorded() const { return is_recorded_; }
  /// Whether this server is held, and has found that its predecessor may still be running.
  [[nodiscard]] bool is_held_copy() const { return is_held_copy_; }
  /// The name of this server's record. Requires: Record has succeeded.
  [[nodiscard]] std::string name() const { return known_->ToString(); }
  /// Returns the time from which work may be missing, for a day after that was found.
  [[nodiscard]] std::optional<Time> ReportedLoss(Time now) const;
  /// Returns that time if the server is held. Nobody sends work again to a rehearsal, so a server
  /// that restores its backup must report the same time.
  [[nodiscard]] std::optional<Time> LossOfHeldServer(Time now) const;

 private:
  struct Loss {
    Time since;
    std::optional<Time> reported_at = {};  // unset between a restore and the takeover
  };

  static Status Save(env::FileSystem& files, const std::string& dir, const TakeoverName& known,
                     const std::optional<Loss>& loss);
  [[nodiscard]] std::optional<Loss> loss() const;
  Status AddRecord(const BucketOptions& options);
  Status ReportIfMissing(const std::vector<TakeoverName>& records);

  const Context& context_;
  /// The latest server whose work this data has. Unset if the data has never run with the setting.
  std::optional<TakeoverName> known_;
  bool has_tried_to_add_ = false;  // `known_` is then this process
  bool is_recorded_ = false;
  bool is_held_copy_ = false;
  std::vector<TakeoverName> earlier_;
  mutable env::Mutex mutex_;
  std::optional<Loss> loss_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::server
