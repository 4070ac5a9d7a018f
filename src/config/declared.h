// SPDX-License-Identifier: Apache-2.0
#pragma once

// What all declarations of resources have in common. Plain values.

#include <string>

namespace sluice::config {

struct Declared {
  /// The declared settings as text, so that a cluster notices when they change.
  std::string source;
  /// A cluster has applied this very text. That counts if the record of its settings is missing.
  bool was_applied = false;
  /// The entry has left the file since this node read it, so its resource is not created again.
  bool is_withdrawn = false;
};

}  // namespace sluice::config
