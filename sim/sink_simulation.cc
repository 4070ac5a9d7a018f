// SPDX-License-Identifier: Apache-2.0
#include "sim/sink_simulation.h"

#include <algorithm>
#include <cstdio>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "env/virtual_clock.h"
#include "sim/random.h"
#include "sim/task_service_model.h"
#include "sluice/sink/eager_writer.h"
#include "sluice/sink/staged/committable_collector.h"
#include "sluice/sink/staged/staged_committer.h"
#include "sluice/sink/staged/staged_writer.h"

namespace sluice::sim {
namespace {

constexpr std::int64_t kSecond = 1'000'000;
constexpr std::int64_t kNameRetention = 600 * kSecond;
constexpr std::int64_t kSkewAllowance = 60 * kSecond;
constexpr std::int64_t kWallStart = 1'700'000'000 * kSecond;
constexpr int kRestartsWithFaults = 40;
constexpr int kRestartsMax = 400;

const sink::QueueDestination& Queue() {
  static const sink::QueueDestination kQueue = *sink::QueueDestination::Of("p", "l", "q");
  return kQueue;
}

class SinkRandom : public env::Random {
 public:
  explicit SinkRandom(sim::Random& random) : random_(random) {}
  [[nodiscard]] std::uint64_t Bits() override { return random_.Bits(); }

 private:
  sim::Random& random_;
};

/// The clocks of a run and the mailbox of its sink process. The wall clock differs from the time of
/// the service by `skew_us_`. Time passes while the process waits for mail, and may end the
/// process.
class SinkWorld : public sink::Mailbox, public env::MonotonicClock {
 public:
  SinkWorld(Random& random, bool beyond_allowance)
      : service(random, kNameRetention),
        wall(FromMicros(kWallStart)),
        random_(random),
        beyond_allowance_(beyond_allowance) {}

  [[nodiscard]] env::MonotonicTime Now() const override {
    return env::MonotonicTime(std::chrono::microseconds(service.now()));
  }
  void MoveTo(std::int64_t time_us) {
    service.AdvanceTo(time_us);
    wall.Set(FromMicros(kWallStart + service.now() + skew_us_));
  }
  void Advance(std::int64_t by_us) { MoveTo(service.now() + by_us); }
  /// Changes the skew, within the allowance or far beyond it.
  void JumpWallClock() {
    const std::int64_t reach = beyond_allowance_ ? 3 * kNameRetention : kSkewAllowance / 2;
    skew_us_ = random_.Between(-reach, reach);
    MoveTo(service.now());
  }

  void StartProcess(std::int64_t lifetime_us) {
    mails_.clear();
    connection = std::make_shared<TaskServiceModel::Connection>();
    crashes_at_ = service.now() + lifetime_us;
  }
  /// Kills the process if it is due. Returns whether the process has ended.
  bool HasCrashed() {
    if (connection->is_alive && service.now() >= crashes_at_) connection->Kill();
    return !connection->is_alive;
  }
  void Crash() {
    crashes_at_ = service.now();
    HasCrashed();
  }

  void Post(Mail mail) override { mails_.push_back(std::move(mail)); }
  bool RunOneUntil(std::optional<env::MonotonicTime> until) override {
    const std::int64_t end = until.has_value()
                                 ? std::chrono::duration_cast<std::chrono::microseconds>(
                                       std::max(*until, Now()).time_since_epoch())
                                       .count()
                                 : INT64_MAX;
    while (mails_.empty() && service.now() < end) {
      std::int64_t next = end;
      if (service.next_event() >= 0) next = std::min(next, service.next_event());
      if (connection->is_alive) next = std::min(next, std::max(crashes_at_, service.now()));
      SLUICE_CHECK(next != INT64_MAX, "the simulated sink waits forever");
      MoveTo(next);
      HasCrashed();
    }
    if (mails_.empty()) return false;
    Mail mail = std::move(mails_.front());
    mails_.pop_front();
    mail();
    return true;
  }

  TaskServiceModel service;
  env::VirtualClock wall;
  std::shared_ptr<TaskServiceModel::Connection> connection;

