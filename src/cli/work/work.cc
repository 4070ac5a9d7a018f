// SPDX-License-Identifier: Apache-2.0

// `sluice work`: a queue of keys in a folder or a bucket, without a server (lib/workqueue).

#include <CLI/CLI.hpp>
#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/input_lines.h"
#include "cli/common/output.h"
#include "cli/common/terminal.h"
#include "cli/work/commands.h"
#include "cli/work/work_keys.h"
#include "sluice/workqueue/key_metadata.h"
#include "sluice/workqueue/open_queue.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;
using workqueue::KeyState;
using workqueue::NewKey;
using workqueue::Object;
using workqueue::WorkQueue;
using MissingFolder = workqueue::FolderStore::Missing;

constexpr std::array<std::string_view, 3> kStateNames = {"queued", "in-progress", "dead-letter"};

std::string_view NameOf(KeyState state) { return kStateNames.at(static_cast<std::size_t>(state)); }

/// When the key may run, started to run, or became a dead letter.
Time TimeOf(KeyState state, const Object& object) {
  if (state == KeyState::kDeadLetter) return workqueue::FailedTimeOf(object);
  if (state == KeyState::kInProgress) return object.created;
  return std::max(workqueue::NotBeforeOf(object.metadata), object.created);
}

std::string TimeText(Time time) { return workqueue::FormatWholeSeconds(time); }

Json JsonOf(KeyState state, const Object& object) {
  Json json = {{"key", workqueue::KeyOf(object.name)},
               {"state", NameOf(state)},
               {"priority", workqueue::PriorityOf(object.metadata)},
               {"attempts", workqueue::AttemptsOf(object.metadata)},
               {"time", TimeText(TimeOf(state, object))},
               {"metadata", object.metadata}};
  const auto reason = object.metadata.find(workqueue::kFailureReason);
  if (reason != object.metadata.end()) json["reason"] = reason->second;
  return json;
}

void PrintKeyRow(KeyState state, const Object& object) {
  PrintLine("{:<11} {:>8} {:>8} {:<20} {}", NameOf(state), workqueue::PriorityOf(object.metadata),
            workqueue::AttemptsOf(object.metadata), TimeText(TimeOf(state, object)),
            workqueue::KeyOf(object.name));
}

/// Whether the error would also affect the remaining keys.
bool AffectsWholeStore(const Status& status) {
  if (absl::IsResourceExhausted(status)) return workqueue::IsStoreFull(status);
  return !absl::IsInvalidArgument(status) && !absl::IsAborted(status);
}

/// Queues keys in groups, each in one commit. Errors of single keys are printed; an error of the
/// whole store is returned, and says how far the input got.
class Enqueuer {
 public:
  Enqueuer(WorkQueue* queue, workqueue::EnqueueOptions options)
      : queue_(*queue), options_(options) {}

  Status Add(std::string_view key) {
    keys_.push_back({std::string(key), options_});
    return keys_.size() == kGroupMax ? Flush() : absl::OkStatus();
  }
  Status Flush() {
    const std::vector<NewKey> keys = std::exchange(keys_, {});
    const std::vector<Status> results = queue_.EnqueueAll(keys);
    std::optional<std::size_t> stopped_at;
    for (std::size_t i = 0; i < results.size(); ++i) {
      if (results[i].ok()) {
        ++stored_;
      } else if (!AffectsWholeStore(results[i])) {
        PrintError("key {}: {}", keys[i].key, Message(results[i]));
        code_ = ExitCode::kFailure;
      } else if (!stopped_at) {
        stopped_at = i;
      }
    }
    if (!stopped_at) return absl::OkStatus();
    const Status& error = results[*stopped_at];
    return WithMessage(error,
                       fmt::format("{}; {} {} stored; stopped at key {}", Message(error), stored_,
                                   stored_ == 1 ? "key was" : "keys were", keys[*stopped_at].key));
  }
  [[nodiscard]] ExitCode code() const { return code_; }

 private:
  static constexpr std::size_t kGroupMax = 500;

  WorkQueue& queue_;
  const workqueue::EnqueueOptions options_;
  std::vector<NewKey> keys_;
  std::uint64_t stored_ = 0;
  ExitCode code_ = ExitCode::kOk;
};

Status EnqueueLines(Enqueuer* enqueuer) {
  Status read = ReadInputKeys([enqueuer](std::string_view key) { return enqueuer->Add(key); },
                              [enqueuer] { return enqueuer->Flush(); });
  SLUICE_RETURN_IF_ERROR(enqueuer->Flush());  // the lines before one that could not be read
  return read;
}

Status EnqueueArguments(const std::vector<std::string>& keys, Enqueuer* enqueuer) {
  for (const std::string& key : keys) SLUICE_RETURN_IF_ERROR(enqueuer->Add(key));
  return enqueuer->Flush();
}

