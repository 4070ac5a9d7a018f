// SPDX-License-Identifier: Apache-2.0
#pragma once

// Collects the result of a state machine's Verify: the first invariant that does not hold.
//
// Threading: a plain value without locks.

#include <string_view>

#include "sluice/status.h"

namespace sluice {

class Invariants {
 public:
  /// Records `statement` as violated if `holds` is false and no earlier check has failed. The
  /// statement describes what must hold, and its text must outlive this object.
  void Require(bool holds, std::string_view statement) {
    if (!holds && ok()) broken_ = statement;
  }

  [[nodiscard]] bool ok() const { return broken_.empty(); }
  /// Returns OK if every check has passed.
  /// Errors: INTERNAL, with a message that names `subject` and the first violated statement.
  [[nodiscard]] Status Result(std::string_view subject) const {
    return ok() ? Status() : Internal("{} violates the invariant that {}", subject, broken_);
  }

 private:
  std::string_view broken_;
};

}  // namespace sluice
