// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice tasks create|list|show|run|delete`, through the public API of a running server. For dead
// letters see dead_letters.h.
//
// Threading: blocks the calling thread.

#include <CLI/CLI.hpp>
#include <optional>
#include <string>
#include <vector>

#include "cli/common/exit_code.h"
#include "cli/common/short_names.h"
#include "cli/remote/task_listing.h"

namespace sluice::cli {

class TaskCommands {
 public:
  struct NewTask {
    std::string url;
    std::string method = "POST";
    std::vector<std::string> headers;  // NAME: VALUE
    std::string body;                  // a text, @FILE or -
    std::string raw_body;
    std::optional<std::string> body_file;
    std::string delay;
    std::string schedule_time;
    std::string dispatch_deadline;
    std::string oidc_account;
    std::string oidc_audience;
    std::string oauth_account;
    std::string oauth_scope;
    std::string id;  // empty: the server chooses
  };

  /// Adds the subcommands to `tasks`. This must outlive the parser.
  void AddTo(CLI::App* tasks);
  [[nodiscard]] bool is_chosen() const;
  CommandResult Run() const;

 private:
  void AddCreate(CLI::App* tasks);
  CommandResult Create(const std::string& queue) const;
  CommandResult Show(const std::string& task) const;
  /// `missing` is the error of the public API, which knows no task that has ended.
  CommandResult ShowEnded(const std::string& task, const Status& missing) const;
  CommandResult RunNow(const std::vector<std::string>& tasks) const;

  CLI::App* create_ = nullptr;
  CLI::App* list_ = nullptr;
  CLI::App* show_ = nullptr;
  CLI::App* run_ = nullptr;
  CLI::App* delete_ = nullptr;
  std::string server_;
  ShortNames names_;
  std::string queue_;
  std::vector<std::string> tasks_;
  NewTask new_;
  TaskListing listing_;
  bool is_json_ = false;
};

}  // namespace sluice::cli
