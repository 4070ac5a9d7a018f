// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice work` manages a queue of keys in a folder or a bucket, without a server (lib/workqueue).

#include <string>
#include <vector>

#include "cli/common/registry.h"

namespace sluice::cli {

void AddWorkCommands(Registry& registry);

// These add further verbs to the group `work`. Once the arguments are parsed, `stores` holds the
// values of --store, which all verbs have.
void AddWorkDeleteCommand(Registry& work, const std::vector<std::string>* stores);
void AddWorkDispatchCommand(Registry& work, const std::vector<std::string>* stores);
void AddWorkReceiveCommand(Registry& work, const std::vector<std::string>* stores);
void AddWorkRunCommand(Registry& work, const std::vector<std::string>* stores);

}  // namespace sluice::cli
