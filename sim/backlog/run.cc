// SPDX-License-Identifier: Apache-2.0
#include "sim/backlog/run.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "base/split_mix.h"

namespace sluice::sim::backlog {
namespace {

constexpr Duration kTick = absl::Milliseconds(250);
constexpr Duration kCheckInterval = absl::Seconds(5);
constexpr Duration kDrainTimeMax = absl::Hours(3);
/// The longest time for which a worker with room may get nothing of a backlog.
constexpr Duration kHungerMax = absl::Seconds(2);
constexpr Duration kLongJob = absl::Minutes(8);
constexpr int kAttemptsMax = 5;
/// What a worker that announces no limit gets before it has read anything.
constexpr std::int64_t kFirstWithoutLimit = 20;
/// What a worker that announces no limit can have beyond twice its own limit.
constexpr std::int64_t kKeptWithoutLimit = 50;

class Run {
 public:
  Run(std::uint64_t seed, const RunOptions& options) : options_(options), random_(seed) {
    server_.DisableChecks();  // Step verifies the machine less often
  }

  RunReport Tell() {
    const std::uint64_t story = random_.Below(5);
    if (story < 2) {
      WorkOffBacklog();
    } else if (story < 4) {
      FillOneWorker();
    } else {
      CrashWorkers();
    }
    return report_;
  }

 private:
  struct Work {
    std::optional<Duration> duration;  // empty if it crashes its worker
    int runs = 0;
  };

  // --- The stories ---

  void WorkOffBacklog() {
    Begin(/*is_ordered=*/random_.OneIn(4));
    const Duration longest = absl::Seconds(random_.Pick(1, 15, 100, 250));
    const bool is_uniform = random_.OneIn(2);
    const std::int64_t limit = DrawLimit();
    for (std::int64_t n = limit * random_.Between(2, 7); n > 0; --n)
      Add(is_uniform ? longest : random_.UpTo(longest), /*keys=*/2 * limit);
    Publish();
    for (std::int64_t n = random_.Between(1, 3); n > 0; --n) {
      Join(DrawKind(), workers_.empty() ? limit : DrawLimit());
      RunFor(random_.UpTo(longest));
      if (report_.restarts == 0 && random_.OneIn(4)) Restart();
    }
    Drain();
  }

  void FillOneWorker() {
    Begin(/*is_ordered=*/false);
    const ClientKind& kind = DrawKind();
    const std::int64_t limit = DrawLimit();
    // With brief jobs among them, Python still holds four fifths of its limit, and does not read.
    const std::int64_t brief = random_.OneIn(2) ? limit / 5 : 0;
    std::int64_t count = brief > 0 ? limit : limit * random_.Between(1, 8);
    // Only unread messages show that a worker without a limit is full.
    if (!kind.announces_limit) count += 2 * (limit + kKeptWithoutLimit);
    for (std::int64_t n = 0; n < count; ++n) Add(n < brief ? absl::Seconds(2) : kLongJob);
    const bool is_backlog_first = random_.OneIn(2);
    if (is_backlog_first) Publish();
    const Worker& full = Join(kind, limit);
    RunFor(absl::Seconds(2));
    Publish();
    RunFor(absl::Seconds(70));  // longer than any first lease
    CheckWhatIsKept(full);

    // The next worker has room for the rest of the backlog, and for the new messages.
    const ClientKind& idle = DrawKind();
    const std::int64_t burst_max = idle.announces_limit ? DrawLimit() / 2 : kFirstWithoutLimit;
    Join(idle, 2 * (count + burst_max));
    RunFor(absl::Seconds(10));
    for (int round = 0; round < 5 && ok(); ++round) {
      const std::size_t first = messages_.size();
      for (std::int64_t n = random_.Between(1, burst_max); n > 0; --n) Add(absl::ZeroDuration());
      Publish();
      RunFor(kHungerMax);
      for (std::size_t n = first; n < messages_.size(); ++n) {
        if (messages_[n].runs == 0) Fail("message {} waits although a worker is idle", n + 1);
      }
    }
    Drain();
  }

