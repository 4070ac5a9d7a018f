// SPDX-License-Identifier: Apache-2.0
#include "admin/idle/idle_check.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "admin/explain/messages.h"
#include "admin/explain/queue.h"
#include "admin/json_response.h"
#include "admin/submit_all.h"
#include "base/google_phrases.h"
#include "base/value_text.h"

namespace sluice::admin {
namespace {

using SubscriptionRows = std::vector<core::SubscriptionStats>;

/// Subscriptions whose backlog one step looks at.
constexpr std::size_t kBacklogsPerStep = 50;

Status AddIdleName(const std::string& name, IdleQuery* query) {
  std::string project;
  if (name.find("/locations/") != std::string::npos && name.find("/queues/") != std::string::npos) {
    SLUICE_ASSIGN_OR_RETURN(const QueueName queue, QueueName::Parse(name));
    project = queue.location.project;
    query->queues.insert(queue);
  } else if (name.find("/subscriptions/") != std::string::npos) {
    SLUICE_ASSIGN_OR_RETURN(const SubscriptionName subscription, SubscriptionName::Parse(name));
    project = subscription.project;
    query->subscriptions.insert(subscription);
  } else {
    return InvalidArgument(
        "names: \"{}\" is neither projects/P/locations/L/queues/Q nor projects/P/subscriptions/S",
        name);
  }
  // Access control has checked the caller's role on this project only.
  if (query->project.empty() || query->project == project) return {};
  return InvalidArgument("names: {} is not in the project {}", name, query->project);
}

bool IsQueueIdle(const core::QueueStats& stats, bool ignores_scheduled, Time now) {
  if (stats.in_flight > 0) return false;  // also of a task that was deleted
  if (stats.task_count == 0) return true;
  if (!ignores_scheduled) return false;
  if (stats.next_schedule_time) return *stats.next_schedule_time > now;
  // A queue with keys has no next time if all its tasks belong to paused keys. One without keys has
  // none while it loads its schedule.
  return stats.keys.count > 0;
}

/// `first`: the beginning of its backlog, without the messages that its filter will drop.
bool IsBacklogIdle(const core::MessagePage& first, const core::SubscriptionExplanation& explanation,
                   bool ignores_scheduled) {
  if (explanation.stats.leased > 0) return false;
  if (first.messages.empty() && first.next_after == 0) return true;
  const auto is_backoff = [](const core::MessageWait& wait) {
    return wait.reason == core::MessageWait::Reason::kAllRetried ||
           wait.reason == core::MessageWait::Reason::kPushPaused;
  };
  return ignores_scheduled && !explanation.waits.empty() &&
         std::ranges::all_of(explanation.waits, is_backoff);
}

/// Returns the time until the first of `waits` ends, or infinity if none has a known end.
Duration TimeUntilFirstEnd(const std::vector<responses::Reason>& waits, Time now) {
  Duration first = absl::InfiniteDuration();
  for (const responses::Reason& wait : waits) {
    if (!wait.until) continue;
    const Time end = ParseTime(*wait.until).value_or(now);
    if (end > now) first = std::min(first, end - now);
  }
  return first;
}

/// Returns how far the clock must advance before the queue can go on, or infinity if the queue
/// waits for something else.
Duration AdvanceForQueue(const responses::Queue& row, const core::QueueConfig& config, Time now) {
  if (row.state != "RUNNING") return absl::InfiniteDuration();
  Duration advance = TimeUntilFirstEnd(row.waits, now);
  if (!row.waits.empty() && row.waits.front().reason == "RATE") {
    // The wait ends with the first token, but the queue can use a whole burst.
    const double tokens =
        std::min<double>(static_cast<double>(row.tasks), config.rate.max_burst_size);
    advance = absl::Seconds(tokens / row.effective_rate);
  }
  for (const responses::Key& key : responses::OrEmpty(row.limited_keys)) {
    advance = std::min(advance, TimeUntilFirstEnd(key.waits, now));
  }
  return advance;
}

responses::StoppedClock StoppedClockOf(Duration advance) {
  constexpr std::string_view kStopped = "the server runs on virtual time, so its clock is stopped";
  if (advance == absl::InfiniteDuration()) return {.text = std::string(kStopped)};
  const Duration rounded = absl::Ceil(advance, absl::Seconds(1));
  return {.text = fmt::format("{}; let at least {} pass so that more work can start, with "
                              "time:run, run_for() in Python or runFor() in Node.js",
                              kStopped, DurationText(rounded)),
          .advance_seconds = absl::ToInt64Seconds(rounded)};
}

auto ActivityOf(const core::SubscriptionStats& stats) {
  return std::tie(stats.backlog, stats.leased, stats.delivered, stats.acknowledged, stats.failed,
                  stats.dead_lettered);
}

/// Null if there is none. Requires: rows in name order.
template <typename Row, typename Name>
const Row* FindRowNamed(const std::vector<Row>& rows, const Name& name) {
  const auto found = std::ranges::lower_bound(rows, name, std::less<>(), &Row::name);
  return found != rows.end() && found->name == name ? &*found : nullptr;
}

template <typename T>
const T& MessageResultIn(const engine::Reply& reply) {
  return std::get<T>(std::get<engine::MessageResult>(*reply));
}

}  // namespace

StatusOr<Duration> ParseIdleTimeout(const std::optional<std::string>& text) {
  if (!text) return kIdleTimeoutDefault;
  const StatusOr<Duration> span = ParseDuration(*text, absl::ZeroDuration(), kIdleTimeoutMax);
  if (!span.ok()) return InvalidArgument("timeout: {}", Message(span.status()));
  return *span;
}

StatusOr<IdleQuery> IdleQuery::Parse(std::string_view body) {
  requests::WaitUntilIdle fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  return FromFields(fields);
}

StatusOr<IdleQuery> IdleQuery::FromFields(const requests::WaitUntilIdle& fields) {
  IdleQuery query;
  query.project = fields.project.value_or("");
  constexpr std::string_view kPrefix = "projects/";
  if (query.project == kPrefix) return InvalidArgument("project: the id is missing");
  if (query.project.starts_with(kPrefix)) query.project.erase(0, kPrefix.size());
  query.ignores_scheduled = fields.ignore_scheduled.value_or(false);
  SLUICE_ASSIGN_OR_RETURN(query.timeout, ParseIdleTimeout(fields.timeout));
  for (const std::string& name : responses::OrEmpty(fields.names)) {
    SLUICE_RETURN_IF_ERROR(AddIdleName(name, &query));
  }
  return query;
}

/// One check. Its steps follow each other in the order in which they are defined.
class IdleChecker::Run : public std::enable_shared_from_this<Run> {
 public:
  Run(IdleChecker* checker, std::shared_ptr<const IdleQuery> query, bool lists_busy, Done done)
      : checker_(*checker),
        query_(std::move(query)),
        lists_busy_(lists_busy),
        done_(std::move(done)) {}

