// SPDX-License-Identifier: Apache-2.0
// Checks the rule for declared resources in random histories of edits, reverts, changes through the
// API, starts, crashes, restores, failovers and rollbacks. An observer notes who changed each
// setting last, and expects:
//
//   quiet   a start changes no setting whose line nobody has edited
//   lands   a setting that the file changed last has the entry's value, or else the default
//   hands   deleting a line does not undo a later change through the API
//   keeps   only a line that names the value shortens a retention
//   starts  an entry is refused whole, only if it does not fit, and without stopping the others

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "config/engine_call.h"
#include "config/plan/execution.h"
#include "engine/command_traits.h"
#include "engine/records/cluster_records.h"
#include "engine/recovery/resource_copy.h"
#include "env/memory/file_system.h"
#include "server/declared_record.h"
#include "server/forwarding_engine.h"
#include "server/memory_engine.h"
#include "sluice/env/system.h"
#include "store/model_store.h"
#include "store/testing/soak.h"

namespace sluice::server::declared_histories_test {
namespace {

/// A queue, a subscription and a job, with some of their settings. A value is a number from 0 to 2,
/// and "state" is 0 or 1.
enum Resource : std::uint8_t { kQueue, kSubscription, kJob };
constexpr std::array kResources = {kQueue, kSubscription, kJob};
using Values = std::map<std::string, int>;
using File = std::map<Resource, Values>;

const Values& DefaultsOf(Resource resource) {
  static const File kDefaults = {
      {kQueue, {{"rate", 2}, {"min", 0}, {"max", 2}, {"keep", 1}, {"state", 0}}},
      {kSubscription, {{"deadline", 0}, {"keep", 1}, {"retry", 0}}},
      {kJob, {{"description", 0}, {"deadline", 1}, {"state", 0}}}};
  return kDefaults.at(resource);
}

constexpr std::array kRates = {5.0, 50.0, 500.0};
constexpr std::array kBackoffs = {absl::Milliseconds(100), absl::Minutes(10), absl::Hours(1)};
constexpr std::array kTaskTtls = {absl::Hours(24 * 10), absl::Hours(24 * 31), absl::Hours(24 * 99)};
constexpr std::array kRetentions = {absl::Hours(1), absl::Hours(24 * 7), absl::Hours(24 * 30)};
constexpr std::array kAckDeadlines = {10, 20, 30};
constexpr std::array kJobDeadlines = {absl::Minutes(1), absl::Minutes(3), absl::Minutes(9)};
constexpr std::array<std::string_view, 3> kWords = {"", "one", "two"};
constexpr std::array kNames = {"projects/local/locations/local/queues/q",
                               "projects/local/subscriptions/sub",
                               "projects/local/locations/local/jobs/j"};

int IndexOf(const auto& values, const auto& value) {
  return static_cast<int>(std::ranges::find(values, value) - values.begin());
}

Values With(Values values, const Values& changes) {
  for (const auto& [key, value] : changes) values[key] = value;
  return values;
}

bool Fits(const Values& values) {
  return !values.contains("min") || values.at("min") <= values.at("max");
}

std::string LineOf(Resource resource, const std::string& key, std::size_t value) {
  const auto seconds = [value](const auto& spans) {
    return fmt::format("{}s", absl::ToDoubleSeconds(spans[value]));
  };
  if (key == "rate") return fmt::format("rate: {}/s", kRates[value]);
  if (key == "min" || key == "max")
    return fmt::format("retry_config.{}_backoff: {}", key, seconds(kBackoffs));
  if (key == "state")
    return value == 1 ? "state: PAUSED" : resource == kJob ? "state: ENABLED" : "state: RUNNING";
  if (key == "description") return fmt::format("description: '{}'", kWords[value]);
  if (key == "retry")
    return fmt::format("retryPolicy: {}",
                       value == 0 ? "null" : fmt::format("{{minimumBackoff: {}s}}", value));
  if (resource == kQueue) return "task_ttl: " + seconds(kTaskTtls);
  if (resource == kJob) return "attemptDeadline: " + seconds(kJobDeadlines);
  return key == "keep" ? "messageRetentionDuration: " + seconds(kRetentions)
                       : fmt::format("ackDeadlineSeconds: {}", kAckDeadlines[value]);
}

std::string TextOf(const File& file) {
  constexpr std::array kHeads = {
      "queues:\n- name: q\n", "subscriptions:\n- name: sub\n  topic: top\n",
      "jobs:\n- name: j\n  schedule: 0 3 * * *\n  httpTarget: {uri: 'http://a.example/'}\n"};
  std::string text = "topics: [{name: top}]\n";
  for (const auto& [resource, entry] : file) {
    text += kHeads[resource];
    for (const auto& [key, value] : entry)
      text += fmt::format("  {}\n", LineOf(resource, key, static_cast<std::size_t>(value)));
  }
  return text;
}

/// What a backup has.
struct Data {
  std::shared_ptr<const store::Store> resources = std::make_shared<store::ModelStore>();
  std::string record;
};

/// A real engine that keeps the shared value, and loses all writes after a crash.
class Deployment final : ForwardingEngine {
 public:
  static std::unique_ptr<Deployment> Open(const Data& data, env::Clock& clock) {
    engine::Options options;
    options.is_dispatching = false;
    options.log.segment_bytes_first = 1u << 16;
    engine::Engine::Dependencies dependencies{
        .clock = &clock, .store = engine::CopyResources(*data.resources).value().store};
    const store::Store* const store = dependencies.store.get();
    return std::make_unique<Deployment>(
        MemoryEngine::Create(options, std::move(dependencies), nullptr).value(), store,
        data.record);
  }
  Deployment(std::unique_ptr<MemoryEngine> engine, const store::Store* store, std::string record)
      : ForwardingEngine(engine.get()),
        record_(std::move(record)),
        engine_(std::move(engine)),
        store_(store) {}

