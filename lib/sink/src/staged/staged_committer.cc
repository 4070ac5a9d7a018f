// SPDX-License-Identifier: Apache-2.0
#include "sluice/sink/staged/staged_committer.h"

#include <utility>

#include "close_error.h"
#include "host_with_defaults.h"
#include "not_found_budget.h"
#include "sluice/env/mutex.h"
#include "sluice/sink/sink_settings.h"
#include "staged/commit_run.h"

namespace sluice::sink {
namespace {

class StagedCommitter final : public SinkCommitter {
 public:
  StagedCommitter(StagedCommitterConfig config, std::unique_ptr<TaskCreator> creator,
                  const HostServices& host)
      : config_(std::move(config)),
        creator_(std::move(creator)),
        host_(host),
        metrics_(*host_.metrics, *host_.wall_clock) {}
  StagedCommitter(const StagedCommitter&) = delete;
  StagedCommitter& operator=(const StagedCommitter&) = delete;
  ~StagedCommitter() override { IgnoreError(Close(), "a destructor cannot report it"); }

  Status Commit(const std::vector<CommitRequest*>& requests) override;
  Status Close() override;

 private:
  const StagedCommitterConfig config_;
  const std::unique_ptr<TaskCreator> creator_;
  HostWithDefaults host_;
  CommitterMetrics metrics_;
  BatchAllowance batches_;  // of the commit that runs
  std::atomic<bool> closed_{false};
  env::Mutex mutex_;
  bool running_ ABSL_GUARDED_BY(mutex_) = false;
  bool creator_closed_ ABSL_GUARDED_BY(mutex_) = false;
};

Status StagedCommitter::Commit(const std::vector<CommitRequest*>& requests) {
  {
    const env::MutexLock lock(mutex_);
    if (closed_) return FailedPrecondition("staged committer is closed");
    if (running_) return FailedPrecondition("staged committer: another commit is running");
    running_ = true;
  }
  Status result = CommitRun(config_, *creator_, host_, metrics_, batches_, closed_).Run(requests);
  bool close_creator = false;
  {
    const env::MutexLock lock(mutex_);
    running_ = false;
    close_creator = closed_ && !std::exchange(creator_closed_, true);
  }
  if (close_creator) {
    return WithCloseError(result, "client", creator_->Close());
  }
  return result;
}

Status StagedCommitter::Close() {
  {
    const env::MutexLock lock(mutex_);
    closed_ = true;
    if (running_) {
      // An empty callback wakes the commit, which then checks `closed_`.
      host_.mailbox->Post([] {});
      return {};
    }
    if (std::exchange(creator_closed_, true)) return {};
  }
  return creator_->Close();
}

/// Retries NOT_FOUND within the same budget as creates, since the queue may be inactive.
Status VerifyWithRetries(const StagedCommitterConfig& config, QueueRetentionReader& reader,
                         const HostServices& host) {
  const NotFoundBudget budget(config.writer);
  for (NotFoundBudget::State spent;;) {
    Status verified = VerifyRetention(config.queue, config.staged, reader);
    if (!absl::IsNotFound(verified)) return verified;
    const auto wait = budget.NextBackoff(host.monotonic_clock->Now(), *host.random, &spent);
    if (!wait) return verified;
    const env::MonotonicTime due = host.monotonic_clock->Now() + *wait;
    while (host.monotonic_clock->Now() < due) host.mailbox->RunOneUntil(due);
  }
}

}  // namespace

std::unique_ptr<SinkCommitter> MakeStagedCommitter(StagedCommitterConfig config,
                                                   std::unique_ptr<TaskCreator> creator,
                                                   const HostServices& host) {
  return std::make_unique<StagedCommitter>(std::move(config), std::move(creator), host);
}

StatusOr<std::unique_ptr<SinkCommitter>> OpenStagedCommitter(
    StagedCommitterConfig config, const RetentionReaderFactory& make_reader,
    const TaskCreatorFactory& make_creator, const HostServices& host) {
  SLUICE_RETURN_IF_ERROR(CheckHost(host));
  if (!make_creator) return InvalidArgument("SinkClient.make_creator must not be empty");
  SLUICE_RETURN_IF_ERROR(CheckFixedQueue(&config.queue));
  if (config.staged.verify_queue_retention() && make_reader != nullptr) {
    SLUICE_ASSIGN_OR_RETURN(const std::unique_ptr<QueueRetentionReader> reader, make_reader());
    HostWithDefaults services(host);
    const Status verified = VerifyWithRetries(config, *reader, services);
    SLUICE_RETURN_IF_ERROR(WithCloseError(verified, "client", reader->Close()));
  }
  SLUICE_ASSIGN_OR_RETURN(std::unique_ptr<TaskCreator> creator, make_creator());
  return MakeStagedCommitter(std::move(config), std::move(creator), host);
}

}  // namespace sluice::sink