  void Begin() { ReadSubscriptions(&Run::OnFirstReading); }

 private:
  using Replies = std::vector<engine::Reply>;

  void OnFirstReading(SubscriptionRows rows) {
    before_ = std::move(rows);
    for (const SubscriptionName& name : query_->subscriptions) {
      if (FindRowNamed(before_, name) != nullptr) continue;
      return done_(NotFound("subscription {} does not exist", name.ToString()));
    }
    ReadBacklogs();
  }

  void ReadBacklogs() {
    const std::size_t busy_max = lists_busy_ ? kBusyListedMax : 1;
    std::vector<engine::Command> commands;
    for (; next_ < before_.size() && busy_subscriptions_.size() < busy_max &&
           commands.size() < 2 * kBacklogsPerStep;
         ++next_) {
      const core::SubscriptionStats& stats = before_[next_];
      if (stats.leased > 0) {
        busy_subscriptions_.insert(stats.name);
      } else if (stats.backlog > 0) {
        commands.emplace_back(engine::MessageCommand(engine::PeekMessages{stats.name, 0, 1}));
        commands.push_back(ExplanationOf(stats.name));
      }
    }
    if (commands.empty()) return ReadQueues();
    Submit(std::move(commands), &Run::OnBacklogs);
  }

  void OnBacklogs(const Replies& replies) {
    for (std::size_t i = 0; i < replies.size(); i += 2) {
      if (!replies[i].ok() || !replies[i + 1].ok()) continue;  // deleted meanwhile
      const auto& explanation = MessageResultIn<core::SubscriptionExplanation>(replies[i + 1]);
      if (!IsBacklogIdle(MessageResultIn<core::MessagePage>(replies[i]), explanation,
                         query_->ignores_scheduled)) {
        busy_subscriptions_.insert(explanation.resource.name);
      }
    }
    ReadBacklogs();
  }

