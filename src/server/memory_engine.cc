// SPDX-License-Identifier: Apache-2.0
#include "server/memory_engine.h"

#include <atomic>
#include <iterator>
#include <utility>
#include <variant>

#include "engine/records/checkpoint.h"
#include "engine/threads/threaded_engine.h"
#include "env/memory/file_system.h"
#include "store/keys.h"
#include "store/model_store.h"

namespace sluice::server {
namespace {

/// The bits of a stream id that its engine assigns. Those above are the number of the engine.
constexpr core::ReceiverId kOwnStreamBits = (core::ReceiverId{1} << 40) - 1;

Status WasReset() { return Unavailable("the server was reset"); }

/// Null if the command is not for an open stream.
core::ReceiverId* StreamIdIn(engine::MessageCommand& command) {
  if (auto* written = std::get_if<engine::StreamWritten>(&command)) return &written->stream;
  if (auto* lease = std::get_if<engine::SetStreamLease>(&command)) return &lease->stream;
  if (auto* alive = std::get_if<engine::KeepStreamAlive>(&command)) return &alive->stream;
  if (auto* closing = std::get_if<engine::CloseStream>(&command)) return &closing->stream;
  return nullptr;
}

/// These two add the counts of `from`, but not its levels.
void AddCounts(const engine::LoadStats& from, engine::LoadStats* to) {
  to->commands_refused += from.commands_refused;
  to->commands_dropped += from.commands_dropped;
  to->lane_busy_time += from.lane_busy_time;
  to->commit_time += from.commit_time;
  for (std::size_t i = 0; i < from.stalls.counts.size(); ++i) {
    to->stalls.counts[i] += from.stalls.counts[i];
  }
}

void AddCounts(const engine::EngineMetrics& from, engine::EngineMetrics* to) {
  using M = engine::EngineMetrics;
  for (const auto count :
       {&M::commands, &M::commands_cold, &M::frames, &M::frame_bytes, &M::attempts_started,
        &M::attempts_succeeded, &M::attempts_failed, &M::tasks_created}) {
    to->*count += from.*count;
  }
  AddCounts(from.load, &to->load);
  using D = core::DeadLetterStats;
  for (const auto count : {&D::kept, &D::evicted, &D::expired, &D::redriven, &D::deleted}) {
    to->dead_letters.*count += from.dead_letters.*count;
  }
  using S = engine::MessageStats;
  for (const auto count :
       {&S::published, &S::published_bytes, &S::delivered, &S::loads, &S::pushes}) {
    to->messages.*count += from.messages.*count;
  }
  for (std::size_t i = 0; i < std::size(from.tasks_ended); ++i) {
    to->tasks_ended[i] += from.tasks_ended[i];
  }
  for (std::size_t i = 0; i < std::size(from.messages.pushes_ended); ++i) {
    to->messages.pushes_ended[i] += from.messages.pushes_ended[i];
  }
}

}  // namespace

/// Stands between an engine and the dispatchers, which outlive it.
class OutcomeGate final : public engine::Dispatcher,
                          public engine::PushDispatcher,
                          public std::enable_shared_from_this<OutcomeGate> {
 public:
  OutcomeGate(engine::Dispatcher* attempts, engine::PushDispatcher* pushes)
      : attempts_(attempts), pushes_(pushes) {}

  void Start(core::StartAttempt attempt, engine::Dispatcher::Finished finished) override {
    attempts_->Start(std::move(attempt), WhileOpen(std::move(finished)));
  }
  void Cancel(const QueueName& queue) override { attempts_->Cancel(queue); }
  void Start(core::StartPush push, engine::PushDispatcher::Finished finished) override {
    pushes_->Start(std::move(push), WhileOpen(std::move(finished)));
  }

  /// No outcome reaches the engine after this.
  void Close() {
    const env::MutexLock lock(mutex_);
    is_open_ = false;
  }

 private:
  template <typename Outcome>
  absl::AnyInvocable<void(Outcome)> WhileOpen(absl::AnyInvocable<void(Outcome)> finished) {
    return [gate = shared_from_this(), report = std::move(finished)](Outcome outcome) mutable {
      const env::MutexLock lock(gate->mutex_);
      if (gate->is_open_) report(std::move(outcome));
    };
  }

  engine::Dispatcher* const attempts_;
  engine::PushDispatcher* const pushes_;
  env::Mutex mutex_;
  bool is_open_ ABSL_GUARDED_BY(mutex_) = true;
};

enum class ResetPhase : std::uint8_t { kNone, kStopping, kStopped };

/// Ends its stream when it is destroyed with an engine that a reset has stopped. Such an engine has
/// the sinks of open streams only.
class SinkUntilReset final : public engine::StreamSink {
 public:
  SinkUntilReset(std::shared_ptr<engine::StreamSink> sink, const std::atomic<ResetPhase>* phase)
      : sink_(std::move(sink)), phase_(*phase) {}
  ~SinkUntilReset() override {
    if (phase_ == ResetPhase::kStopped) sink_->OnEnd(WasReset());
  }