  Data TakeData() {
    engine_->Stop(absl::ZeroDuration());
    return {engine::CopyResources(*store_).value().store, record_};
  }

  /// Returns the plan, or nothing if the start has crashed at write number `crash_at`.
  std::optional<config::Plan> Start(const File& file, const config::ServerOptions& options,
                                    env::FileSystem& files, int crash_at) {
    store::ModelStore shared;
    store::Batch batch;
    batch.Put(engine::SharedValueKey("declared-jobs"), record_);
    EXPECT_TRUE(shared.Apply(batch).ok());
    DeclaredRecordStore record(options, files, &shared);
    writes_left_ = crash_at;
    auto executed =
        config::ApplyDeclarations(config::ParseConfig(TextOf(file), "f.yaml").value(), {}, *this,
                                  record.last(), [&](const config::DeclaredRecord& next) {
                                    if (writes_left_ > 0) record.Save(next, *this);
                                  });
    if (writes_left_ <= 0) return std::nullopt;
    EXPECT_TRUE(executed.ok()) << "starts: " << executed.status();
    return std::move(executed.value().steps);
  }

  /// Applies every line, and leaves a record without entries, as 0.11.0 does.
  void StartOldRelease(const File& file, env::FileSystem& files) {
    EXPECT_TRUE(config::ApplyDeclarations(config::ParseConfig(TextOf(file), "f.yaml").value(), {},
                                          *engine_, {}, [](const config::DeclaredRecord&) {})
                    .ok());
    record_.clear();
    IgnoreError(files.Remove("data/declared-jobs"), "a cluster has no file");
  }

  /// Returns whether the record says that the entry has left the file.
  [[nodiscard]] bool HasLeft(Resource resource) const {
    const std::size_t line = record_.find(fmt::format("= {}", kNames[resource]));
    return line != std::string::npos && record_.find(" left=", line) < record_.find('\n', line);
  }

