// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice work`: a queue of keys in a folder or a bucket, without a server (lib/workqueue).

#include <CLI/CLI.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/work/work_delete.h"
#include "cli/work/work_dispatch.h"
#include "cli/work/work_receive.h"
#include "cli/work/work_run.h"

namespace sluice::cli {

class WorkCommands {
 public:
  /// This must outlive the parser.
  void AddTo(CLI::App* app);
  [[nodiscard]] bool is_chosen() const { return work_ != nullptr && work_->parsed(); }
  CommandResult Run() const;

 private:
  CommandResult Enqueue() const;
  CommandResult List() const;
  CommandResult Get() const;
  CommandResult Requeue() const;
  CommandResult Revive() const;
  CommandResult Depth() const;

  CLI::App* work_ = nullptr;
  CLI::App* enqueue_ = nullptr;
  CLI::App* list_ = nullptr;
  CLI::App* get_ = nullptr;
  CLI::App* requeue_ = nullptr;
  CLI::App* revive_ = nullptr;
  CLI::App* delete_ = nullptr;
  CLI::App* depth_ = nullptr;
  CLI::App* run_ = nullptr;
  CLI::App* receive_ = nullptr;
  CLI::App* dispatch_ = nullptr;
  std::vector<std::string> stores_;
  std::vector<std::string> keys_;
  std::int64_t priority_ = 0;
  std::string delay_;
  std::string state_;
  std::uint64_t limit_ = kUnlimited;
  bool is_json_ = false;
  bool is_forced_ = false;
  bool has_all_ = false;
  WorkDeleteFlags delete_flags_;
  WorkRunFlags run_flags_;
  WorkReceiveFlags receive_flags_;
  WorkDispatchFlags dispatch_flags_;
};

}  // namespace sluice::cli
