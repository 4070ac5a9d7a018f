// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface of record sources. A file or a Kafka topic can be read again from a position. A
// subscription keeps each message until it is acknowledged, which the loop requests with `Settle`;
// a position then contains the messages that may be redelivered. A table in PostgreSQL is not such
// a source: see outbox/relay.h.
//
// Threading: the thread of the loop. Failure: errors are permanent.

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::sink_runner {

/// A file that has been read to its end.
struct FinishedSource {
  std::uint32_t index = 0;
  std::uint64_t bytes = 0;
  std::uint32_t crc = 0;
  friend auto operator<=>(const FinishedSource&, const FinishedSource&) = default;
};

/// A position in the input. All records before it were returned by `Next`.
struct SourcePosition {
  std::uint32_t source = 0;  // index among the sources; of a record from Kafka, its partition
  std::uint64_t offset = 0;  // number of bytes, or messages, before the position
  std::uint64_t line = 0;    // number of lines before it, for log messages
  std::string held;          // state of the source: a digest, offsets, or unconfirmed messages
  // Only for files, and absent from checkpoints before version 3.
  std::optional<std::uint32_t> crc = std::nullopt;  // of the text before the offset
  std::vector<FinishedSource> finished = {};
  friend auto operator<=>(const SourcePosition&, const SourcePosition&) = default;
};

/// The fields of a message besides its data.
struct MessageMetadata {
  std::string id;
  std::string publish_time;  // RFC 3339
  std::string ordering_key;
  std::map<std::string, std::string> attributes;
};

/// The fields of a record from Kafka besides its value. Key and headers may be any bytes.
struct KafkaMetadata {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::optional<Time> timestamp;
  std::optional<std::string> key;
  std::map<std::string, std::string> headers;
};

/// A record as the source returns it.
struct Record {
  SourcePosition begin;                                      // for Return; `held` is empty
  std::string text;                                          // without line break
  std::string place;                                         // "orders.ndjson:17"
  bool is_too_long = false;                                  // `text` is only its beginning
  std::shared_ptr<const MessageMetadata> message = nullptr;  // set for subscriptions
  std::shared_ptr<const KafkaMetadata> kafka = nullptr;      // set for Kafka topics
  std::string defect = {};  // why a row of CSV is not a record; `text` is then the row
  /// A record that is given back takes the later records with the same sequence along. All files
  /// are one sequence; so is a partition, and an ordering key.
  std::optional<std::size_t> sequence = 0;

  [[nodiscard]] bool has_metadata() const { return message != nullptr || kafka != nullptr; }
};

/// What is lost if a run takes a record from its source and does not finish it.
enum class ReturnCost : std::uint8_t {
  kNothing,  // a later run reads it again
  kAttempt,  // it is delivered again, but only a limited number of times
  kRecord,   // it came from a pipe
};

/// Returns records one after the other.
class RecordSource {
 public:
  enum class Outcome : unsigned char { kRecord, kNotYet, kEnd };
  /// The number of unsettled records, relative to the limit of the source. kBlocking means
  /// that there are some, and that later records may have to wait until these are settled.
  enum class Unsettled : unsigned char { kNone, kSome, kBlocking, kMany };

  virtual ~RecordSource() = default;

  /// Continues at the position of an earlier run. Called before the first `Next`. Errors:
  /// FAILED_PRECONDITION if the source does not have this position.
  virtual Status Seek(const SourcePosition& position) = 0;

  /// Returns the next record, waiting up to `timeout` for input. Errors: NOT_FOUND, INTERNAL.
  virtual StatusOr<Outcome> Next(Duration timeout, Record* record) = 0;

  /// The position after the last returned record.
  [[nodiscard]] virtual SourcePosition position() = 0;
  /// Returns the unprocessed record at `begin` to the source. The position of a file
  /// moves back before it, so that a later run reads it again; a message is redelivered. Only a
  /// subscription is read after this.
  virtual void Return(const SourcePosition& begin) = 0;
  [[nodiscard]] virtual ReturnCost return_cost() const { return ReturnCost::kNothing; }
  /// Bytes on disk, as of the last returned record. They are zero if the total is unknown.
  struct InputBytes {
    std::uint64_t total = 0;
    std::uint64_t resumed = 0;  // before the first record of this run
    std::uint64_t read = 0;     // including `resumed`
  };
  [[nodiscard]] virtual InputBytes input_bytes() const { return {}; }
  [[nodiscard]] virtual std::uint64_t blank_lines() const { return 0; }
  [[nodiscard]] virtual std::uint64_t tombstones() const { return 0; }
  /// The number of redelivered records, which are not returned again.
  [[nodiscard]] virtual std::uint64_t duplicates() const { return 0; }

  /// Reports that all records up to `position`, which this source returned, are processed durably:
  /// they are tasks or need not become tasks.
  virtual void Settle(const SourcePosition& /*position*/) {}
  [[nodiscard]] virtual Unsettled unsettled() const { return Unsettled::kNone; }
  /// Whether further records may not arrive until some are settled.
  [[nodiscard]] virtual bool is_full() const { return false; }

  /// Whether the source leases only as many records as the loop asks for. It does so until the
  /// first task exists, because a run that fails uses up a delivery attempt of all that it holds.
  [[nodiscard]] virtual bool is_rationed() const { return false; }
  /// Lets a rationed source deliver one more record than is unsettled.
  virtual void RequestAnother() {}
  virtual void EndRationing() {}

  /// For a source whose records cost something to give back: `Next` returns the records that are
  /// already on their way to this run, and then kEnd. Returns whether a pipe had input waiting.
  virtual bool Drain() { return false; }
  /// Returns the place of the first record that a pipe has delivered and `Next` has not returned,
  /// if there is one. Requires: no record was given back. Nothing is read after this.
  virtual std::optional<std::string> FirstUnread() { return std::nullopt; }
  /// No more records will be read.
  virtual void Stop() {}
  /// Called after the last `Settle`. Waits until the service has confirmed the acknowledgements.
  virtual Status Close() { return {}; }
};

}  // namespace sluice::sink_runner
