// SPDX-License-Identifier: Apache-2.0
#pragma once

// The commands that run a server or prepare its files. Each function adds its commands to the
// registry.
//
// Threading: a command blocks the calling thread.

#include "cli/common/registry.h"

namespace sluice::cli {

void AddRestoreCommand(Registry& registry);
void AddSecretCommands(Registry& registry);
void AddServeCommand(Registry& registry);
void AddTokenCommands(Registry& registry);

}  // namespace sluice::cli