  void OnMessages(core::PulledMessages messages) override {
    sink_->OnMessages(std::move(messages));
  }
  void OnProperties(core::DeliveryProperties properties) override {
    sink_->OnProperties(properties);
  }
  void OnEnd(Status status) override { sink_->OnEnd(std::move(status)); }

 private:
  const std::shared_ptr<engine::StreamSink> sink_;
  const std::atomic<ResetPhase>& phase_;
};

/// One engine with its data.
class MemoryEngine::Generation {
 public:
  explicit Generation(const Dependencies& shared)
      : gate_(std::make_shared<OutcomeGate>(shared.dispatcher, shared.push_dispatcher)) {}
  ~Generation() { gate_->Close(); }

  /// `previous`: null, or the one that this continues, after its StopForReset.
  Status Start(engine::Options options, const Dependencies& shared,
               std::unique_ptr<store::Store> store, const Generation* previous,
               log::RecoveryReport* report) {
    options.has_disk = false;
    options.log.executor = nullptr;  // zeros in memory take no time, and no job outlives the files
    Dependencies own;
    own.clock = shared.clock;
    own.files = &files_;
    own.log_dir = "log";
    own.store = store != nullptr ? std::move(store) : std::make_unique<store::ModelStore>();
    own.dispatcher = gate_.get();
    if (shared.push_dispatcher != nullptr) own.push_dispatcher = gate_.get();
    own.listener = shared.listener;
    own.random_seed = shared.random_seed;
    SLUICE_RETURN_IF_ERROR(files_.CreateDirectory(own.log_dir));
    SLUICE_ASSIGN_OR_RETURN(engine::Recovered recovered, engine::RecoverData(options, own, report));
    if (previous != nullptr) {
      SLUICE_ASSIGN_OR_RETURN(recovered.checkpoint, previous->LastCheckpoint());
      recovered.checkpoint.tombstone_floor = engine::Checkpoint().tombstone_floor;
      stream_tag_ = previous->stream_tag_ + kOwnStreamBits + 1;
    }
    store_ = std::move(own.store);
    SLUICE_ASSIGN_OR_RETURN(engine_, engine::StartEngine(options, own, store_, recovered, nullptr));
    return {};
  }

  void Submit(engine::Command command, engine::Done done) {
    auto* const message = std::get_if<engine::MessageCommand>(&command);
    if (message == nullptr) return engine_->Submit(std::move(command), std::move(done));
    if (core::ReceiverId* const stream = StreamIdIn(*message)) {
      // The stream of an earlier engine has ended.
      if ((*stream & ~kOwnStreamBits) != stream_tag_) {
        return done(engine::Result(engine::MessageResult(std::monostate{})));
      }
      *stream &= kOwnStreamBits;
    } else if (auto* opening = std::get_if<engine::OpenStream>(message)) {
      opening->sink = std::make_shared<SinkUntilReset>(std::move(opening->sink), &phase_);
      done = WithStreamTag(std::move(done));
    } else if (std::holds_alternative<engine::Pull>(*message)) {
      done = WithResetError(std::move(done));
    }
    engine_->Submit(std::move(command), std::move(done));
  }

  void StopForReset() {
    phase_ = ResetPhase::kStopping;
    engine_->Stop(absl::ZeroDuration());
    phase_ = ResetPhase::kStopped;
  }

  [[nodiscard]] Engine& inner() const { return *engine_; }

 private:
  [[nodiscard]] StatusOr<engine::Checkpoint> LastCheckpoint() const {
    std::string record;
    SLUICE_RETURN_IF_ERROR(
        store_->Get(store::kMetaKey, store::ReadMode::kBlocking, &record).status());
    SLUICE_ASSIGN_OR_RETURN(const engine::Meta meta, engine::DecodeMeta(record));
    return meta.checkpoint;
  }

  [[nodiscard]] engine::Done WithStreamTag(engine::Done done) const {
    return [tag = stream_tag_, next = std::move(done)](engine::Reply reply) mutable {
      if (reply.ok()) {
        std::get<core::StreamOpened>(std::get<engine::MessageResult>(*reply)).stream |= tag;
      }
      next(std::move(reply));
    };
  }

  /// An engine that stops tells a waiting pull that the server does.
  [[nodiscard]] engine::Done WithResetError(engine::Done done) const {
    return [this, next = std::move(done)](engine::Reply reply) mutable {
      if (phase_ != ResetPhase::kNone && absl::IsUnavailable(reply.status())) reply = WasReset();
      next(std::move(reply));
    };
  }

