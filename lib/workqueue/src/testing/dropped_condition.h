// SPDX-License-Identifier: Apache-2.0
#pragma once

// Removes one kind of condition from all calls of a test, as if the queue did not set it. With the
// variable SLUICE_DROPPED_CONDITION, tests/workqueue/conditions_test.py proves that tests notice.
//
// Threading: any thread.

#include <cstdlib>
#include <string_view>

#include "sluice/workqueue/object_store.h"

namespace sluice::workqueue {

[[nodiscard]] inline bool IsDropped(std::string_view condition) {
  static const char* const dropped =
      // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the variables
      std::getenv("SLUICE_DROPPED_CONDITION");  // tidy: allow(banned-call) only for tests
  return dropped != nullptr && dropped == condition;
}

[[nodiscard]] inline ObjectVersion WithoutDropped(ObjectVersion version,
                                                  std::string_view generation,
                                                  std::string_view metageneration) {
  if (IsDropped(generation)) version.generation = 0;
  if (IsDropped(metageneration)) version.metageneration = 0;
  return version;
}

[[nodiscard]] inline CopyRequest WithoutDropped(CopyRequest request) {
  request.source_version = WithoutDropped(request.source_version, "copy-source-generation",
                                          "copy-source-metageneration");
  if (IsDropped("copy-destination-absent")) request.must_be_new = false;
  return request;
}

}  // namespace sluice::workqueue
