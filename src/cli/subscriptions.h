// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice subscriptions`: creates, lists, shows and deletes subscriptions, and shows the messages
// of their backlogs without leasing them, through the APIs of a running server.
//
// Threading: blocks the calling thread.

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "cli/exit_code.h"
#include "cli/resources.h"
#include "cli/short_names.h"

namespace sluice::cli {

class SubscriptionCommands {
 public:
  /// Adds `subscriptions` with its subcommands. This must outlive the parser.
  void AddTo(CLI::App* app);
  [[nodiscard]] bool is_chosen() const { return command_ != nullptr && command_->parsed(); }
  CommandResult Run() const;

 private:
  struct Settings {
    std::string topic;
    std::string filter;
    std::string ack_deadline;
    std::string push_endpoint;
    std::string dead_letter_topic;
    std::optional<int> attempts_max;
    bool is_ordered = false;
    bool is_exactly_once = false;
  };

  void AddCreate();
  [[nodiscard]] StatusOr<nlohmann::json> NewSubscription() const;
  CommandResult Create(const std::vector<std::string>& names) const;
  CommandResult List() const;
  CommandResult Peek(const std::string& subscription) const;

  CLI::App* command_ = nullptr;
  CLI::App* create_ = nullptr;
  CLI::App* show_ = nullptr;
  CLI::App* delete_ = nullptr;
  CLI::App* list_ = nullptr;
  CLI::App* peek_ = nullptr;
  std::string server_;
  ShortNames names_;
  std::string project_;
  std::vector<std::string> subscriptions_;
  Settings new_;
  std::string after_;
  std::uint64_t limit_ = kUnlimited;
  int count_max_ = 10;
  bool is_json_ = false;
};

}  // namespace sluice::cli
