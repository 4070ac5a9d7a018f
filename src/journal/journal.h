// SPDX-License-Identifier: Apache-2.0
#pragma once

// The journal of a cluster: one sequence of records that all nodes append to and read, kept by
// somebody else: a partition of a Kafka topic (kafka_journal.h), or a table in PostgreSQL
// (postgres_journal.h).
//
// Little is asked of it. An append may be delayed for any time, overtake another, be stored twice,
// or be stored although it is reported as failed. But all readers see the same record at an offset,
// and a confirmed append survives the loss of a machine, with all records before it. A record that
// was only read may not: Kafka before 3.7 serves records that a single broker has.
//
// Threading: see each method. None but Poll waits.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::journal {

using Offset = std::int64_t;

/// No record is larger. Below what Kafka takes by default, with room for its own headers.
inline constexpr std::size_t kRecordBytesMax = 900'000;

inline constexpr Duration kDefaultRetention = absl::Hours(6);

/// The records that a journal has: those from `first` to before `end`.
struct Bounds {
  Offset first = 0;
  Offset end = 0;
};

class JournalListener {
 public:
  /// The result of Append, once for each. UNAVAILABLE: the record may or may not be stored, now or
  /// later. Any other error: sending it again would not help.
  virtual void OnAppended(std::uint64_t tag, const StatusOr<Offset>& offset) = 0;
  /// The next record, valid until the call returns. The last of a run of offsets without records,
  /// such as the markers of Kafka's transactions, is passed as an empty record.
  virtual void OnRecord(Offset offset, std::string_view record) = 0;
  /// Reading has ended permanently. OUT_OF_RANGE: the journal does not have the next offset.
  virtual void OnReadFailed(const Status& status) = 0;

 protected:
  ~JournalListener() = default;
};

/// The requests to a journal. Results go to a JournalListener later, never from within a request.
class Journal {
 public:
  virtual ~Journal() = default;

  /// As of the moment when this object was made.
  [[nodiscard]] virtual Bounds bounds() const = 0;
  /// From any thread. The record is `header` followed by `body`.
  virtual void Append(std::uint64_t tag, std::string_view header, std::string_view body) = 0;
  /// From the listener's thread, also within its calls. After ReadFrom the next record is that at
  /// `offset`; after StopReading there is none. Nothing is read before the first ReadFrom.
  virtual void ReadFrom(Offset offset) = 0;
  virtual void StopReading() = 0;
};

/// A journal whose results a thread waits for.
class PolledJournal : public Journal {
 public:
  /// Waits at most `wait` for a result, and passes a bounded number of them to `listener`. From one
  /// thread at a time.
  virtual void Poll(Duration wait, JournalListener& listener) = 0;
  /// From any thread: the current or the next Poll returns at once.
  virtual void Wake() = 0;

  /// For how long the journal keeps a record, as far as this node knows.
  [[nodiscard]] virtual Duration retention() const { return kDefaultRetention; }
  /// From any thread: this node deletes expired records from now on, unless the journal does so
  /// itself. Only the owner may, because any other node may still need them.
  virtual void BeginTrimming() {}
};

}  // namespace sluice::journal
