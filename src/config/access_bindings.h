// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads `access.bindings` of the configuration file: who has which role on which resources.
//
// Threading: one thread. Failure: errors go to the reader, with their position.

#include <string>
#include <vector>

#include "access/policy.h"
#include "config/yaml_reader.h"

namespace sluice::config {

inline constexpr std::string_view kAccessBindingsKey = "access.bindings";

/// Without errors in the reader, each binding is valid.
std::vector<access::Binding> ReadAccessBindings(const YAML::Node& list, YamlReader* reader);

}  // namespace sluice::config
