// SPDX-License-Identifier: Apache-2.0
#pragma once

// The rules of object_store.h that the stores of this library share.
//
// Pure functions; any thread.

#include "sluice/workqueue/object_store.h"

namespace sluice::workqueue {

/// Applies `change`, which makes a new metageneration.
inline void ApplyChange(const MetadataChange& change, Object* object) {
  for (const auto& [name, value] : change) {
    if (value) {
      object->metadata[name] = *value;
    } else {
      object->metadata.erase(name);
    }
  }
  ++object->version.metageneration;
}

/// The error for an object that exists in `version` but not as `wanted`.
inline Status CheckVersion(const std::string& name, ObjectVersion version, ObjectVersion wanted) {
  if (Matches(version, wanted)) return absl::OkStatus();
  return FailedPrecondition("{}: the object is at generation {}.{}, not {}.{}", name,
                            version.generation, version.metageneration, wanted.generation,
                            wanted.metageneration);
}

/// CheckVersion for the source of a copy, where a generation that was replaced does not exist.
inline Status CheckSource(const std::string& name, ObjectVersion version, ObjectVersion wanted) {
  if (!Matches(version, {.generation = wanted.generation})) {
    return NotFound("{}: generation {} does not exist", name, wanted.generation);
  }
  return CheckVersion(name, version, wanted);
}

inline Status Missing(const std::string& name) { return NotFound("{} does not exist", name); }
inline Status Taken(const std::string& name) { return AlreadyExists("{} exists", name); }
inline Status DestinationTaken(const std::string& name) {
  return FailedPrecondition("{} exists", name);
}

}  // namespace sluice::workqueue
