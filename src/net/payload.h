// SPDX-License-Identifier: Apache-2.0
#pragma once

// An immutable buffer that is sent without copying. The frames that carry parts of it share it.
//
// Threading: a value belongs to one thread at a time; copies may be on several.

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace sluice::net {

struct Payload {
  std::shared_ptr<char[]> bytes;
  std::size_t size = 0;

  /// Allocates `size` uninitialised bytes.
  [[nodiscard]] static Payload OfSize(std::size_t size) {
    return {std::make_shared_for_overwrite<char[]>(size), size};
  }
  /// Takes ownership of the text without copying it.
  [[nodiscard]] static Payload Of(std::string text) {
    const auto owner = std::make_shared<std::string>(std::move(text));
    return {std::shared_ptr<char[]>(owner, owner->data()), owner->size()};
  }
  [[nodiscard]] std::string_view view() const { return {bytes.get(), size}; }
};

}  // namespace sluice::net
