// SPDX-License-Identifier: Apache-2.0
#pragma once

// The send buffer of a connection. Small pieces are copied into one buffer. Large ones are sent in
// place, since copying them would dominate the cost.
//
// Threading: one thread.
// Ownership: holds the payloads it refers to until they are sent.

#include <sys/types.h>

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "net/payload.h"

namespace sluice::net {

class Output {
 public:
  /// The high watermark, above which producers stop.
  static constexpr std::size_t kHighBytes = std::size_t{256} * 1024;

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool IsHigh() const { return size_ >= kHighBytes; }

  void Add(std::string_view bytes);
  /// Adds a part of a payload.
  void Add(const Payload& payload, std::size_t offset, std::size_t size);

  /// Calls sendmsg once, removes the bytes that were sent, and returns its result.
  ssize_t Send(int fd);

  /// The next bytes as one contiguous piece: at least the size of `room`, or all. They are copied
  /// to `room` only if they are not contiguous already. A later call returns at least as many,
  /// unless Drop was called.
  [[nodiscard]] std::string_view Gather(std::span<char> room) const;
  /// Removes sent bytes from the front.
  void Drop(std::size_t size);

 private:
  /// Up to this size, copying is cheaper than a separate piece.
  static constexpr std::size_t kCopyBytesMax = 4096;
  /// The largest buffer that an idle connection keeps.
  static constexpr std::size_t kIdleBytesMax = 4096;
  /// The size to which a buffer grows when it exceeds that.
  static constexpr std::size_t kBusyBytesMin = std::size_t{32} * 1024;

  struct Piece {
    std::shared_ptr<char[]> owner;  // null: the bytes are in `copied_`
    const char* data = nullptr;
    std::size_t size = 0;
  };

  /// The bytes of a piece. `copied_at` is its offset in `copied_`, and is advanced past it.
  [[nodiscard]] std::string_view View(const Piece& piece, std::size_t* copied_at) const;
  /// Frees the sent bytes of a non-empty output.
  void Compact();

  std::vector<Piece> pieces_;
  std::string copied_;
  std::size_t first_ = 0;      // the first unsent piece
  std::size_t copied_at_ = 0;  // where in `copied_` the next copied piece begins
  std::size_t size_ = 0;
};

}  // namespace sluice::net