 private:
  Random& random_;
  const bool beyond_allowance_;
  std::int64_t skew_us_ = 0;
  std::int64_t crashes_at_ = 0;
  std::deque<Mail> mails_;
};

std::string BodyOf(std::int64_t record) { return "record-" + std::to_string(record); }

/// What becomes of a record in an ordered queue.
struct RecordPlan {
  std::int64_t key = 0;
  bool is_invalid = false;
  std::int64_t denials = 0;  // how often it will still be denied, as for its service account
};

class Mapper : public sink::RecordMapper {
 public:
  Mapper(bool has_keys, const std::map<std::string, RecordPlan>& plans)
      : has_keys_(has_keys), plans_(plans) {}
  Status Open(const sink::HandlerContext&) override { return {}; }
  StatusOr<const sink::QueueDestination*> Resolve(const sink::AnyRecord&) override {
    return &Queue();
  }
  StatusOr<bool> Serialize(const sink::AnyRecord& record,
                           google::cloud::tasks::v2::Task& task) override {
    task.mutable_http_request()->set_url("https://handler.example/");
    task.mutable_http_request()->set_http_method(google::cloud::tasks::v2::POST);
    task.mutable_http_request()->set_body(Body(record));
    if (const auto plan = plans_.find(Body(record)); plan != plans_.end()) {
      (*task.mutable_http_request()->mutable_headers())["Sluice-Key"] =
          std::to_string(plan->second.key);
    }
    return true;
  }
  [[nodiscard]] bool has_task_ids() const override { return has_keys_; }
  StatusOr<std::optional<std::string>> TaskKey(const sink::AnyRecord& record) override {
    return Body(record);
  }
  [[nodiscard]] const sink::QueueDestination* fixed_queue() const override { return &Queue(); }

 private:
  static std::string Body(const sink::AnyRecord& record) {
    return BodyOf(*static_cast<const std::int64_t*>(record.value));
  }
  const bool has_keys_;
  const std::map<std::string, RecordPlan>& plans_;
};

/// Drops refused tasks without a log line.
class Dropper : public sink::FailedTaskHandler {
 public:
  Status Handle(const sink::FailedTask& /*failed*/) override { return {}; }
};

/// The last completed checkpoint.
struct CompletedCheckpoint {
  std::int64_t checkpoint = 0;
  std::int64_t next_record = 0;
  std::string state;
};

class SinkRun {
 public:
  SinkRun(std::uint64_t seed, const SinkSimulationOptions& options)
      : random_(seed),
        options_(options),
        is_staged_(options.sabotage == SinkSabotage::kNone
                       ? !random_.OneIn(3)
                       : options.sabotage != SinkSabotage::kSkipFlush &&
                             options.sabotage != SinkSabotage::kForgetRequestId),
        is_ordered_(random_.OneIn(2)),
        beyond_allowance_(options.sabotage == SinkSabotage::kNone && random_.OneIn(5)),
        has_keys_(options.sabotage == SinkSabotage::kNone && random_.OneIn(4)),
        policy_(random_.Pick(
            sink::ExpiredEnvelopePolicy::kFail, sink::ExpiredEnvelopePolicy::kAssumeCommitted,
            sink::ExpiredEnvelopePolicy::kCreateAnyway, sink::ExpiredEnvelopePolicy::kDrop)),
        records_(random_.Between(20, 200)),
        sink_random_(random_),
        world_(random_, beyond_allowance_) {}

  SinkSimulationReport Run();

 private:
  /// Runs one process. Returns OK if it has written all records.
  Status RunProcess();
  Status RunToTheEnd();
  Status Checkpoint(bool end_of_input);
  Status Open();
  void PlanOrderedQueue();
  void Check();
  void CheckOrder();
  void Fail(std::string what) { report_.failures.push_back(std::move(what)); }
  void Trace(std::string_view what) const {
    if (!options_.is_verbose) return;
    std::printf("%12.6f %.*s\n", static_cast<double>(world_.service.now()) / kSecond,
                static_cast<int>(what.size()), what.data());
  }
  [[nodiscard]] bool Sabotages(SinkSabotage rule) const { return options_.sabotage == rule; }

