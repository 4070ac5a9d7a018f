// SPDX-License-Identifier: Apache-2.0
#include "server/start_trial.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "config/engine_call.h"
#include "config/plan/execution.h"
#include "config/plan/plan_text.h"
#include "config/shard_rules.h"
#include "engine/records/cluster_records.h"
#include "engine/recovery/backup.h"
#include "engine/recovery/resource_copy.h"
#include "server/applied_declarations.h"
#include "server/data_warnings.h"
#include "server/declarations.h"
#include "server/declared_record.h"
#include "store/rocksdb_store.h"

namespace sluice::server {
namespace {

constexpr std::uint64_t kTrialSegmentBytes = std::uint64_t{1} << 20;
constexpr int kCopyTriesMax = 5;

StatusOr<engine::ResourceCopy> CopyOfDataDirectory(env::FileSystem& files, const std::string& dir) {
  SLUICE_ASSIGN_OR_RETURN(const auto store,
                          store::OpenRocksDb({.path = env::JoinPath(dir, engine::kStoreDirName),
                                              .create_if_missing = false,
                                              .is_read_only = true}));
  return engine::CopyResources(*store, &files, dir);
}

}  // namespace

Status StartTrial::Open(const Compatibility& compatibility, const SigningFile& signing,
                        bool reads_data) {
  const config::ServerOptions& options = settings_.options;
  engine::Options trial;
  trial.is_dispatching = false;
  trial.limits = options.limits;
  trial.limits.signing_secrets = signing.secrets();
  trial.jobs = JobOptionsOf(settings_);
  trial.message_limits = options.message_limits;
  trial.limits.compatibility = trial.message_limits.compatibility = compatibility;
  trial.log.segment_bytes_first = kTrialSegmentBytes;
  engine::Engine::Dependencies dependencies;
  dependencies.clock = &clock_;
  // A queue with tasks refuses some updates, so its copy gets one too.
  std::vector<engine::Command> stand_ins;
  // There may be no data yet, or a running server may replace a file while we read.
  for (int tries = reads_data && !options.in_memory ? kCopyTriesMax : 0;
       tries > 0 && copy_ == nullptr; --tries) {
    if (auto copy = CopyOfDataDirectory(files_, options.data_dir); copy.ok()) {
      copy_ = copy->store.get();
      dependencies.store = std::move(copy->store);
      backlogs_ = std::move(copy->backlogs);
      core::NewTask task;
      task.request.url = "http://stand-in.invalid/";
      for (const QueueName& queue : copy->queues_with_tasks)
        stand_ins.emplace_back(engine::CreateTask{queue, task});
    } else {
      why_no_copy_ = copy.status();
    }
  }
  SLUICE_ASSIGN_OR_RETURN(engine_, MemoryEngine::Create(trial, std::move(dependencies), nullptr));
  config::CallAll(*engine_, std::move(stand_ins), config::kDeclarationWaitMax);
  return {};
}

bool StartTrial::MayHaveUnreadData() const {
  const config::ServerOptions& options = settings_.options;
  if (options.in_memory || copy_ != nullptr) return false;
  const std::string log_dir = env::JoinPath(options.data_dir, engine::kLogDirName);
  return options.cluster.is_on() || options.backup.restore_if_empty ||
         !absl::IsNotFound(files_.Stat(log_dir).status());
}

std::optional<config::Config> StartTrial::OwnEntries() const {
  const config::ServerOptions& options = settings_.options;
  config::Config own = settings_.config;
  if (options.shard.is_on()) {
    own = config::DeclaredFor(
        {.shard = options.shard.name, .list = settings_.config.shards, .is_confirmed = true},
        std::move(own));
  }
  if (copy_ == nullptr || !options.cluster.is_on()) return own;
  DeclaredVersion version = DeclaredVersion::Of(settings_.config, clock_.Now());
  version.read_at = FindFirstRead(files_, options.data_dir, version).value_or(version.read_at);
  const AppliedDeclarations applied(
      engine::ReadSharedValue(*copy_, kSharedDeclarationsName).value_or(""), own, version);
  if (applied.WarnIfOutdated(clock_.Now(), log_)) return std::nullopt;
  applied.MarkApplied(&own);
  return own;
}

std::vector<std::string> StartTrial::ApplyDeclared(std::string* text) {
  const std::optional<config::Config> declared = OwnEntries();
  if (!declared) return {};
  const DeclaredRecordStore record(settings_.options, files_, copy_);
  StatusOr<config::ExecutedPlan> executed =
      config::ApplyDeclarations(*declared, PlanOptionsOf(settings_.options, /*is_reload=*/false),
                                *engine_, record.last(), [](const config::DeclaredRecord&) {});
  if (!executed.ok()) return {std::string(Message(executed.status()))};
  for (core::JobWarning& each : executed->job_warnings) {
    if (each.is_topic_missing && MayHaveUnreadData())
      each.reason += " in the file; ignore this if it already exists on the server";
  }
  LogJobWarnings(executed->job_warnings, log_);
  WarnOfQueueTopics(*declared, *engine_, "declare the topic, unless you create it through the API",
                    log_);
  if (copy_ != nullptr) {
    engine_->Stop(absl::ZeroDuration());  // which brings its store up to date
    WarnOfStoredResources(settings_, *copy_, log_);
  }
  return Report(std::move(executed->steps), text);
}

std::vector<std::string> StartTrial::Report(config::Plan plan, std::string* text) const {
  const bool is_blind = MayHaveUnreadData();
  std::vector<std::string> refusals;
  for (config::PlanStep& step : plan) {
    if (step.backlog) step.backlog = backlogs_.at(step.name);
    if (step.action != config::PlanStep::Action::kRefuse) continue;
    // A topic or schema to which the entry refers may have been created through the API.
    if (is_blind && absl::IsNotFound(step.refusal)) {
      step.action = config::PlanStep::Action::kCreate;
      log_.Warn("resource_refused",
                {{"reason", step.WhyRefused()},
                 {"advice", "ignore this if the missing resource already exists on the server"}});
    } else {
      refusals.push_back(step.WhyRefused());
    }
  }
  if (plan.empty()) return refusals;
  *text = config::PlanText(plan);
  if (is_blind) {
    *text +=
        fmt::format("this plan is for an empty server, because no data could be read in {}: {}\n",
                    settings_.options.data_dir, Message(why_no_copy_));
  }
  if (settings_.config.reapplies)
    *text += "this plan is for a start; a reload also applies every line again (reapply: true)\n";
  return refusals;
}

}  // namespace sluice::server
