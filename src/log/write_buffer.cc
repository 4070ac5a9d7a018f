// SPDX-License-Identifier: Apache-2.0
#include "log/write_buffer.h"

namespace sluice::log {
namespace {

/// A larger buffer is freed after use.
constexpr std::size_t kBufferBytesKept = 1u << 20;

void Recycle(std::string* buffer) {
  if (buffer->capacity() > kBufferBytesKept) std::string().swap(*buffer);
  buffer->clear();
}

}  // namespace

void WriteBuffer::Add(const FrameHeader& header, std::string_view payload, std::uint64_t log_id) {
  EncodeFrame(header, payload, log_id, &encoded_);
  const env::MutexLock lock(mutex_);
  if (bytes_.empty()) {
    first_ = header.position;
    bytes_.swap(encoded_);
    return;
  }
  SLUICE_CHECK(header.position == PositionOf(SegmentOf(first_), offset() + bytes_.size()),
               "buffered frames are adjacent");
  bytes_ += encoded_;
  Recycle(&encoded_);
}

void WriteBuffer::Clear() {
  const env::MutexLock lock(mutex_);
  Recycle(&bytes_);
}

std::optional<std::string> WriteBuffer::Read(Position position, std::uint64_t offset,
                                             std::uint64_t bytes) const {
  const env::MutexLock lock(mutex_);
  if (position < first_ || SegmentOf(position) != SegmentOf(first_)) return std::nullopt;
  const std::uint64_t begin = OffsetOf(position) - OffsetOf(first_) + kFrameHeaderBytes + offset;
  if (begin > bytes_.size() || bytes > bytes_.size() - begin) return std::nullopt;
  return bytes_.substr(begin, bytes);
}

}  // namespace sluice::log
