// SPDX-License-Identifier: Apache-2.0
#pragma once

// Encodes and decodes the payload of a frame in the log (docs/format/frame.md): the engine's
// counters (checkpoint.h), changes for the store, and messages. Messages stay in the log, and the
// store gets only their location. That location is computed once the position of the frame is
// known, so that no record in a frame contains a position.
//
// Threading: any thread may use these plain values and pure functions.
// Failure: decoders return the errors that task_records.h describes.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/messages/batch.h"
#include "engine/ledger/overlay.h"
#include "engine/records/checkpoint.h"
#include "log/log.h"
#include "sluice/status.h"
#include "store/batch.h"

namespace sluice::engine {

/// Messages of one topic, ordered by sequence, without gaps.
struct TopicMessages {
  core::Incarnation topic = 0;
  std::vector<core::MessageBatch> batches;  // not empty

  [[nodiscard]] core::MessageSequence first() const { return batches.front().first; }
  [[nodiscard]] core::MessageSequence last() const { return batches.back().last(); }
};

/// A finished frame on its way to the log and then to the store.
struct Frame {
  FrameNumber number = 0;
  Checkpoint checkpoint;
  store::Batch batch;
  std::vector<TopicMessages> messages;  // one entry for each topic
  std::string journal_position = {};    // set in a cluster, once the journal accepts the frame
};

/// The place in the log of some consecutive messages of a topic. It is the value of a record of
/// store::Family::kMessages.
struct LogLocation {
  core::MessageSequence first = 0;
  Time first_time;  // when the first message was published
  Time last_time;   // when the last message was published
  log::Position frame = log::kBeginning;
  std::uint64_t offset = 0;  // in the frame's payload
  std::uint64_t bytes = 0;
  std::uint32_t checksum = 0;  // the CRC-32C of the messages' bytes
  /// The encoded messages themselves, once compaction has moved them from the log into this record.
  /// `frame` and `offset` are then zero.
  std::string moved = {};

  [[nodiscard]] bool is_moved() const { return !moved.empty(); }
  friend bool operator==(const LogLocation&, const LogLocation&) = default;
};
/// Returns a location that holds the messages themselves, in `moved`.
[[nodiscard]] LogLocation MovedLocation(const TopicMessages& messages);
[[nodiscard]] std::string EncodeLogLocation(const LogLocation& location);
[[nodiscard]] StatusOr<LogLocation> DecodeLogLocation(std::string_view value);

/// Returns the payload of the frame. If `locations` is not null, it gets one entry for each element
/// of `frame.messages`. These entries do not have the position of the frame yet.
[[nodiscard]] std::string EncodeFrame(const Frame& frame,
                                      std::vector<LogLocation>* locations = nullptr);

/// Prefixes a payload with its journal position, which is how a cluster's node writes it to the
/// log. If `locations` is not null, its offsets are shifted to match.
[[nodiscard]] std::string WithJournalPosition(std::string_view position, std::string_view payload,
                                              std::vector<LogLocation>* locations = nullptr);

struct DecodedFrame {
  std::string_view journal_position;  // empty outside a cluster
  Checkpoint checkpoint;
  std::string_view batch_bytes;
  struct Messages {
    core::Incarnation topic = 0;
    core::MessageSequence last = 0;
    LogLocation location;
  };
  std::vector<Messages> messages;
};
[[nodiscard]] StatusOr<DecodedFrame> DecodeFrame(std::string_view payload);
/// Returns the time of the frame's checkpoint. It reads only the beginning of `payload`, which must
/// not have a journal position.
[[nodiscard]] Time TimeOfFrame(std::string_view payload);

/// Decodes the bytes that were read from `location`. Errors: DATA_LOSS.
StatusOr<std::vector<core::MessageBatch>> DecodeMessages(const LogLocation& location,
                                                         std::string_view bytes);

/// Returns the batch that applies a frame to the store. It has the frame's changes, the locations
/// of its messages, and the meta record, which says that the store has everything up to `position`.
[[nodiscard]] store::Batch BatchForStore(Frame frame, const std::vector<LogLocation>& locations,
                                         log::Position position);
[[nodiscard]] store::Batch BatchForStore(const DecodedFrame& frame, log::Position position);

}  // namespace sluice::engine
