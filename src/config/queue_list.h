// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the list `queues` of the configuration file.
//
// Threading: one thread. Failure: errors are added to the reader.

#include <vector>

#include "config/queue_declaration.h"
#include "config/yaml_reader.h"

namespace sluice::config {

/// Entries without a valid name are left out.
std::vector<QueueDeclaration> ReadQueueList(const YAML::Node& list, YamlReader* reader);

}  // namespace sluice::config