  void CrashWorkers() {
    Begin(/*is_ordered=*/false);
    is_healthy_ = false;
    const std::int64_t limit = DrawLimit();
    for (std::int64_t n = limit * random_.Between(1, 4); n > 0; --n)
      Add(random_.UpTo(absl::Seconds(90)));
    for (std::int64_t n = random_.Between(1, 2); n > 0; --n)
      messages_[random_.Below(messages_.size())].duration.reset();
    Publish();
    for (std::int64_t n = random_.Between(1, 2); n > 0; --n) Join(DrawKind(), limit);
    Drain();  // nobody acknowledges such a message, so it can leave only as a dead letter
  }

  // --- Their steps ---

  std::int64_t DrawLimit() { return random_.Pick<std::int64_t>(5, 20, 60); }
  const ClientKind& DrawKind() { return kClientKinds[random_.Below(kClientKinds.size())]; }

  void Begin(bool is_ordered) {
    config_.is_ordered = is_ordered;
    config_.is_exactly_once = random_.OneIn(3);
    config_.dead_letters = core::DeadLetterPolicy{core::testing::TestTopic("dead"), kAttemptsMax};
    Trace("ordered: {}, exactly once: {}", config_.is_ordered, config_.is_exactly_once);
    server_.MakeTopic("jobs");
    server_.MakeTopic("dead", {.retention = 2 * kDrainTimeMax});
    server_.MakeSubscription(kSubscription, "jobs", config_);
  }

  void Add(Duration duration, std::int64_t keys = 1) {
    messages_.push_back({duration});
    unpublished_.push_back(
        {"m", config_.is_ordered ? fmt::to_string(std::ssize(messages_) % keys) : "", {}});
  }

  void Publish() {
    if (unpublished_.empty()) return;
    Trace("{} messages are published", unpublished_.size());
    server_.Publish("jobs", std::exchange(unpublished_, {}));
    for (auto& [worker, fed] : last_fed_) fed = now();
  }

  const Worker& Join(const ClientKind& kind, std::int64_t limit) {
    const std::string name = fmt::format("worker {}", workers_.size() + 1);
    Trace("{} joins with {} and a limit of {}", name, kind.name, limit);
    last_fed_[name] = now();
    return workers_.emplace_back(
        Worker::Options{name, kind, limit, options_.sabotage}, server_, random_,
        [this, name](const core::DeliveredMessage& message) { return Handle(name, message); });
  }

  void Restart() {
    Trace("the server restarts");
    ++report_.restarts;
    Check();  // the counts of this process are about to be lost
    server_.Skip(random_.UpTo(absl::Seconds(3)));
    server_.Restart();
    for (Worker& worker : workers_) worker.ServerRestarted();
    for (auto& [worker, fed] : last_fed_) fed = now();
  }

  void RunFor(Duration span) {
    for (const Time end = server_.now() + span; server_.now() < end && ok();) Step();
  }

  void Drain() {
    const Time end = server_.now() + kDrainTimeMax;
    while (ok() && server_.Stats(kSubscription).backlog > 0) {
      if (server_.now() > end) Fail("the backlog does not end");
      RunFor(kCheckInterval);
    }
    Check();
  }

  void Step() {
    server_.RunFor(kTick);
    for (Worker& worker : workers_) {
      worker.Step();
      // Python is the first to stop reading.
      if (worker.held() * 5 >= worker.options().limit * 4) last_fed_[worker.options().name] = now();
    }
    if (now() >= next_check_) Check();
  }

  std::optional<Duration> Handle(const std::string& worker,
                                 const core::DeliveredMessage& delivery) {
    const core::MessageSequence number = delivery.token.sequence;
    Work& message = messages_[number - 1];
    Trace("{} handles message {}, attempt {}", worker, number, delivery.attempt);
    ++report_.handled;
    ++message.runs;
    last_fed_[worker] = now();
    if (!message.duration) {
      ++report_.crashes;
      // One attempt is free, because the server cannot know whether the message was read.
      if (message.runs > kAttemptsMax + 1)
        Fail("message {} has crashed {} workers", number, message.runs);
    } else if (is_healthy_) {
      // A restart ends all leases that are not recorded.
      const std::uint64_t repeats_max = config_.is_exactly_once ? 0 : report_.restarts;
      if (std::cmp_greater(message.runs - 1, repeats_max)) Fail("message {} runs again", number);
      if (config_.is_ordered && message.runs == 1) {
        core::MessageSequence& last = last_of_key_[std::string(delivery.view().ordering_key())];
        if (std::exchange(last, number) > number) Fail("message {} was overtaken", number);
      }
    }
    return message.duration;
  }

