// SPDX-License-Identifier: Apache-2.0
#pragma once

// The last frames of a segment, from their append until its file has them.
//
// Threading: any thread may call Read; the rest is for the appending thread.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "log/format.h"
#include "sluice/env/mutex.h"

namespace sluice::log {

class WriteBuffer {
 public:
  /// Requires: the frame begins where the buffered ones end.
  void Add(const FrameHeader& header, std::string_view payload, std::uint64_t log_id);
  /// Call it when the file has the bytes, so that a reader finds them in one of the two.
  void Clear();

  /// The encoded frames, and where they belong in the file.
  [[nodiscard]] std::string_view bytes() const { return bytes_; }
  [[nodiscard]] std::uint64_t offset() const { return OffsetOf(first_); }

  /// As Log::Read; nullopt if these bytes are not here.
  [[nodiscard]] std::optional<std::string> Read(Position position, std::uint64_t offset,
                                                std::uint64_t bytes) const;

 private:
  std::string encoded_;

  // The writer reads these without the lock, since only it changes them; so they are not annotated.
  mutable env::Mutex mutex_;
  Position first_ = kBeginning;
  std::string bytes_;
};

}  // namespace sluice::log
