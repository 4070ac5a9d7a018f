// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice consume`: each message of a subscription starts a new process (program.h), with the data
// on its standard input.
//
// After SIGTERM, SIGINT or SIGHUP, it has the grace period to handle the messages that it holds.
// Commands still running then get SIGTERM, and SIGKILL after another grace period. A second signal
// kills them immediately.

#include <CLI/CLI.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/common/exit_code.h"
#include "cli/common/short_names.h"
#include "cli/programs/failure_flags.h"
#include "cli/programs/program.h"
#include "sluice/consumer/message.h"
#include "sluice/consumer/outcome.h"
#include "sluice/consumer/settings.h"

namespace sluice::cli {

/// Runs the program for a message. `later`: the delay after exit code 75. `stop`: see ProgramRun.
consumer::Outcome RunForMessage(const Program& program, Duration later,
                                const consumer::Message& message, const std::stop_token& stop);

/// The environment variables that pass a message's metadata to the command.
std::vector<std::string> VariablesOf(const consumer::Message& message);

class ConsumeCommand {
 public:
  /// This must outlive the parser.
  void AddTo(CLI::App* app);
  [[nodiscard]] bool is_chosen() const { return command_ != nullptr && command_->parsed(); }
  CommandResult Run() const;

 private:
  StatusOr<consumer::HandlerSettings> Settings(Duration later) const;
  /// The value of --idle; infinite without --until-empty.
  StatusOr<Duration> IdleTime(bool is_google) const;

  CLI::App* command_ = nullptr;
  ShortNames names_;
  std::string server_;
  std::string subscription_;
  std::vector<std::string> words_;
  std::size_t workers_ = 1;
  int attempts_max_ = 0;
  std::string dead_letter_;
  std::string topic_;
  std::optional<std::int64_t> messages_max_;
  std::string lease_ = "1m";
  std::string lease_max_ = "1h";
  std::string later_ = "30s";
  std::string backoff_ = "1s";
  std::string grace_ = "10s";
  std::string timeout_ = "0";
  bool stops_when_empty_ = false;
  FailureFlags failures_;
  std::string idle_;
};

}  // namespace sluice::cli
