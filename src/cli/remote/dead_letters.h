// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice tasks dead-letters`: lists, groups, shows, redrives and deletes tasks whose retries are
// exhausted, through the admin API of a running server.
//
// Threading: blocks the calling thread.

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/short_names.h"
#include "cli/remote/dead_letter_choice.h"

namespace sluice::cli {

/// Prints a dead letter with its request and attempts.
Status ShowDeadLetter(const std::string& server, const std::string& queue, const std::string& id,
                      bool is_json);

class DeadLetterCommands {
 public:
  struct Selection {
    LetterNames names;
    std::string search;
    std::string group;
    std::string ended_from;
    std::string ended_before;
    std::optional<int> last_status;
    bool is_all = false;
  };

  /// Adds `dead-letters` with its subcommands to `tasks`. This must outlive the parser.
  void AddTo(CLI::App* tasks);
  [[nodiscard]] bool is_chosen() const { return command_ != nullptr && command_->parsed(); }
  CommandResult Run() const;

 private:
  void AddNames(CLI::App* command);
  void AddFilters(CLI::App* command);
  [[nodiscard]] std::string Queue() const { return names_.Queue(queue_); }
  /// The request with the queue and the filters.
  [[nodiscard]] StatusOr<nlohmann::json> FilterRequest() const;
  [[nodiscard]] StatusOr<LetterChoice> Choose() const;
  CommandResult List(const nlohmann::json& request) const;
  CommandResult Groups(const nlohmann::json& request) const;
  CommandResult Change(const nlohmann::json& request) const;

  CLI::App* command_ = nullptr;
  CLI::App* list_ = nullptr;
  CLI::App* groups_ = nullptr;
  CLI::App* show_ = nullptr;
  CLI::App* redrive_ = nullptr;
  CLI::App* delete_ = nullptr;
  std::string server_;
  ShortNames names_;
  std::string queue_;
  std::uint64_t limit_ = kUnlimited;
  bool is_json_ = false;
  Selection selection_;
};

}  // namespace sluice::cli
