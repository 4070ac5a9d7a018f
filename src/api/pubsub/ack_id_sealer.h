// SPDX-License-Identifier: Apache-2.0
#pragma once

// Seals the acknowledgement ids (ack_id) of Pub/Sub with a message authentication code, so that
// clients can only use ids that this server has issued.
//
// An id is the base64url encoding of 36 bytes:
//
//   subscription  8   incarnation of the subscription (all numbers are little endian)
//   sequence      8   sequence of the message
//   generation    8   generation of its lease
//   seal         12   first bytes of the AES-128-CBC-MAC of the other fields and 8 zeros
//
// CBC-MAC is secure because all inputs have the same length, and costs only two AES blocks. The key
// is derived from Engine::identity_key, which is stored with the data, so ids remain valid after a
// restart.
//
// Threading: thread-safe. Failure: INVALID_ARGUMENT for an id with an invalid seal.

#include <array>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/messages/delivery_types.h"
#include "sluice/status.h"

namespace sluice::api {

class AckIdSealer {
 public:
  /// Ids that were sealed with an equal key can be opened.
  explicit AckIdSealer(std::uint64_t key) : read_key_([key] { return key; }) {}
  /// Calls `read_key` once, when the first id is sealed or opened.
  explicit AckIdSealer(std::function<std::uint64_t()> read_key) : read_key_(std::move(read_key)) {}

  static constexpr std::size_t kIdLength = 48;

  [[nodiscard]] std::string Seal(const core::AckId& id) const;
  /// The same without an allocation: writes kIdLength characters.
  void SealTo(const core::AckId& id, char* out) const;
  [[nodiscard]] StatusOr<core::AckId> Open(std::string_view text) const;
  /// Opens the ids of a request. An invalid one becomes an empty id, so that the engine processes
  /// the others and reports an error for this one.
  template <typename Texts>
  [[nodiscard]] std::vector<core::AckId> OpenAll(const Texts& texts) const {
    std::vector<core::AckId> ids;
    ids.reserve(static_cast<std::size_t>(texts.size()));
    for (const std::string& text : texts) ids.push_back(Open(text).value_or(core::AckId()));
    return ids;
  }

 private:
  static constexpr std::size_t kSealBytes = 12;
  [[nodiscard]] std::array<unsigned char, 16> SealOf(const unsigned char* token) const;

  using Key = std::array<unsigned char, 16>;
  /// Derived when it is first needed, since a start would wait for OpenSSL to initialise.
  [[nodiscard]] const Key& DerivedKey() const;

  const std::function<std::uint64_t()> read_key_;
  mutable std::once_flag is_derived_;
  mutable Key key_{};  // set by DerivedKey
};

}  // namespace sluice::api