  std::optional<Values> Read(Resource resource) {
    const engine::Reply reply = Send(Get(resource));
    if (!reply.ok()) return std::nullopt;
    if (const auto* queue = std::get_if<core::Queue>(&*reply)) {
      const core::QueueConfig& now = queue->config;
      return Values{{"rate", IndexOf(kRates, now.rate.max_dispatches_per_second)},
                    {"min", IndexOf(kBackoffs, now.retry.min_backoff)},
                    {"max", IndexOf(kBackoffs, now.retry.max_backoff)},
                    {"keep", IndexOf(kTaskTtls, now.task_ttl)},
                    {"state", queue->state == core::QueueState::kPaused ? 1 : 0}};
    }
    if (const auto* job = std::get_if<core::Job>(&*reply)) {
      const core::JobSettings& now = job->definition->settings;
      return Values{{"description", IndexOf(kWords, now.description)},
                    {"deadline", IndexOf(kJobDeadlines, now.attempt_deadline)},
                    {"state", job->progress.is_paused ? 1 : 0}};
    }
    const auto& now = std::get<core::Subscription>(std::get<engine::MessageResult>(*reply)).config;
    return Values{
        {"deadline", IndexOf(kAckDeadlines, now.ack_deadline_seconds)},
        {"keep", IndexOf(kRetentions, now.retention)},
        {"retry",
         now.retry ? static_cast<int>(absl::ToInt64Seconds(now.retry->minimum_backoff)) : 0}};
  }

  /// Gives an existing resource these values through the API.
  void Write(Resource resource, const Values& values) {
    const auto at = [&](const auto& list, const char* key) {
      return list[static_cast<std::size_t>(values.at(key))];
    };
    std::vector<engine::Command> commands;
    if (resource == kQueue) {
      commands.emplace_back(engine::UpdateQueue{Queue(),
                                                {.max_dispatches_per_second = at(kRates, "rate"),
                                                 .min_backoff = at(kBackoffs, "min"),
                                                 .max_backoff = at(kBackoffs, "max"),
                                                 .task_ttl = at(kTaskTtls, "keep")}});
      commands.push_back(values.at("state") == 1 ? engine::Command(engine::PauseQueue{Queue()})
                                                 : engine::Command(engine::ResumeQueue{Queue()}));
    } else if (resource == kJob) {
      const core::Job job = std::get<core::Job>(Send(Get(kJob)).value());
      auto changed = std::make_shared<core::JobDefinition>(*job.definition);
      changed->settings.description = at(kWords, "description");
      changed->settings.attempt_deadline = at(kJobDeadlines, "deadline");
      commands.emplace_back(
          engine::JobCommand(engine::UpdateJob{job.name, job.definition, changed}));
      if (job.progress.is_paused != (values.at("state") == 1))
        commands.emplace_back(
            engine::JobCommand(engine::SetJobPaused{job.name, !job.progress.is_paused}));
    } else {
      const auto change = [&](core::SubscriptionConfig now) -> StatusOr<core::SubscriptionConfig> {
        now.ack_deadline_seconds = at(kAckDeadlines, "deadline");
        now.retention = at(kRetentions, "keep");
        now.retry.reset();
        if (values.at("retry") > 0)
          now.retry.emplace().minimum_backoff = absl::Seconds(values.at("retry"));
        return now;
      };
      commands.emplace_back(
          engine::MessageCommand(engine::UpdateSubscription{Subscription(), change}));
    }
    for (engine::Command& each : commands) EXPECT_EQ(Send(std::move(each)).status(), Status());
  }

  void Delete(Resource resource) {
    using engine::Command;
    IgnoreError(
        Send(resource == kQueue ? Command(engine::DeleteQueue{Queue()})
             : resource == kJob
                 ? Command(engine::JobCommand(engine::DeleteJob{kNames[kJob]}))
                 : Command(engine::MessageCommand(engine::DeleteSubscription{Subscription()})))
            .status(),
        "the resource may be missing");
  }

 private:
  static QueueName Queue() { return QueueName::Parse(kNames[kQueue]).value(); }
  static SubscriptionName Subscription() {
    return SubscriptionName::Parse(kNames[kSubscription]).value();
  }
  static engine::Command Get(Resource resource) {
    if (resource == kQueue) return engine::GetQueue{Queue()};
    if (resource == kJob) return engine::JobCommand(engine::GetJob{kNames[kJob]});
    return engine::MessageCommand(engine::GetSubscription{Subscription()});
  }
  engine::Reply Send(engine::Command command) {
    return config::Call(*engine_, std::move(command), config::kDeclarationWaitMax);
  }

