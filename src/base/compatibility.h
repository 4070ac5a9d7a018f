// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides what happens where Sluice is more permissive than Google's services. By default such a
// request is served and reported. In strict mode (`--strict`) it is handled as Google handles it.
//
// Threading: an immutable value; any thread. Ownership: the observer must outlive all copies.

#include <string_view>

#include "sluice/status.h"

namespace sluice {

class Compatibility {
 public:
  class Observer {
   public:
    virtual ~Observer() = default;
    /// Called for each occurrence, on any thread including the lane; must not block. `rule` is a
    /// string literal. `reason` contains no body, header value or token.
    virtual void OnWouldRefuse(std::string_view rule, std::string_view reason) = 0;
    virtual void OnWouldDiffer(std::string_view rule, std::string_view reason) = 0;
  };

  /// Permissive, and reports nothing.
  Compatibility() = default;
  explicit Compatibility(bool is_strict, Observer* observer = nullptr)
      : is_strict_(is_strict), observer_(observer) {}

  [[nodiscard]] bool is_strict() const { return is_strict_; }

  /// For a request that Google refuses with `refusal`. Returns `refusal` in strict mode; otherwise
  /// reports it and returns OK. An OK `refusal` is returned as it is.
  Status Refuse(std::string_view rule, Status refusal) const {
    if (is_strict_ || refusal.ok()) return refusal;
    if (observer_ != nullptr) observer_->OnWouldRefuse(rule, Message(refusal));
    return {};
  }

  /// For a request that Google accepts, but of which it drops, ignores or reroutes a part. Returns
  /// true if the caller must do the same; otherwise reports `reason`.
  [[nodiscard]] bool Follow(std::string_view rule, std::string_view reason) const {
    if (!is_strict_ && observer_ != nullptr) observer_->OnWouldDiffer(rule, reason);
    return is_strict_;
  }

 private:
  bool is_strict_ = false;
  Observer* observer_ = nullptr;
};

}  // namespace sluice
