// SPDX-License-Identifier: Apache-2.0
#pragma once

// Checks a queue's retention, which is how long it keeps the names of deleted tasks. Exactly-once
// delivery relies on these names to reject duplicates, so the retention must be at least
// StagedOptions::name_retention.
//
// The retention is read once, when the committer is opened. The committer is the part of the sink
// that creates the tasks (see staged_committer.h). It comes from GetQueue of API version v2beta3,
// since v2 does not report it. The check covers only the current setting, which may have been
// different before and may change later. The sink never changes a queue.
//
// Failure: a failed read is reported with its status code, but without the service's error message.

#include <functional>
#include <memory>
#include <optional>
#include <variant>

#include "sluice/sink/failure.h"
#include "sluice/sink/options.h"
#include "sluice/sink/queue_destination.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::sink {

/// The retention that is assumed for a queue that does not report one.
inline constexpr Duration kTombstoneTtlDefault = absl::Hours(1);

/// Reads the field `tombstone_ttl` of a queue.
class QueueRetentionReader {
 public:
  virtual ~QueueRetentionReader() = default;
  /// Returns the retention of `queue`, or nullopt if the field is unset. Blocks for at most
  /// `timeout`.
  [[nodiscard]] virtual std::variant<std::optional<Duration>, Failure> ReadTombstoneTtl(
      const QueueDestination& queue, Duration timeout) = 0;
  /// Closes the reader. Closing it again has no effect.
  [[nodiscard]] virtual Status Close() = 0;
};

/// Opens a QueueRetentionReader.
using RetentionReaderFactory = std::function<StatusOr<std::unique_ptr<QueueRetentionReader>>()>;

/// Checks that `queue` keeps task names for at least `options.name_retention()`. The durations are
/// compared without rounding.
/// Errors: FAILED_PRECONDITION if the retention is too short; the status code of the read if the
/// read fails.
Status VerifyRetention(const QueueDestination& queue, const StagedOptions& options,
                       QueueRetentionReader& reader);

}  // namespace sluice::sink
