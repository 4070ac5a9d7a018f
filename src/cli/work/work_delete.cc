// SPDX-License-Identifier: Apache-2.0

// `sluice work delete`: removes keys in all their states.

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <atomic>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/counted.h"
#include "cli/common/exit_code.h"
#include "cli/common/input_lines.h"
#include "cli/common/output.h"
#include "cli/common/terminal.h"
#include "cli/work/commands.h"
#include "cli/work/work_keys.h"
#include "sluice/workqueue/open_queue.h"

namespace sluice::cli {
namespace {

struct WorkDeleteFlags {
  std::vector<std::string> keys;
  bool is_forced = false;
  bool is_json = false;
};

/// Whether a deletion failed for a reason that would also affect the other keys.
bool IsErrorOfStore(const Status& status) {
  return !status.ok() && !absl::IsFailedPrecondition(status) && !absl::IsNotFound(status) &&
         !absl::IsInvalidArgument(status) && !absl::IsAborted(status);
}

/// Deletes keys and prints the results. After an error of the store, it starts no further key.
class KeyDeleter {
 public:
  KeyDeleter(workqueue::OpenQueue* open, const WorkDeleteFlags* flags)
      : open_(*open), flags_(*flags) {}

  /// Returns an error of the store, which says at which key to resume.
  Status DeleteAll(const std::vector<std::string>& keys) {
    ForEachKey(
        keys, open_.store().calls_max(), [this](const std::string& key) { return Delete(key); },
        [this](const std::string& key, const Status& status) { Report(key, status); });
    if (!first_unfinished_) return absl::OkStatus();
    std::string text(Message(store_error_));
    if (later_deleted_ > 0) text += "; already deleted " + Counted(later_deleted_, "later key");
    return WithMessage(store_error_,
                       fmt::format("{}; stopped at key {}", text, *first_unfinished_));
  }
  [[nodiscard]] ExitCode code() const { return code_; }

 private:
  /// Runs on any thread. Returns CANCELLED for a key that it has not started.
  Status Delete(const std::string& key) {
    using IfLeased = workqueue::WorkQueue::IfLeased;
    if (has_store_failed_) return absl::CancelledError();
    Status status =
        open_.queue().Delete(key, flags_.is_forced ? IfLeased::kDelete : IfLeased::kFail);
    if (IsErrorOfStore(status)) has_store_failed_ = true;
    return status;
  }

  void Report(const std::string& key, const Status& status) {
    if (status.ok()) {
      if (flags_.is_json) PrintJson({{"key", key}, {"deleted", true}});
      if (!flags_.is_json) PrintLine("{}: deleted", key);
      if (first_unfinished_) ++later_deleted_;
    } else if (IsErrorOfStore(status)) {
      if (!first_unfinished_) first_unfinished_ = key;
      if (absl::IsCancelled(store_error_)) store_error_ = status;
    } else if (absl::IsFailedPrecondition(status)) {
      code_ =
          Fail(FailedPrecondition("{}; use --force to delete it and end its run", Message(status)));
    } else {
      code_ = Fail(status);
    }
  }

  workqueue::OpenQueue& open_;
  const WorkDeleteFlags& flags_;
  std::atomic<bool> has_store_failed_ = false;
  Status store_error_ = absl::CancelledError();  // until a key that was started reports one
  std::optional<std::string> first_unfinished_;
  std::size_t later_deleted_ = 0;  // keys after the first unfinished one
  ExitCode code_ = ExitCode::kOk;
};

Status DeleteInputKeys(KeyDeleter* deleter) {
  std::vector<std::string> keys;
  const auto take = [&keys](std::string_view key) {
    keys.emplace_back(key);
    return absl::OkStatus();
  };
  const auto flush = [&] { return deleter->DeleteAll(std::exchange(keys, {})); };
  Status read = ReadInputKeys(take, flush);
  SLUICE_RETURN_IF_ERROR(flush());  // the lines before one that could not be read
  return read;
}

CommandResult RunWorkDelete(const std::vector<std::string>& stores, const WorkDeleteFlags& flags) {
  SLUICE_ASSIGN_OR_RETURN(const auto open, workqueue::OpenQueue::Open(
                                               stores, workqueue::OpenQueue::Missing::kFail, {}));
  KeyDeleter deleter(&*open, &flags);
  SLUICE_RETURN_IF_ERROR(flags.keys == std::vector<std::string>{"-"}
                             ? DeleteInputKeys(&deleter)
                             : deleter.DeleteAll(flags.keys));
  return deleter.code();
}

}  // namespace

void AddWorkDeleteCommand(Registry& work, const std::vector<std::string>* stores) {
  auto* const flags = work.Make<WorkDeleteFlags>();
  CLI::App* const command =
      OnlyReportsItsWork(work.Add("delete", "Delete keys that are queued or dead letters.",
                                  [stores, flags] { return RunWorkDelete(*stores, *flags); }));
  command->add_option("KEY", flags->keys, "Keys, or - to read one per line from standard input")
      ->required();
  command->add_flag("--force", flags->is_forced,
                    "Also delete keys that are in progress, which ends their runs");
  command->add_flag("--json", flags->is_json, "Print JSON, one object per line");
}

}  // namespace sluice::cli