  Random random_;
  const SinkSimulationOptions options_;
  const bool is_staged_;
  const bool is_ordered_;
  const bool beyond_allowance_;
  const bool has_keys_;
  const sink::ExpiredEnvelopePolicy policy_;
  const std::int64_t records_;
  SinkRandom sink_random_;
  SinkWorld world_;
  std::map<std::string, RecordPlan> plans_;  // by body; only for an ordered queue
  int in_flight_max_ = 8;
  CompletedCheckpoint completed_;
  SinkSimulationReport report_;
  std::int64_t failed_envelopes_ = 0;   // expired envelopes with the policy kFail
  std::int64_t skipped_envelopes_ = 0;  // with kAssumeCommitted or kDrop
  std::int64_t late_creates_ = 0;       // with kCreateAnyway

  // The process.
  std::unique_ptr<sink::MetricRegistry> metrics_;
  std::unique_ptr<sink::SinkWriter> writer_;
  std::unique_ptr<sink::SinkCommitter> committer_;
  std::unique_ptr<sink::CommittableCollector> collector_;
  std::int64_t checkpoint_ = 0;
  std::int64_t next_record_ = 0;
};

void SinkRun::PlanOrderedQueue() {
  in_flight_max_ = random_.Pick(3, 20, 1000);
  const std::int64_t keys = random_.Pick(1, 2, 10);
  for (std::int64_t record = 0; record < records_; ++record) {
    // An invalid task would fail an exactly-once job permanently.
    plans_[BodyOf(record)] = {.key = random_.Between(1, keys),
                              .is_invalid = !is_staged_ && random_.OneIn(15),
                              .denials = random_.OneIn(50) ? random_.Between(1, 3) : 0};
  }
  TaskServiceModel::Rules& rules = world_.service.rules;
  rules.has_batches = !random_.OneIn(8);
  rules.continues_batches = Sabotages(SinkSabotage::kContinueBatch);
  rules.forgets_request_ids = Sabotages(SinkSabotage::kForgetRequestId);
  rules.refuse = [this](const std::string& body) -> sink::CreateOutcome {
    RecordPlan& plan = plans_.at(body);
    if (plan.is_invalid) return sink::Failure(absl::StatusCode::kInvalidArgument, "task");
    if (plan.denials == 0) return std::nullopt;
    return sink::Failure(
        --plan.denials % 2 == 0 ? absl::StatusCode::kPermissionDenied : absl::StatusCode::kNotFound,
        "service account");
  };
}

Status SinkRun::Open() {
  committer_.reset();
  writer_.reset();
  collector_.reset();
  metrics_ = std::make_unique<sink::MetricRegistry>();
  const sink::HostServices host{
      .mailbox = std::shared_ptr<sink::Mailbox>(&world_, [](sink::Mailbox*) {}),
      .metrics = metrics_.get(),
      .wall_clock = &world_.wall,
      .monotonic_clock = &world_,
      .random = &sink_random_};
  const auto writer =
      *sink::WriterOptions::Builder().set_max_in_flight_tasks(in_flight_max_).Build();
  const sink::OrderCheck keeps_order = [this](const sink::QueueDestination& /*queue*/) {
    return is_ordered_ && !Sabotages(SinkSabotage::kIgnoreOrder);
  };
  world_.connection->renames_retries = Sabotages(SinkSabotage::kRenameOnRetry);
  if (!is_staged_) {
    SLUICE_ASSIGN_OR_RETURN(
        writer_, sink::OpenEagerWriter(
                     {.mapper = std::make_unique<Mapper>(has_keys_, plans_),
                      .handler = std::make_unique<Dropper>(),
                      .make_creator = [this]() -> StatusOr<std::unique_ptr<sink::TaskCreator>> {
                        return world_.service.Connect(world_, world_.connection);
                      },
                      .options = writer,
                      .host = host,
                      .hooks = {.keeps_order = keeps_order}}));
    return {};
  }
  const auto staged =
      *sink::StagedOptions::Builder()
           .set_name_retention(std::chrono::microseconds(kNameRetention))
           .set_clock_skew_allowance(std::chrono::microseconds(kSkewAllowance))
           .set_request_timeout(std::chrono::seconds(5))
           .set_expired_envelope_policy(Sabotages(SinkSabotage::kIgnoreDeadline)
                                            ? sink::ExpiredEnvelopePolicy::kCreateAnyway
                                            : policy_)
           .Build();
  SLUICE_ASSIGN_OR_RETURN(
      writer_, sink::OpenStagedWriter({.mapper = std::make_unique<Mapper>(has_keys_, plans_),
                                       .handler = sink::FailJob(),
                                       .options = staged,
                                       .host = host}));
  committer_ = sink::MakeStagedCommitter(
      {.queue = Queue(), .writer = writer, .staged = staged, .keeps_order = keeps_order},
      world_.service.Connect(world_, world_.connection), host);
  collector_ = std::make_unique<sink::CommittableCollector>(*metrics_);
  if (!completed_.state.empty() && !Sabotages(SinkSabotage::kForgetPending)) {
    SLUICE_RETURN_IF_ERROR(collector_->Restore({completed_.state}));
  }
  return collector_->Initialize(*committer_);
}

Status SinkRun::Checkpoint(bool end_of_input) {
  if (!Sabotages(SinkSabotage::kSkipFlush)) {
    SLUICE_RETURN_IF_ERROR(writer_->Flush(end_of_input));
  }
  SLUICE_ASSIGN_OR_RETURN(std::vector<sink::Envelope> batch, writer_->PrepareCommit());
  if (world_.HasCrashed()) return Internal("dead before the checkpoint");
  CompletedCheckpoint next{.checkpoint = ++checkpoint_, .next_record = next_record_, .state = ""};
  if (is_staged_) {
    collector_->Add(checkpoint_, std::move(batch));
    SLUICE_ASSIGN_OR_RETURN(next.state, collector_->Snapshot());
    if (Sabotages(SinkSabotage::kCommitBeforeDurable)) {
      SLUICE_RETURN_IF_ERROR(collector_->CommitUpTo(checkpoint_, *committer_));
    }
  }
  if (!end_of_input && random_.OneIn(6)) {
    Trace("checkpoint fails");
    return {};
  }
  if (world_.HasCrashed() || random_.OneIn(20)) {
    world_.Crash();
    return Internal("dead at the checkpoint");
  }
  completed_ = std::move(next);
  Trace(fmt::format("checkpoint {} at record {}", completed_.checkpoint, completed_.next_record));
  if (random_.OneIn(20)) {
    world_.Crash();
    return Internal("dead before the commit");
  }
  return is_staged_ ? collector_->CommitUpTo(checkpoint_, *committer_) : Status();
}

Status SinkRun::RunToTheEnd() {
  SLUICE_RETURN_IF_ERROR(Open());
  while (next_record_ < records_) {
    const bool is_burst = is_ordered_ && random_.OneIn(4);  // fills whole batches
    for (std::int64_t n = random_.Between(1, is_burst ? 200 : 15); n > 0 && next_record_ < records_;
         --n) {
      SLUICE_RETURN_IF_ERROR(writer_->Write({.value = &next_record_}));
      ++next_record_;
      if (!is_burst) world_.Advance(random_.Between(0, 100'000));
      if (is_ordered_ && random_.OneIn(4)) SLUICE_RETURN_IF_ERROR(writer_->Poll());
      if (world_.HasCrashed()) return Internal("dead while reading");
    }
    if (random_.OneIn(8)) world_.JumpWallClock();
    SLUICE_RETURN_IF_ERROR(Checkpoint(false));
  }
  return Checkpoint(true);
}

Status SinkRun::RunProcess() {
  world_.StartProcess(random_.OneIn(4) ? random_.Between(0, 2 * kSecond)
                                       : random_.Between(0, 60 * kSecond));
  checkpoint_ = completed_.checkpoint;
  next_record_ = completed_.next_record;
  Status end = RunToTheEnd();
  Trace(end.ToString());
  if (is_staged_ && metrics_ != nullptr) {
    const auto count = [this](std::string_view name) { return metrics_->Sample(name).value_or(0); };
    if (count("expiredEnvelopesFailed") > 0) failed_envelopes_ = collector_->pending();
    skipped_envelopes_ +=
        count("expiredEnvelopesAssumedCommitted") + count("expiredEnvelopesDropped");
    late_creates_ += count("expiredEnvelopeCreatesAuthorized");
  }
  return end;
}

SinkSimulationReport SinkRun::Run() {
  Trace(fmt::format("{}, {} records, keys {}, clock jumps {} the allowance, policy {}",
                    is_staged_ ? "exactly once" : "at least once", records_, has_keys_,
                    beyond_allowance_ ? "beyond" : "within", sink::ToString(policy_)));
  if (is_ordered_) PlanOrderedQueue();
  int restarts = 0;
  while (!RunProcess().ok() && failed_envelopes_ == 0 && restarts < kRestartsMax) {
    if (world_.connection->is_alive) world_.Crash();
    ++restarts;
    if (restarts == kRestartsWithFaults) world_.service.StopFaults();
    // Usually a quick restart, sometimes a downtime after which names are no longer reserved.
    world_.Advance(restarts < kRestartsWithFaults && random_.OneIn(6)
                       ? random_.Between(0, 2 * kNameRetention)
                       : random_.Between(0, 5 * kSecond));
    if (random_.OneIn(4)) world_.JumpWallClock();
  }
  if (restarts >= kRestartsMax) Fail("the job does not finish");
  if (world_.connection->is_alive) world_.Crash();
  world_.Advance(3600 * kSecond);  // all pending calls have taken effect by then
  Check();
  if (is_ordered_) CheckOrder();
  const TaskServiceModel::Stats& stats = world_.service.stats();
  report_.trace_hash = world_.service.trace_hash();
  report_.records = static_cast<std::uint64_t>(records_);
  report_.calls = stats.calls;
  report_.batches = stats.batches;
  report_.deduplicated = stats.deduplicated;
  report_.lost_responses = stats.lost_responses;
  report_.crashes = static_cast<std::uint64_t>(restarts);
  report_.expired =
      static_cast<std::uint64_t>(failed_envelopes_ + skipped_envelopes_ + late_creates_);
  return std::move(report_);
}

void SinkRun::Check() {
  const std::map<std::string, int>& created = world_.service.created_by_body();
  std::int64_t missing = 0;
  std::int64_t surplus = 0;
  // Records after the last completed checkpoint are not lost: the next start reads them again.
  for (std::int64_t record = 0; record < completed_.next_record; ++record) {
    const auto found = created.find(BodyOf(record));
    if (found == created.end()) {
      if (is_ordered_ && plans_.at(BodyOf(record)).is_invalid) continue;
      ++missing;
      Trace(fmt::format("{} is missing", BodyOf(record)));
    } else {
      surplus += found->second - 1;
    }
  }
  const std::int64_t may_miss = is_staged_ ? failed_envelopes_ + skipped_envelopes_ : 0;
  if (missing > may_miss) {
    Fail(
        fmt::format("{} records lost, {} envelopes were skipped by the policy", missing, may_miss));
  }
  if (!is_staged_ || beyond_allowance_) return;
  const std::int64_t may_repeat =
      policy_ == sink::ExpiredEnvelopePolicy::kCreateAnyway ? late_creates_ : 0;
  if (surplus > may_repeat) {
    Fail(fmt::format("{} tasks too many, {} creates were authorized after their deadline", surplus,
                     may_repeat));
  }
  for (std::int64_t record = completed_.next_record; record < records_; ++record) {
    if (created.contains(BodyOf(record))) {
      Fail(fmt::format("{} was created without a completed checkpoint", BodyOf(record)));
    }
  }
}

/// A restart may repeat records, so only the first task of each record counts.
void SinkRun::CheckOrder() {
  if (skipped_envelopes_ > 0) return;
  std::map<std::int64_t, std::deque<std::string>> expected;  // by key
  for (std::int64_t record = 0; record < records_; ++record) {
    const RecordPlan& plan = plans_.at(BodyOf(record));
    if (!plan.is_invalid) expected[plan.key].push_back(BodyOf(record));
  }
  std::set<std::string> seen;
  for (const std::string& body : world_.service.created_in_order()) {
    if (!seen.insert(body).second) continue;
    std::deque<std::string>& line = expected.at(plans_.at(body).key);
    if (line.front() != body)
      return Fail(fmt::format("{} was created before {}", body, line.front()));
    line.pop_front();
  }
  if (const int repeated = world_.service.repeated_by_batches(); repeated > 0) {
    Fail(fmt::format("{} tasks too many, because a batch was repeated", repeated));
  }
}

}  // namespace

SinkSimulationReport RunSinkSimulation(std::uint64_t seed, const SinkSimulationOptions& options) {
  return SinkRun(seed, options).Run();
}

}  // namespace sluice::sim
