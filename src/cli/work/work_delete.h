// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice work delete`: removes keys in all their states.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "cli/common/exit_code.h"

namespace sluice::cli {

struct WorkDeleteFlags {
  std::vector<std::string> keys;
  bool is_forced = false;
  bool is_json = false;
};

void AddWorkDeleteFlags(CLI::App* command, WorkDeleteFlags* flags);
CommandResult RunWorkDelete(const std::vector<std::string>& stores, const WorkDeleteFlags& flags);

}  // namespace sluice::cli