/// Calls `each` with all objects in `state` by name, while it returns true.
Status ForEach(workqueue::ObjectStore& store, KeyState state,
               const std::function<bool(const Object&)>& each) {
  workqueue::ListRequest request = {.prefix = std::string(workqueue::PrefixOf(state))};
  for (;;) {
    SLUICE_ASSIGN_OR_RETURN(const workqueue::ListPage page, store.List(request));
    for (const Object& object : page.objects) {
      if (!each(object)) return absl::OkStatus();
    }
    if (!page.has_more) return absl::OkStatus();
    request.after = page.objects.back().name;
  }
}

/// Requeues a key that is in progress, if its process has exited or `is_forced`.
Status RequeueRunning(workqueue::OpenQueue& open, const std::string& key, bool is_forced) {
  if (key.empty()) return workqueue::ValidateKey(key);
  SLUICE_RETURN_IF_ERROR(workqueue::ValidateStoredKey(KeyState::kInProgress, key));
  SLUICE_ASSIGN_OR_RETURN(const Object held,
                          open.store().Get(workqueue::ObjectName(KeyState::kInProgress, key)));
  if (!is_forced && !open.queue().IsOrphaned(held)) {
    return FailedPrecondition("key {}: leased until {}; use --force to requeue it anyway", key,
                              TimeText(workqueue::LeaseOf(held.metadata).value_or(held.created)));
  }
  SLUICE_ASSIGN_OR_RETURN(const workqueue::Requeued requeued, open.queue().Requeue(held));
  if (!requeued.queued) {
    return Aborted(
        "key {}: its worker just extended the lease or finished the run, so it was not requeued",
        key);
  }
  return absl::OkStatus();
}

class WorkCommands {
 public:
  void AddTo(Registry& registry);

 private:
  CommandResult Enqueue() const;
  CommandResult List() const;
  CommandResult Get() const;
  CommandResult Requeue() const;
  CommandResult Revive() const;
  CommandResult Depth() const;

  std::vector<std::string> stores_;
  std::vector<std::string> keys_;
  std::int64_t priority_ = 0;
  std::string delay_;
  std::string state_;
  std::uint64_t limit_ = kUnlimited;
  bool is_json_ = false;
  bool is_forced_ = false;
  bool has_all_ = false;
};

void WorkCommands::AddTo(Registry& registry) {
  Registry& work =
      registry.AddGroup("work", "Manage and process a work queue in a directory or a bucket.");
  CLI::App* const enqueue = OnlyReportsItsWork(work.Add(
      "enqueue", "Add keys to the queue. Duplicates are merged.", this, &WorkCommands::Enqueue));
  enqueue->add_option("KEY", keys_, "Keys, or - to read one per line from standard input")
      ->required();
  enqueue->add_option("--priority", priority_, "Higher priorities run first")
      ->capture_default_str();
  enqueue->add_option("--delay", delay_, "Delay before the keys may run")->type_name("DURATION");
  CLI::App* const list = work.Add("ls", "List keys that are in progress, queued or dead letters.",
                                  this, &WorkCommands::List);
  list->add_option("--state", state_, "List only keys in this state")
      ->check(CLI::IsMember({"queued", "in-progress", "dead-letter"}));
  AddLimitOption(list, &limit_);
  CLI::App* const get = work.Add("get", "Show the state of a key.", this, &WorkCommands::Get);
  get->add_option("KEY", keys_, "The key")->required()->expected(1);
  for (CLI::App* command : {list, get}) {
    command->add_flag("--json", is_json_, "Print JSON, one object per line");
  }
  CLI::App* const requeue = OnlyReportsItsWork(
      work.Add("requeue", "Put keys back in the queue after their worker has died.", this,
               &WorkCommands::Requeue));
  requeue->add_option("KEY", keys_, "One or more keys")->required();
  requeue->add_flag("--force", is_forced_, "Requeue even if the worker still holds the lease");
  CLI::App* const revive = OnlyReportsItsWork(
      work.Add("revive", "Return dead letters to the queue.", this, &WorkCommands::Revive));
  auto* const revived = revive->add_option("KEY", keys_, "One or more keys");
  revive->add_flag("--all", has_all_, "All dead letters")->excludes(revived);
  AddWorkDeleteCommand(work, &stores_);
  CLI::App* const depth =
      work.Add("depth", "Print the number of queued keys.", this, &WorkCommands::Depth);
  AddLimitOption(depth, &limit_);
  AddWorkRunCommand(work, &stores_);
  AddWorkReceiveCommand(work, &stores_);
  AddWorkDispatchCommand(work, &stores_);
  for (CLI::App* command : work.commands()) {
    command
        ->add_option("--store", stores_,
                     "Where the queue is stored: a directory or gs://BUCKET. For a sharded queue, "
                     "repeat this for each shard, always in the same order")
        ->required()
        ->allow_extra_args(false)
        ->check(&CheckNotEmpty)
        ->type_name("STORE");
  }
}

