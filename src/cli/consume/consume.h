// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice consume`: each message of a subscription starts a new process (program.h), with the data
// on its standard input.
//
// After SIGTERM, SIGINT or SIGHUP, it has the grace period to handle the messages that it holds.
// Commands still running then get SIGTERM, and SIGKILL after another grace period. A second signal
// kills them immediately.

#include <stop_token>
#include <string>
#include <vector>

#include "cli/common/registry.h"
#include "cli/programs/program.h"
#include "sluice/consumer/message.h"
#include "sluice/consumer/outcome.h"

namespace sluice::cli {

void AddConsumeCommand(Registry& registry);

/// Runs the program for a message. `later`: the delay after exit code 75. `stop`: see ProgramRun.
consumer::Outcome RunForMessage(const Program& program, Duration later,
                                const consumer::Message& message, const std::stop_token& stop);

/// The environment variables that pass a message's metadata to the command.
std::vector<std::string> VariablesOf(const consumer::Message& message);

}  // namespace sluice::cli