  void ReadQueues() {
    engine::CollectStats collect;
    if (query_->has_names()) {
      collect.queues.emplace(query_->queues.begin(), query_->queues.end());
      return Submit(Commands(std::move(collect)), &Run::OnQueues);
    }
    const std::string prefix =
        query_->project.empty() ? "" : fmt::format("projects/{}/", query_->project);
    const auto is_busy = [query = query_](const core::Job& job, core::JobTime now) {
      return job.has_open_attempt() || job.DueTimeOnClock(now) <= now.clock ||
             (!std::ranges::all_of(job.progress.runs, &core::JobRun::predates_pause) &&
              !query->ignores_scheduled);
    };
    const engine::JobCommand any = engine::ListJobs{.prefix = prefix, .count_max = 1};
    const engine::JobCommand busy =
        engine::ListJobs{.prefix = prefix, .count_max = kBusyListedMax, .filter = is_busy};
    Submit(Commands(any, busy, std::move(collect), busy), &Run::OnJobsAndQueues);
  }

  void OnJobsAndQueues(const Replies& replies) {
    using Jobs = std::vector<core::Job>;
    has_jobs_ = !std::get<Jobs>(*replies[0]).empty();
    for (const engine::Reply* reply : {&replies[1], &replies[3]}) {
      for (const core::Job& job : std::get<Jobs>(**reply)) {
        busy_jobs_.insert(job.name);
        const Duration left = job.DueTimeOnClock(job.copied_at) - job.copied_at.clock;
        if (left > absl::ZeroDuration() && !job.has_open_attempt())
          advance_ = std::min(advance_, left);
      }
    }
    OnQueues({replies[2]});
  }

  void OnQueues(const Replies& replies) {
    const auto& rows = std::get<std::vector<engine::NamedStats>>(*replies[0]);
    for (const QueueName& name : query_->queues) {
      if (FindRowNamed(rows, name) != nullptr) continue;
      return done_(NotFound("{}: {}", google_phrase::kQueueMissing, name.ToString()));
    }
    const Time now = checker_.engine_.now();
    bool is_anything_chosen = !before_.empty() || has_jobs_;
    for (const engine::NamedStats& row : rows) {
      if (!IsInProject(row.name.location.project)) continue;
      is_anything_chosen = true;
      dead_letters_ += row.stats.dead_letter_count;
      if (IsQueueIdle(row.stats, query_->ignores_scheduled, now)) continue;
      if (busy_queues_.size() < kBusyListedMax) busy_queues_.push_back(row);
    }
    if (!is_anything_chosen && !query_->project.empty()) {
      return done_(NotFound("project {} has no queues and no subscriptions", query_->project));
    }
    if (!busy_jobs_.empty() || !busy_queues_.empty() || !busy_subscriptions_.empty())
      return ExplainBusy();
    ReadSubscriptions(&Run::OnSecondReading);
  }

  // NOLINTNEXTLINE(performance-unnecessary-value-param): has the type of OnFirstReading
  void OnSecondReading(SubscriptionRows rows) {
    for (const core::SubscriptionStats& after : rows) {
      const core::SubscriptionStats* const before = FindRowNamed(before_, after.name);
      if (before != nullptr && ActivityOf(*before) == ActivityOf(after)) continue;
      busy_subscriptions_.insert(after.name);
    }
    if (busy_subscriptions_.empty() && rows.size() == before_.size()) return done_(Report(true));
    ExplainBusy();
  }

  void ExplainBusy() {
    if (!lists_busy_ || (busy_queues_.empty() && busy_subscriptions_.empty()))
      return EndBusy(Report(false));
    std::vector<engine::Command> commands;
    commands.reserve(busy_queues_.size() + busy_subscriptions_.size());
    for (const engine::NamedStats& row : busy_queues_) {
      commands.emplace_back(engine::GetQueue{row.name});
    }
    for (const SubscriptionName& name : busy_subscriptions_) {
      if (commands.size() == busy_queues_.size() + kBusyListedMax) break;
      commands.push_back(ExplanationOf(name));
    }
    Submit(std::move(commands), &Run::OnExplanations);
  }

