// SPDX-License-Identifier: Apache-2.0
#pragma once

// Serializes envelopes for checkpoints, and computes their deadlines. An envelope holds a task that
// is built but not yet created, and the deadline for creating it (see envelope.h). A serialized
// envelope is called a frame, which is unrelated to the frames of the server's log.
// docs/format/committer-state.md describes its format (version 1). These functions treat the task
// as opaque bytes; task_check.h validates it.
//
// Threading: the functions are pure and the types are plain values.
// Failure: an invalid frame causes DATA_LOSS. Error messages never contain a payload, name or URL.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sluice/sink/envelope.h"
#include "sluice/sink/options.h"
#include "sluice/status.h"

namespace sluice::sink {

inline constexpr int kEnvelopeVersion = 1;
inline constexpr std::size_t kStagedTaskBytesMax = 100'000;
inline constexpr std::size_t kEnvelopeQueueBytesMax = 100'000;
inline constexpr std::size_t kEnvelopeFrameFixedBytes = 32;
inline constexpr std::size_t kEnvelopeFrameBytesMax =
    kEnvelopeFrameFixedBytes + kEnvelopeQueueBytesMax + kStagedTaskBytesMax;
/// Each envelope counts towards StagedOptions::max_staged_bytes with the size of its task plus this
/// many bytes.
inline constexpr std::int64_t kEnvelopeOverheadBytes = 256;

/// Returns a description for logs, which contains only sizes and times.
[[nodiscard]] std::string ToString(const Envelope& envelope);

/// Returns a hash of the queue, the two times and the task. It ignores `is_checked`.
[[nodiscard]] std::uint64_t HashOf(const Envelope& envelope);

/// Returns the size of `envelope` when it is serialized.
[[nodiscard]] inline std::size_t FrameBytes(const Envelope& envelope) {
  return kEnvelopeFrameFixedBytes + envelope.queue.path().size() + envelope.task.size();
}

/// Appends the serialized `envelope` to `out`. After an error, `out` is unchanged.
/// Errors: OUT_OF_RANGE, with the limit in the message, if the task is empty or has more than
/// 100,000 bytes; INVALID_ARGUMENT for any other envelope that DecodeEnvelope would refuse.
Status EncodeEnvelope(const Envelope& envelope, std::string* out);

/// Parses a frame that has the format version `version`. Lengths are validated before memory is
/// allocated. If you expect a certain queue, pass it as `likely`. An envelope for that queue then
/// shares the data of `likely`, which saves time and memory because most envelopes have the same
/// queue.
/// Errors: DATA_LOSS, with the first check that failed in the message.
StatusOr<Envelope> DecodeEnvelope(int version, std::optional<std::string_view> frame,
                                  const QueueDestination* likely = nullptr);

/// Returns the envelope's own deadline or the deadline that `options` would give it, whichever is
/// earlier. More permissive options therefore do not revive an expired envelope, while stricter
/// options apply immediately.
StatusOr<std::int64_t> EffectiveDeadline(const Envelope& envelope, const StagedOptions& options);

/// Tracks the oldest staging time (origin) and the earliest deadline of a set of envelopes. The
/// gauges of the exactly-once writer and committer are computed from it.
class ReplaySnapshot {
 public:
  void Add(std::int64_t origin_millis, std::int64_t deadline_millis);
  void Clear() { *this = ReplaySnapshot(); }
  /// Returns the age of the oldest envelope, which is at least 0. Returns -1 if the set is empty.
  [[nodiscard]] std::int64_t OldestAgeMillis(std::int64_t now_millis) const;
  /// Returns the time left until the earliest deadline, which is at least 0. Returns -1 if the set
  /// is empty.
  [[nodiscard]] std::int64_t RemainingMillis(std::int64_t now_millis) const;

 private:
  bool empty_ = true;
  std::int64_t oldest_origin_millis_ = 0;
  std::int64_t earliest_deadline_millis_ = 0;
};

}  // namespace sluice::sink
