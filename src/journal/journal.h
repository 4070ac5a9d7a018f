// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface to a cluster's journal, which is one sequence of records that all nodes append to
// and read. An outside service stores it: a partition of a Kafka topic (kafka_journal.h), or a
// table in PostgreSQL (postgres_journal.h).
//
// A journal must guarantee only two things. All readers see the same record at an offset. A
// confirmed append survives the loss of a machine, together with all records before it. Nothing
// else is guaranteed. A record may be lost even after it was read, if it is not confirmed yet,
// because Kafka before 3.7 serves records that only one broker has. An append may be delayed for
// any time, overtake another append, be stored twice, or be stored although it was reported as
// failed.
//
// Threading: see each method. Only Poll blocks.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::journal {

using Offset = std::int64_t;

/// The maximum size of a record. It is below Kafka's default limit, with room for Kafka's headers.
inline constexpr std::size_t kRecordBytesMax = 900'000;

inline constexpr Duration kDefaultRetention = absl::Hours(6);

/// The offsets that a journal has, from `first` up to but excluding `end`.
struct Bounds {
  Offset first = 0;
  Offset end = 0;
};

class JournalListener {
 public:
  /// Called once with the result of each Append. After UNAVAILABLE, the record may or may not be
  /// stored, now or later. Any other error is permanent, so a retry would not help.
  virtual void OnAppended(std::uint64_t tag, const StatusOr<Offset>& offset) = 0;
  /// Delivers the next record, which is valid until the call returns. Some offsets have no record,
  /// for example where Kafka keeps a transaction marker. For each run of such offsets, an empty
  /// record is delivered at the last offset.
  virtual void OnRecord(Offset offset, std::string_view record) = 0;
  /// Called when reading has ended permanently. OUT_OF_RANGE means that the journal does not have
  /// the next offset.
  virtual void OnReadFailed(const Status& status) = 0;

 protected:
  ~JournalListener() = default;
};

/// Accepts requests to a journal. Their results go to a JournalListener later, never from within a
/// request.
class Journal {
 public:
  virtual ~Journal() = default;

  /// Returns the offsets that the journal had when this object was created.
  [[nodiscard]] virtual Bounds bounds() const = 0;
  /// Appends a record that consists of `header` followed by `body`. Any thread may call this.
  virtual void Append(std::uint64_t tag, std::string_view header, std::string_view body) = 0;
  /// These start and stop the delivery of records. After ReadFrom, the next record is the one at
  /// `offset`. No record is delivered before the first ReadFrom or after StopReading. Call them on
  /// the listener's thread; the listener's own methods may do so.
  virtual void ReadFrom(Offset offset) = 0;
  virtual void StopReading() = 0;
};

/// A journal that delivers its results to a thread which polls for them.
class PolledJournal : public Journal {
 public:
  /// Waits at most `wait` for results, and passes a bounded number of them to `listener`. Only one
  /// thread at a time may call this.
  virtual void Poll(Duration wait, JournalListener& listener) = 0;
  /// Makes the current or the next Poll return at once. Any thread may call this.
  virtual void Wake() = 0;

  /// For how long the journal keeps a record, as far as this node knows.
  [[nodiscard]] virtual Duration retention() const { return kDefaultRetention; }
  /// Makes this node delete expired records from now on, unless the journal deletes them itself.
  /// Only the owner may trim, because any other node may still need those records. Any thread may
  /// call this.
  virtual void BeginTrimming() {}
};

}  // namespace sluice::journal