  void Submit(engine::Command command, engine::Done done) override {
    if (engine::TraitsOf(command).effect != engine::DataEffect::kOnlyReads && --writes_left_ <= 0)
      return done(Unavailable("crashed"));
    engine_->Submit(std::move(command), std::move(done));
  }
  void PutShared(std::string_view /*name*/, const std::string& value) override {
    if (--writes_left_ > 0) record_ = value;
  }

  std::string record_;
  const std::unique_ptr<MemoryEngine> engine_;
  const store::Store* const store_;
  int writes_left_ = 0;
};

/// What the observer knows of one resource.
struct Knowledge {
  Values applied;                 // the entry that was last applied in full
  std::set<std::string> edited;   // the settings of the edits that have crashed since
  std::set<std::string> by_hand;  // the settings that the file did not change last
};

class History {
 public:
  explicit History(std::uint32_t seed) : random_(seed) {
    options_.data_dir = "data";
    if (seed % 2 == 0) options_.cluster.journal = "postgresql://";
    EXPECT_TRUE(files_.CreateDirectory("data").ok());
  }

  void Run(int steps) {
    const std::pair<int, void (History::*)()> actions[] = {
        {30, &History::Edit},   {30, &History::Start},
        {15, &History::Update}, {10, &History::Revert},
        {8, &History::Crash},   {2, &History::RollBack},
        {2, &History::Delete},  {2, &History::BackUpOrFailOver},
        {1, &History::Restore}};
    for (int step = 0; step < steps && !::testing::Test::HasFailure(); ++step) {
      int chance = Below(100);
      const auto* action = std::ranges::find_if(
          actions, [&chance](const auto& each) { return (chance -= each.first) < 0; });
      (this->*action->second)();
    }
  }

 private:
  int Below(std::size_t end) { return static_cast<int>(random_() % end); }
  Resource AnyResource() { return static_cast<Resource>(Below(kResources.size())); }
  std::pair<std::string, int> AnySetting(Resource resource) {
    const Values& all = DefaultsOf(resource);
    const std::string& key = std::next(all.begin(), Below(all.size()))->first;
    return {key, Below(key == "state" ? 2 : 3)};
  }

  void Edit() {
    File file = versions_.back();
    const Resource resource = AnyResource();
    const auto [key, value] = AnySetting(resource);
    const int chance = Below(100);
    if (chance < 5) {
      file.erase(resource);
    } else if (chance < 40 || (key == "retry" && value == 0)) {
      file[resource].erase(key);
    } else {
      file[resource][key] = value;
    }
    if (!file.contains(kQueue) || Fits(With(DefaultsOf(kQueue), file[kQueue])))
      versions_.push_back(file);
  }

  void Revert() {
    const int back = Below(std::min<std::size_t>(3, versions_.size()));
    versions_.push_back(*std::next(versions_.rbegin(), back));
  }

  void Update() {
    const Resource resource = AnyResource();
    const auto [key, value] = AnySetting(resource);
    const std::optional<Values> present = server_->Read(resource);
    if (!present || present->at(key) == value || !Fits(With(*present, {{key, value}}))) return;
    server_->Write(resource, With(*present, {{key, value}}));
    known_[resource].by_hand.insert(key);
  }

  void Delete() { server_->Delete(AnyResource()); }

  /// Another engine continues with the same data.
  void BackUpOrFailOver() {
    backup_ = {server_->TakeData(), known_};
    server_ = Deployment::Open(backup_.first, clock_);
  }

  void Restore() {
    server_ = Deployment::Open(backup_.first, clock_);
    known_ = backup_.second;
    IgnoreError(files_.Remove("data/declared-jobs"), "a backup does not have the file");
  }

  /// From now on, the values are the resource's own, and a line that names one is new.
  void Forget(Resource resource, const Values& except = {}) {
    for (const auto& [key, value] : DefaultsOf(resource)) {
      if (except.contains(key)) continue;
      known_[resource].applied.erase(key);
      known_[resource].by_hand.insert(key);
    }
  }

  void RollBack() {
    server_->StartOldRelease(versions_.back(), files_);
    for (const Resource each : kResources) Forget(each);
  }

  void Start() { StartUntil(1000); }
  void Crash() { StartUntil(1 + Below(6)); }

