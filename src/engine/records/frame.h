// SPDX-License-Identifier: Apache-2.0
#pragma once

// The payload of a frame in the log (docs/format/frame.md): a checkpoint, changes for the store,
// and messages. Messages stay in the log; the store gets their location. The location is computed
// when the position of the frame is known, so that no record in a frame contains a position.
//
// Threading: plain values; pure functions.
// Failure: decoders as in records.h.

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

/// A closed frame on its way to the log and then to the store.
struct Frame {
  FrameNumber number = 0;
  Checkpoint checkpoint;
  store::Batch batch;
  std::vector<TopicMessages> messages;  // one entry for each topic
  std::string journal_position = {};    // in a cluster, once the frame is accepted
};

/// Where the log has some consecutive messages of a topic: the value of a record of
/// store::Family::kMessages.
struct LogLocation {
  core::MessageSequence first = 0;
  Time first_time;  // of publishing the first one
  Time last_time;   // and the last one
  log::Position frame = log::kBeginning;
  std::uint64_t offset = 0;  // in the frame's payload
  std::uint64_t bytes = 0;
  std::uint32_t checksum = 0;  // CRC-32C of those bytes
  /// The bytes themselves, once compaction has moved them into the record. `frame` and `offset` are
  /// then zero.
  std::string moved = {};

  [[nodiscard]] bool is_moved() const { return !moved.empty(); }
  friend bool operator==(const LogLocation&, const LogLocation&) = default;
};
/// Returns a location that contains the messages.
[[nodiscard]] LogLocation MovedLocation(const TopicMessages& messages);
[[nodiscard]] std::string EncodeLogLocation(const LogLocation& location);
[[nodiscard]] StatusOr<LogLocation> DecodeLogLocation(std::string_view value);

/// Returns the payload of the frame. Appends to `locations`, if not null, one entry for each of
/// `frame.messages`, still without the position of the frame.
[[nodiscard]] std::string EncodeFrame(const Frame& frame,
                                      std::vector<LogLocation>* locations = nullptr);

/// The payload as the node of a cluster logs it. Corrects `locations`, if not null.
[[nodiscard]] std::string WithJournalPosition(std::string_view position, std::string_view payload,
                                              std::vector<LogLocation>* locations = nullptr);

struct DecodedFrame {
  std::string_view journal_position;  // empty on one machine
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
/// The time in the checkpoint, from the beginning of a payload without a journal position.
[[nodiscard]] Time TimeOfFrame(std::string_view payload);

/// Decodes the bytes that were read from `location`. Errors: DATA_LOSS.
StatusOr<std::vector<core::MessageBatch>> DecodeMessages(const LogLocation& location,
                                                         std::string_view bytes);

/// The changes of a frame as the store gets them: with the locations of its messages, and with the
/// meta record, which says that the store has everything up to `position`.
[[nodiscard]] store::Batch BatchForStore(Frame frame, const std::vector<LogLocation>& locations,
                                         log::Position position);
[[nodiscard]] store::Batch BatchForStore(const DecodedFrame& frame, log::Position position);

}  // namespace sluice::engine