CommandResult WorkCommands::Enqueue() const {
  workqueue::EnqueueOptions options = {.priority = priority_};
  SLUICE_ASSIGN_OR_RETURN(const Duration delay, ParseSpan("delay", delay_.empty() ? "0s" : delay_));
  const auto open =
      workqueue::OpenQueue::Open(stores_, MissingFolder::kCreate, {.leaves_hints = true});
  if (workqueue::IsStoreFull(open.status())) {
    return ResourceExhausted("{}; 0 keys were stored", Message(open.status()));
  }
  if (!open.ok()) return open.status();
  if (!delay_.empty()) options.not_before = (*open)->store().Now() + delay;
  Enqueuer enqueuer(&(*open)->queue(), options);
  SLUICE_RETURN_IF_ERROR(keys_ == std::vector<std::string>{"-"}
                             ? EnqueueLines(&enqueuer)
                             : EnqueueArguments(keys_, &enqueuer));
  return enqueuer.code();
}

CommandResult WorkCommands::List() const {
  SLUICE_ASSIGN_OR_RETURN(const auto open,
                          workqueue::OpenQueue::Open(stores_, MissingFolder::kFail, {}));
  if (!is_json_) {
    PrintLine("{:<11} {:>8} {:>8} {:<20} {}", "STATE", "PRIORITY", "ATTEMPTS", "TIME", "KEY");
  }
  std::uint64_t left = limit_;
  for (const KeyState state : {KeyState::kInProgress, KeyState::kQueued, KeyState::kDeadLetter}) {
    if (!state_.empty() && state_ != NameOf(state)) continue;
    Status status = ForEach(open->store(), state, [&](const Object& object) {
      if (left == 0) return false;
      --left;
      if (is_json_) PrintJson(JsonOf(state, object));
      if (!is_json_) PrintKeyRow(state, object);
      return true;
    });
    if (!status.ok()) return status;
  }
  return ExitCode::kOk;
}

CommandResult WorkCommands::Get() const {
  SLUICE_ASSIGN_OR_RETURN(const auto open,
                          workqueue::OpenQueue::Open(stores_, MissingFolder::kFail, {}));
  SLUICE_ASSIGN_OR_RETURN(const auto info, open->queue().Get(keys_.front()));
  PrintResource(JsonOf(info.state, info.object), is_json_);
  return ExitCode::kOk;
}

CommandResult WorkCommands::Requeue() const {
  SLUICE_ASSIGN_OR_RETURN(const auto open,
                          workqueue::OpenQueue::Open(stores_, MissingFolder::kFail, {}));
  return ForEachName(
      keys_, [&](const std::string& key) { return RequeueRunning(*open, key, is_forced_); });
}

CommandResult WorkCommands::Revive() const {
  if (keys_.empty() && !has_all_)
    return InvalidArgument("specify keys or --all to choose which dead letters to revive");
  SLUICE_ASSIGN_OR_RETURN(const auto open,
                          workqueue::OpenQueue::Open(stores_, MissingFolder::kFail, {}));
  std::vector<std::string> keys = keys_;
  if (has_all_) {
    Status status = ForEach(open->store(), KeyState::kDeadLetter, [&](const Object& dead) {
      keys.emplace_back(workqueue::KeyOf(dead.name));
      return true;
    });
    if (!status.ok()) return status;
  }
  std::atomic<std::uint64_t> revived = 0;
  const auto revive = [&](const std::string& key) -> Status {
    SLUICE_ASSIGN_OR_RETURN(const bool is_revived, open->queue().Revive(key));
    if (is_revived) ++revived;
    return absl::OkStatus();
  };
  ExitCode code = ExitCode::kOk;
  const auto report = [&code](const std::string& key, const Status& status) {
    if (status.ok()) return;
    // An invalid key may not be printable, and the store's errors do not name a valid one.
    const bool is_valid = !key.empty() && !absl::IsInvalidArgument(status);
    code = Fail(is_valid ? WithPrefix(key, status) : status);
  };
  ForEachKey(keys, open->store().calls_max(), revive, report);
  PrintLine("{} of {} keys were revived", revived.load(), keys.size());
  return code;
}

CommandResult WorkCommands::Depth() const {
  SLUICE_ASSIGN_OR_RETURN(const auto open,
                          workqueue::OpenQueue::Open(stores_, MissingFolder::kFail, {}));
  SLUICE_ASSIGN_OR_RETURN(const auto depth, open->queue().QueuedDepth(limit_));
  PrintLine("{}", depth);
  return ExitCode::kOk;
}

}  // namespace

void AddWorkCommands(Registry& registry) { registry.Make<WorkCommands>()->AddTo(registry); }

}  // namespace sluice::cli
