// SPDX-License-Identifier: Apache-2.0
#include "net/output.h"

#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <array>
#include <utility>

namespace sluice::net {

void Output::Add(std::string_view bytes) {
  if (bytes.empty()) return;
  const std::size_t needed = copied_.size() + bytes.size();
  if (needed > copied_.capacity() && needed > kIdleBytesMax / 2) {
    copied_.reserve(std::max(needed, kBusyBytesMin));
  }
  copied_.append(bytes);
  if (pieces_.empty() || pieces_.back().owner != nullptr) pieces_.emplace_back();
  pieces_.back().size += bytes.size();
  size_ += bytes.size();
}

void Output::Add(const Payload& payload, std::size_t offset, std::size_t size) {
  if (size <= kCopyBytesMax) return Add(payload.view().substr(offset, size));
  pieces_.push_back({payload.bytes, payload.bytes.get() + offset, size});
  size_ += size;
}

std::string_view Output::View(const Piece& piece, std::size_t* copied_at) const {
  if (piece.owner != nullptr) return {piece.data, piece.size};
  return {copied_.data() + std::exchange(*copied_at, *copied_at + piece.size), piece.size};
}

ssize_t Output::Send(int fd) {
  std::array<iovec, 64> parts;
  std::size_t count = 0;
  std::size_t copied_at = copied_at_;
  for (std::size_t i = first_; i < pieces_.size() && count < parts.size(); ++i) {
    const std::string_view bytes = View(pieces_[i], &copied_at);
    // The kernel only reads; iovec has no const variant.
    parts[count++] = {const_cast<char*>(bytes.data()), bytes.size()};
  }
  msghdr message{};
  message.msg_iov = parts.data();
  message.msg_iovlen = count;
  const ssize_t sent = ::sendmsg(fd, &message, MSG_NOSIGNAL);
  if (sent > 0) Drop(static_cast<std::size_t>(sent));
  return sent;
}

std::string_view Output::Gather(std::span<char> room) const {
  std::size_t size = 0;
  std::size_t copied_at = copied_at_;
  for (std::size_t i = first_; i < pieces_.size() && size < room.size(); ++i) {
    const std::string_view bytes = View(pieces_[i], &copied_at);
    const bool is_enough = bytes.size() >= room.size() || i + 1 == pieces_.size();
    if (i == first_ && is_enough) return bytes;
    size += bytes.copy(room.data() + size, room.size() - size);
  }
  return {room.data(), size};
}

void Output::Drop(std::size_t size) {
  size_ -= size;
  while (size > 0) {
    Piece& piece = pieces_[first_];
    const std::size_t part = std::min(size, piece.size);
    if (piece.owner != nullptr) {
      piece.data += part;
    } else {
      copied_at_ += part;
    }
    piece.size -= part;
    size -= part;
    if (piece.size == 0) {
      piece.owner.reset();
      ++first_;
    }
  }
  if (first_ < pieces_.size()) return Compact();
  pieces_.clear();
  copied_.clear();
  if (copied_.capacity() > kIdleBytesMax) std::string().swap(copied_);
  first_ = copied_at_ = 0;
}

// The output for a slow reader may never become empty. Moves no more bytes than were sent.
void Output::Compact() {
  if (copied_at_ >= kBusyBytesMin && 2 * copied_at_ >= copied_.size()) {
    copied_.substr(std::exchange(copied_at_, 0)).swap(copied_);
  }
  if (2 * first_ >= pieces_.size()) {
    pieces_.erase(pieces_.begin(), pieces_.begin() + static_cast<std::ptrdiff_t>(first_));
    first_ = 0;
  }
}

}  // namespace sluice::net
