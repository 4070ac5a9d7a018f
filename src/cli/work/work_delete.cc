// SPDX-License-Identifier: Apache-2.0

// `sluice work delete`: removes keys in all their states.

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <string>
#include <string_view>
#include <vector>

#include "cli/common/exit_code.h"
#include "cli/common/input_lines.h"
#include "cli/common/output.h"
#include "cli/common/terminal.h"
#include "cli/work/commands.h"
#include "sluice/workqueue/open_queue.h"

namespace sluice::cli {
namespace {

struct WorkDeleteFlags {
  std::vector<std::string> keys;
  bool is_forced = false;
  bool is_json = false;
};

/// Prints the result. Returns an error of the whole store, which would also affect the other keys.
Status DeleteOneKey(workqueue::WorkQueue& queue, const std::string& key,
                    const WorkDeleteFlags& flags, ExitCode* code) {
  using IfLeased = workqueue::WorkQueue::IfLeased;
  const Status status = queue.Delete(key, flags.is_forced ? IfLeased::kDelete : IfLeased::kFail);
  if (status.ok() && flags.is_json) {
    PrintJson({{"key", key}, {"deleted", true}});
  } else if (status.ok()) {
    PrintLine("{}: deleted", key);
  } else if (absl::IsFailedPrecondition(status)) {
    *code =
        Fail(FailedPrecondition("{}; use --force to delete it and end its run", Message(status)));
  } else if (absl::IsNotFound(status) || absl::IsInvalidArgument(status) ||
             absl::IsAborted(status)) {
    *code = Fail(status);
  } else {
    return {status.code(), fmt::format("{}; stopped at key {}", Message(status), key)};
  }
  return absl::OkStatus();
}

CommandResult RunWorkDelete(const std::vector<std::string>& stores, const WorkDeleteFlags& flags) {
  SLUICE_ASSIGN_OR_RETURN(const auto open, workqueue::OpenQueue::Open(
                                               stores, workqueue::OpenQueue::Missing::kFail, {}));
  ExitCode code = ExitCode::kOk;
  const auto delete_key = [&](std::string_view key) {
    return DeleteOneKey(open->queue(), std::string(key), flags, &code);
  };
  if (flags.keys == std::vector<std::string>{"-"}) {
    SLUICE_RETURN_IF_ERROR(ReadInputKeys(delete_key, [] {
      std::fflush(stdout);
      return absl::OkStatus();
    }));
  } else {
    for (const std::string& key : flags.keys) SLUICE_RETURN_IF_ERROR(delete_key(key));
  }
  return code;
}

}  // namespace

void AddWorkDeleteCommand(Registry& work, const std::vector<std::string>* stores) {
  auto* const flags = work.Make<WorkDeleteFlags>();
  CLI::App* const command = work.Add("delete", "Delete keys that are queued or dead letters.",
                                     [stores, flags] { return RunWorkDelete(*stores, *flags); });
  command->add_option("KEY", flags->keys, "Keys, or - to read one per line from standard input")
      ->required();
  command->add_flag("--force", flags->is_forced,
                    "Also delete keys that are in progress, which ends their runs");
  command->add_flag("--json", flags->is_json, "Print JSON, one object per line");
}

}  // namespace sluice::cli
