// SPDX-License-Identifier: Apache-2.0
#pragma once

// What all declarations of resources have in common. Plain values.

#include <string>

namespace sluice::config {

struct Declared {
  /// The declared settings as text, so that a cluster notices when they change.
  std::string source;
  /// An existing resource keeps its settings and its state.
  bool only_creates = false;
};

}  // namespace sluice::config