  // --- Checks ---

  void Check() {
    next_check_ = now() + kCheckInterval;
    if (const Status status = server_.machine().Verify(); !status.ok()) Fail("{}", Message(status));
    const core::SubscriptionStats stats = server_.Stats(kSubscription);
    Trace("backlog {}, leased {}, failed {}", stats.backlog, stats.leased, stats.failed);
    if (stats.troubles.is_at_limit && report_.runs_with_unread == 0 && ExplainUnread() > 0)
      report_.runs_with_unread = 1;
    if (!is_healthy_) return;
    if (stats.dead_lettered > 0) Fail("there are dead letters, although no handler has failed");
    // Restored leases name no client. So they count against all streams, and the unread ones fail.
    if (config_.is_exactly_once && report_.restarts > 0) return;
    if (stats.failed > 0)
      Fail("{} attempts are lost, although no handler has failed", stats.failed);
    if (config_.is_ordered || stats.backlog == stats.leased) return;
    for (const auto& [worker, fed] : last_fed_) {
      if (now() - fed > kHungerMax) Fail("{} has room, but gets nothing of the backlog", worker);
    }
  }

  void CheckWhatIsKept(const Worker& full) {
    // Its first stream can get the whole limit before the others open. Each stream can then have
    // a twentieth of the limit read ahead, and as much unread.
    const auto& [name, kind, limit, sabotage] = full.options();
    const std::int64_t ahead = kind.streams * std::max<std::int64_t>(limit / 20, 1);
    const std::int64_t kept = full.held() + full.unread() - limit;
    std::int64_t kept_max = kind.streams == 1 ? 0 : limit + 2 * ahead;
    if (!kind.announces_limit) kept_max = limit + kKeptWithoutLimit;
    if (sabotage != Sabotage::kIgnoreLimits && kept > kept_max)
      Fail("{} with a limit of {} keeps {} more from other workers", name, limit, kept);
    if (const std::int64_t said = ExplainUnread(); said != full.unread())
      Fail("explain counts {} unread messages instead of {}", said, full.unread());
  }

  std::int64_t ExplainUnread() {
    const auto explanation = server_.machine().Explain(
        core::testing::TestSubscription(kSubscription), std::nullopt, now());
    if (!explanation.ok()) return 0;  // it has to read from disk first
    for (const core::MessageWait& wait : explanation->waits) {
      if (wait.reason == core::MessageWait::Reason::kUnread)
        return static_cast<std::int64_t>(wait.other);
    }
    return 0;
  }

  // --- The report ---

  [[nodiscard]] Time now() const { return server_.now(); }
  [[nodiscard]] bool ok() const { return report_.failures.empty(); }

  template <typename... Arguments>
  void Trace(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
    const std::string line =
        fmt::format("{} {}", absl::ToInt64Milliseconds(now() - start_),
                    fmt::format(format, std::forward<Arguments>(arguments)...));
    for (const char c : line)
      report_.trace_hash = SplitMix(report_.trace_hash + static_cast<unsigned char>(c));
    if (options_.is_verbose) fmt::print("{}\n", line);
  }

  template <typename... Arguments>
  void Fail(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
    if (ok())
      report_.failures.push_back(fmt::format(format, std::forward<Arguments>(arguments)...));
  }

  const RunOptions options_;
  Random random_;
  core::testing::MessageMachineHarness server_{{.pause_min = absl::Seconds(2)}};
  const Time start_ = server_.now();
  core::SubscriptionConfig config_;
  bool is_healthy_ = true;      // no handler fails
  std::vector<Work> messages_;  // by their sequence, less one
  std::vector<core::testing::TestMessage> unpublished_;
  std::deque<Worker> workers_;
  /// When each worker last started a handler or was full, or else when there was new work for it.
  std::map<std::string, Time> last_fed_;
  std::map<std::string, core::MessageSequence> last_of_key_;
  Time next_check_ = start_;
  RunReport report_;
};

}  // namespace

RunReport RunBacklog(std::uint64_t seed, const RunOptions& options) {
  return Run(seed, options).Tell();
}

}  // namespace sluice::sim::backlog