  void StartUntil(int crash_at) {
    const File& file = versions_.back();
    SCOPED_TRACE(TextOf(file));
    std::map<Resource, std::optional<Values>> before;
    std::map<Resource, bool> had_left;
    for (const Resource each : kResources) {
      before[each] = server_->Read(each);
      had_left[each] = server_->HasLeft(each);
    }
    const std::optional<config::Plan> plan = server_->Start(file, options_, files_, crash_at);
    for (const Resource each : kResources) {
      SCOPED_TRACE(kNames[each]);
      if (!file.contains(each)) {
        EXPECT_EQ(server_->Read(each), before[each]) << "quiet: the entry has left";
        continue;
      }
      if (had_left[each] && !server_->HasLeft(each)) Forget(each, /*except=*/file.at(each));
      std::optional<bool> is_refused;
      if (plan) {
        is_refused = std::ranges::find(*plan, kNames[each], &config::PlanStep::name)->action ==
                     config::PlanStep::Action::kRefuse;
      }
      Observe(each, file.at(each), before[each], is_refused);
    }
  }

  /// `is_refused` has no value after a crash.
  void Observe(Resource resource, const Values& entry, const std::optional<Values>& before,
               std::optional<bool> is_refused) {
    Knowledge& known = known_[resource];
    if (!before) known = {.edited = known.edited};
    const Values& defaults = DefaultsOf(resource);
    const auto line = [](const Values& values, const std::string& key) {
      return values.contains(key) ? values.at(key) : -1;
    };
    std::set<std::string> differing;
    for (const auto& [key, value] : defaults) {
      if (line(known.applied, key) != line(entry, key)) differing.insert(key);
    }
    if (!is_refused) known.edited.insert_range(differing);
    const std::optional<Values> after = server_->Read(resource);
    for (const auto& [key, old] : before.value_or(Values())) {
      if (after->at(key) == old) continue;
      EXPECT_TRUE(known.edited.contains(key) || differing.contains(key)) << "quiet: " << key;
      EXPECT_TRUE(entry.contains(key) || known.edited.contains(key) ||
                  !known.by_hand.contains(key) || old == line(known.applied, key))
          << "hands: " << key;
      EXPECT_TRUE(key != "keep" || after->at(key) > old || entry.contains(key)) << "keeps";
    }
    if (!is_refused) return;
    if (*is_refused) {
      EXPECT_EQ(after, before) << "starts: a part of a refused entry was applied";
      // An entry that returns finds values that have become the resource's own.
      EXPECT_TRUE(known.by_hand.contains("min") || known.by_hand.contains("max") ||
                  server_->HasLeft(resource))
          << "starts";
      return;
    }
    ASSERT_TRUE(after.has_value()) << "lands: the resource is missing";
    std::erase_if(known.by_hand, [&](const std::string& key) {
      return differing.contains(key) && entry.contains(key);
    });
    for (const auto& [key, wanted] : With(defaults, entry)) {
      const bool is_kept_longer = key == "keep" && !entry.contains(key) && after->at(key) > wanted;
      EXPECT_TRUE(known.by_hand.contains(key) || is_kept_longer || after->at(key) == wanted)
          << "lands: " << key;
    }
    known.applied = entry;
    known.edited.clear();
  }

  std::mt19937 random_;
  env::SystemClock clock_;
  env::MemoryFileSystem files_;
  config::ServerOptions options_;
  std::vector<File> versions_ = {{{kQueue, {}}, {kSubscription, {}}, {kJob, {}}}};
  std::map<Resource, Knowledge> known_;
  std::pair<Data, std::map<Resource, Knowledge>> backup_;
  std::unique_ptr<Deployment> server_ = Deployment::Open(backup_.first, clock_);
};

TEST(DeclaredHistories, TheLatestChangeOfEachSettingWins) {
  for (std::uint32_t seed = 0; std::cmp_less(seed, 20 + 10 * store::RoundsOr(1)) && !HasFailure();
       ++seed) {
    SCOPED_TRACE(seed);
    History(seed).Run(100);
  }
}

}  // namespace
}  // namespace sluice::server::declared_histories_test
