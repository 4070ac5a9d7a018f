// SPDX-License-Identifier: Apache-2.0
#pragma once

// The frames between a host and its helper process (docs/format/sink-bridge.md).
//
// Threading: a value, and pure functions.

#include <cstddef>
#include <cstdint>
#include <string>

namespace sluice::sink_bridge {

inline constexpr std::uint64_t kVersion = 2;
inline constexpr std::size_t kLengthBytes = 4;
// Kind and payload. A dead letter is as large as a message of Pub/Sub can be: 10 MB.
inline constexpr std::size_t kFrameBytesMax = std::size_t{12} << 20;
inline constexpr std::size_t kTaskBytesMax = std::size_t{2} << 20;

enum class Kind : std::uint8_t {
  kOpen = 1,
  kWrite = 2,
  kFlush = 3,
  kTake = 4,
  kEnvelopes = 5,
  kCommit = 6,
  kDeadLetter = 7,
  kClose = 8,
  kOpened = 65,
  kWritten = 66,
  kFlushed = 67,
  kStaged = 68,
  kCommitted = 69,
  kFailedTask = 70,
  kMetrics = 71,
  kError = 72,
  kClosed = 73,
};

struct Frame {
  Kind kind = Kind::kError;
  std::string payload;
};

}  // namespace sluice::sink_bridge
