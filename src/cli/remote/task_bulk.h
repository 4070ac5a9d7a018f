// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice tasks bulk replay|redrive|expedite|delete`: selects tasks, shows their number, and then
// applies the action to exactly these tasks, batch by batch.
//
// Threading: blocks the calling thread.

#include "cli/common/exit_code.h"
#include "cli/remote/selection_flags.h"
#include "responses/tasks.h"

namespace sluice::cli {

struct BulkAction;

class BulkCommands {
 public:
  /// Adds `bulk` with its subcommands to `tasks`. This must outlive the parser.
  void AddTo(CLI::App* tasks);
  [[nodiscard]] bool is_chosen() const { return action_ != nullptr; }
  CommandResult Run() const;

 private:
  struct Batches {
    std::vector<std::vector<std::string>> ids;
    std::uint64_t count = 0;
    std::uint64_t skipped = 0;  // of these, as far as the server can tell in advance
  };

  StatusOr<Batches> Select(nlohmann::json request) const;
  /// `total` has what was done, also after an error.
  Status Apply(const std::string& queue, const Batches& batches,
               responses::TasksChanged* total) const;
  StatusOr<responses::TasksChanged> ApplyBatch(nlohmann::json request) const;
  void Report(std::uint64_t selected, const responses::TasksChanged& total) const;

  const BulkAction* action_ = nullptr;
  SelectionFlags selection_;
  std::string server_;
  /// The default is constant, so that repeating an interrupted command duplicates nothing.
  std::string replay_id_ = "1";
  bool is_all_ = false;
  bool is_confirmed_ = false;
  bool is_dry_run_ = false;
  bool is_json_ = false;
};

}  // namespace sluice::cli
