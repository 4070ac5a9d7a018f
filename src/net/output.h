// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a connection has to send, in order. Small pieces are copied behind each other; large ones
// are sent from where they were serialised, since copying them costs more than all the rest.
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
  /// Who fills an output stops above this; the rest waits where it is.
  static constexpr std::size_t kHighBytes = std::size_t{256} * 1024;

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool IsHigh() const { return size_ >= kHighBytes; }

  void Add(std::string_view bytes);
  /// Adds a part of a payload.
  void Add(const Payload& payload, std::size_t offset, std::size_t size);

  /// Offers all to the socket once and drops what it took. Returns what sendmsg does.
  ssize_t Send(int fd);

  /// The next bytes as one piece: at least as many as `room` has, or all. They stay where they lie
  /// if they are one piece already, and are copied to `room` otherwise. A later call returns no
  /// fewer, unless some were dropped meanwhile.
  [[nodiscard]] std::string_view Gather(std::span<char> room) const;
  /// Removes the next bytes, which were sent.
  void Drop(std::size_t size);

 private:
  /// Up to this size copying is cheaper than an entry of its own.
  static constexpr std::size_t kCopyBytesMax = 4096;
  /// An idle connection keeps no more.
  static constexpr std::size_t kIdleBytesMax = 4096;
  /// A buffer that outgrows that takes this size at once.
  static constexpr std::size_t kBusyBytesMin = std::size_t{32} * 1024;

  struct Piece {
    std::shared_ptr<char[]> owner;  // null: the bytes lie in `copied_`
    const char* data = nullptr;
    std::size_t size = 0;
  };

  /// The bytes of a piece. `copied_at` is where the copied ones begin, and moves behind them.
  [[nodiscard]] std::string_view View(const Piece& piece, std::size_t* copied_at) const;
  /// Frees what was sent, while more is waiting.
  void Compact();

  std::vector<Piece> pieces_;
  std::string copied_;
  std::size_t first_ = 0;      // of the pieces that are left
  std::size_t copied_at_ = 0;  // where in `copied_` the next copied piece begins
  std::size_t size_ = 0;
};

}  // namespace sluice::net