  const std::shared_ptr<OutcomeGate> gate_;
  core::ReceiverId stream_tag_ = 0;
  std::atomic<ResetPhase> phase_ = ResetPhase::kNone;
  env::MemoryFileSystem files_;
  std::shared_ptr<store::Store> store_;
  std::unique_ptr<Engine> engine_;  // last: it uses the members above
};

MemoryEngine::MemoryEngine(engine::Options options, Dependencies dependencies)
    : options_(std::move(options)), dependencies_(std::move(dependencies)) {}

MemoryEngine::~MemoryEngine() {
  if (current_ != nullptr) Stop(absl::ZeroDuration());  // its last replies may submit commands
}

StatusOr<std::unique_ptr<MemoryEngine>> MemoryEngine::Create(const engine::Options& options,
                                                             Dependencies dependencies,
                                                             log::RecoveryReport* report) {
  std::unique_ptr<store::Store> store = std::move(dependencies.store);
  std::unique_ptr<MemoryEngine> created(new MemoryEngine(options, std::move(dependencies)));
  auto first = std::make_unique<Generation>(created->dependencies_);
  SLUICE_RETURN_IF_ERROR(
      first->Start(options, created->dependencies_, std::move(store), nullptr, report));
  {
    const env::MutexLock lock(created->mutex_);
    created->current_ = std::move(first);
  }
  return created;
}

Status MemoryEngine::Reset(absl::FunctionRef<void(Engine&)> prepare) {
  const env::MutexLock control(control_mutex_);
  if (is_stopped_) return Unavailable("the server is stopping");
  Generation& old = HoldCommands();
  old.StopForReset();

  auto other = std::make_unique<Generation>(dependencies_);
  const Status started = other->Start(options_, dependencies_, nullptr, &old, nullptr);
  SLUICE_CHECK(started.ok(), Message(started));  // the first engine started with the same options
  if (is_dispatching_) other->inner().StartDispatch();
  prepare(other->inner());
  {
    const env::MutexLock lock(mutex_);
    AddCounts(old.inner().Metrics(), &earlier_);
    current_.swap(other);
  }
  other.reset();
  ClockMoved();  // the old engine got these calls until now
  ReleaseCommands();
  return {};
}

MemoryEngine::Generation& MemoryEngine::Current() const {
  const env::MutexLock lock(mutex_);
  return *current_;
}

MemoryEngine::Generation& MemoryEngine::HoldCommands() {
  const env::MutexLock lock(mutex_);
  is_holding_ = true;
  while (submitting_ > 0) submitted_.Wait(mutex_);
  return *current_;
}

// Later commands are held until the earlier ones are submitted, which keeps their order.
void MemoryEngine::ReleaseCommands() {
  Generation& generation = Current();
  const env::MutexLock lock(mutex_);
  while (!held_.empty()) {
    std::vector<engine::InboundCommand> commands = std::exchange(held_, {});
    const env::MutexUnlock unlock(mutex_);
    for (engine::InboundCommand& each : commands) {
      generation.Submit(std::move(each.command), std::move(each.done));
    }
    commands.clear();  // without the lock
  }
  is_holding_ = false;
}

// The lock is released for each call that may run `done`, which may submit another command.
void MemoryEngine::Submit(engine::Command command, engine::Done done) {
  env::MutexLock lock(mutex_);
  if (is_holding_) {
    if (held_.size() < options_.inbox_commands_max) {
      held_.emplace_back(std::move(command), std::move(done));
      return;
    }
    ++earlier_.load.commands_refused;
    lock.Unlock();
    return done(Unavailable("the server is being reset, and {} commands wait: retry with backoff",
                            options_.inbox_commands_max));
  }
  Generation& generation = *current_;
  ++submitting_;
  lock.Unlock();
  generation.Submit(std::move(command), std::move(done));
  lock.Lock();
  if (--submitting_ == 0 && is_holding_) submitted_.NotifyOne();
}

void MemoryEngine::StartDispatch() {
  const env::MutexLock control(control_mutex_);
  is_dispatching_ = true;
  Current().inner().StartDispatch();
}

void MemoryEngine::Stop(Duration grace) {
  const env::MutexLock control(control_mutex_);
  is_stopped_ = true;
  Current().inner().Stop(grace);
}

Status MemoryEngine::Backup(const std::string& /*dir*/) {
  return FailedPrecondition("a server with --in-memory has no data directory to back up");
}

void MemoryEngine::ClockMoved() {
  const env::MutexLock lock(mutex_);
  current_->inner().ClockMoved();
}

engine::EngineMetrics MemoryEngine::Metrics() const {
  const env::MutexLock lock(mutex_);
  engine::EngineMetrics metrics = current_->inner().Metrics();
  AddCounts(earlier_, &metrics);
  return metrics;
}

engine::LoadStats MemoryEngine::Load() const {
  const env::MutexLock lock(mutex_);
  engine::LoadStats load = current_->inner().Load();
  AddCounts(earlier_.load, &load);
  return load;
}

std::uint64_t MemoryEngine::identity_key() const {
  const env::MutexLock lock(mutex_);
  return current_->inner().identity_key();
}

Time MemoryEngine::now() const {
  const env::MutexLock lock(mutex_);
  return current_->inner().now();
}

}  // namespace sluice::server