  void OnExplanations(const Replies& replies) {
    const Time now = checker_.engine_.now();
    responses::IdleReport report = Report(false);
    for (std::size_t i = 0; i < replies.size(); ++i) {
      if (!replies[i].ok()) continue;  // deleted meanwhile
      if (i < busy_queues_.size()) {
        const auto& queue = std::get<core::Queue>(*replies[i]);
        report.queues.push_back(
            QueueResponse(queue, busy_queues_[i].stats, now, query_->responses));
        advance_ = std::min(advance_, AdvanceForQueue(report.queues.back(), queue.config, now));
        continue;
      }
      responses::Subscription row =
          SubscriptionResponse(MessageResultIn<core::SubscriptionExplanation>(replies[i]), now,
                               query_->subscription_access);
      row.receivers.reset();
      advance_ = std::min(advance_, TimeUntilFirstEnd(row.waits, now));
      report.subscriptions.push_back(std::move(row));
    }
    EndBusy(std::move(report));
  }

  void EndBusy(responses::IdleReport report) const {
    if (checker_.is_time_virtual_) report.stopped_clock = StoppedClockOf(advance_);
    done_(report);
  }

  [[nodiscard]] responses::IdleReport Report(bool is_idle) const {
    responses::IdleReport report{.idle = is_idle};
    if (dead_letters_ > 0) report.dead_letters = dead_letters_;
    if (lists_busy_ && !busy_jobs_.empty())
      report.jobs.emplace(busy_jobs_.begin(), busy_jobs_.end());
    return report;
  }

  static engine::Command ExplanationOf(const SubscriptionName& name) {
    return engine::MessageCommand(engine::ExplainSubscription{name, std::nullopt});
  }

  [[nodiscard]] bool IsInProject(const std::string& project) const {
    return query_->project.empty() || query_->project == project;
  }

  [[nodiscard]] bool IsChosen(const SubscriptionName& name) const {
    return query_->has_names() ? query_->subscriptions.contains(name) : IsInProject(name.project);
  }

  /// Continues with the chosen ones.
  void ReadSubscriptions(void (Run::*next)(SubscriptionRows)) {
    if (query_->has_names() && query_->subscriptions.empty()) return (this->*next)({});
    using Rows = StatsScan<core::SubscriptionStats>::Rows;
    checker_.subscriptions_.Run([self = shared_from_this(), next](const StatusOr<Rows>& all) {
      if (!all.ok()) return self->done_(all.status());
      SubscriptionRows chosen;
      for (const core::SubscriptionStats& row : **all) {
        if (self->IsChosen(row.name)) chosen.push_back(row);
      }
      (*self.*next)(std::move(chosen));
    });
  }

  /// Continues unless there is an error other than NOT_FOUND.
  void Submit(std::vector<engine::Command> commands, void (Run::*next)(const Replies&)) {
    SubmitAll(checker_.engine_, checker_.worker_, std::move(commands),
              [self = shared_from_this(), next](const Replies& replies) {
                for (const engine::Reply& reply : replies) {
                  if (reply.ok() || absl::IsNotFound(reply.status())) continue;
                  return self->done_(reply.status());
                }
                (*self.*next)(replies);
              });
  }

  IdleChecker& checker_;
  const std::shared_ptr<const IdleQuery> query_;
  const bool lists_busy_;
  const Done done_;

  SubscriptionRows before_;
  std::size_t next_ = 0;  // in before_, for ReadBacklogs
  std::uint64_t dead_letters_ = 0;
  std::vector<engine::NamedStats> busy_queues_;
  std::set<SubscriptionName> busy_subscriptions_;
  bool has_jobs_ = false;
  std::set<std::string> busy_jobs_;
  /// How long it takes until the first of the listed work can go on.
  Duration advance_ = absl::InfiniteDuration();
};

void IdleChecker::Check(std::shared_ptr<const IdleQuery> query, bool lists_busy, Done done) {
  std::make_shared<Run>(this, std::move(query), lists_busy, std::move(done))->Begin();
}

}  // namespace sluice::admin
