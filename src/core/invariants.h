// SPDX-License-Identifier: Apache-2.0
#pragma once

// Collects the result of a state machine's Verify: the first invariant that does not hold.
//
// Threading: a value.

#include <string_view>

#include "sluice/status.h"

namespace sluice::core {

class Invariants {
 public:
  /// `statement` says what must hold, and must outlive this object.
  void Require(bool holds, std::string_view statement) {
    if (!holds && ok()) broken_ = statement;
  }

  [[nodiscard]] bool ok() const { return broken_.empty(); }
  /// Errors: INTERNAL, with `subject` and the statement.
  [[nodiscard]] Status Result(std::string_view subject) const {
    return ok() ? Status() : Internal("{} violates the invariant that {}", subject, broken_);
  }

 private:
  std::string_view broken_;
};

}  // namespace sluice::core
