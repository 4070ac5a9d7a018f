// SPDX-License-Identifier: Apache-2.0
#pragma once

// An engine for tests of its callers: keeps queues in a map and replies at once on the calling
// thread. It has no tasks, clock or disk.

#include <map>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "engine/engine.h"

namespace sluice::engine::testing {

class FakeEngine final : public Engine {
 public:
  void Submit(Command command, Done done) override {
    submitted_.push_back(std::visit([](const auto& c) { return NameOf(c); }, command));
    if (!refusal.ok()) return done(refusal);
    if (is_silent) {
      pending_.push_back(std::move(done));
      return;
    }
    done(std::visit([this](const auto& c) { return this->Handle(c); }, command));
  }
  void StartDispatch() override {}
  void ClockMoved() override { ++clock_moves; }
  void Stop(Duration) override { is_stopped = true; }
  Status Backup(const std::string& dir) override {
    backup_dirs.push_back(dir);
    return backup_status;
  }
  [[nodiscard]] EngineMetrics Metrics() const override { return metrics; }
  [[nodiscard]] std::uint64_t identity_key() const override { return 1; }
  [[nodiscard]] Time now() const override { return time; }

  /// Names of the commands since the last call.
  std::vector<std::string> TakeSubmitted() { return std::exchange(submitted_, {}); }

  std::map<QueueName, core::Queue> queues;
  std::vector<NamedStats> stats;
  std::vector<core::SubscriptionStats> subscriptions;
  std::map<TaskName, core::Explanation> explanations;
  std::vector<core::Task> tasks;               // of every queue, by sequence
  std::vector<core::DeadLetter> dead_letters;  // of every queue; each listing returns them all
  std::vector<HistoryRow> history;             // of every queue, newest first
  EngineMetrics metrics;
  Status refusal;        // the reply to every command if it is an error
  Status update_status;  // the reply to UpdateQueue if it is an error
  Status backup_status;
  std::vector<std::string> backup_dirs;
  Time time;
  int clock_moves = 0;
  bool is_stopped = false;
  bool is_silent = false;  // does not reply; keeps the callbacks until it is destroyed

 private:
  static std::string NameOf(const GetQueue&) { return "GetQueue"; }
  static std::string NameOf(const CreateQueue&) { return "CreateQueue"; }
  static std::string NameOf(const UpdateQueue&) { return "UpdateQueue"; }
  static std::string NameOf(const PauseQueue&) { return "PauseQueue"; }
  static std::string NameOf(const ResumeQueue&) { return "ResumeQueue"; }
  template <class Other>
  static std::string NameOf(const Other&) {
    return "other";
  }

  Reply Handle(const GetQueue& c) {
    const auto found = queues.find(c.name);
    if (found == queues.end()) return NotFound("queue {}", c.name.ToString());
    return Result(found->second);
  }
  Reply Handle(const CreateQueue& c) {
    queues[c.name].name = c.name;
    Patch(c.settings, &queues[c.name]);
    return Handle(GetQueue{c.name});
  }
  Reply Handle(const UpdateQueue& c) {
    if (!update_status.ok()) return update_status;
    Patch(c.patch, &queues[c.name]);
    return Handle(GetQueue{c.name});
  }
  Reply Handle(const PauseQueue& c) {
    queues[c.name].state = core::QueueState::kPaused;
    return Handle(GetQueue{c.name});
  }
  Reply Handle(const DisableQueue& c) {
    const auto found = queues.find(c.name);
    if (found != queues.end()) found->second.state = core::QueueState::kDisabled;
    return Handle(GetQueue{c.name});
  }
  Reply Handle(const ResumeQueue& c) {
    queues[c.name].state = core::QueueState::kRunning;
    return Handle(GetQueue{c.name});
  }
  Reply Handle(const CollectStats& c) { return Result(Part(stats, c.after, c.count_max)); }
  Reply Handle(const ListTasks& c) {
    TaskPage page;
    for (const core::Task& task : tasks) {
      if (task.body->sequence <= c.after) continue;
      if (page.tasks.size() == c.count_max) {
        page.next_after = page.tasks.back().body->sequence;
        break;
      }
      page.tasks.push_back(task);
    }
    return Result(std::move(page));
  }
  Reply Handle(const ListDeadLetters&) {
    return Result(core::DeadLetterStep{.letters = dead_letters});
  }
  Reply Handle(const ReadHistory& c) {
    HistoryPage page{.is_enabled = true};
    for (const HistoryRow& row : history) {
      if (row.number > c.query.first) continue;
      if (page.rows.size() == c.query.count_max) {
        page.next = row.number;
        break;
      }
      page.rows.push_back(row);
    }
    return Result(std::move(page));
  }
  static Reply Handle(const JobCommand&) { return Result(std::vector<core::Job>()); }
  Reply Handle(const MessageCommand& c) {
    if (std::holds_alternative<ListTopics>(c))
      return Result(MessageResult(std::vector<core::Topic>()));
    if (const auto* explain = std::get_if<ExplainSubscription>(&c)) {
      core::SubscriptionExplanation explanation;
      explanation.resource.name = explain->name;
      return Result(MessageResult(explanation));
    }
    const auto* collect = std::get_if<CollectMessageStats>(&c);
    if (collect == nullptr) return Unimplemented("not in the fake");
    return Result(MessageResult(Part(subscriptions, collect->after, collect->count_max)));
  }
  /// Requires: rows in name order.
  template <typename Row, typename Name>
  static std::vector<Row> Part(const std::vector<Row>& rows, const std::optional<Name>& after,
                               std::size_t count_max) {
    std::vector<Row> part;
    for (const Row& row : rows) {
      if (part.size() < count_max && (!after || *after < row.name)) part.push_back(row);
    }
    return part;
  }
  Reply Handle(const ExplainTask& c) {
    const auto found = explanations.find(c.name);
    if (found == explanations.end()) return NotFound("task {} does not exist", c.name.ToString());
    return Result(found->second);
  }
  template <class Other>
  Reply Handle(const Other&) {
    return Unimplemented("not in the fake");
  }

  static void Patch(const core::QueuePatch& patch, core::Queue* queue) {
    core::QueueConfig& config = queue->config;
    const auto set = [](const auto& from, auto* to) {
      if (from.has_value()) *to = *from;
    };
    set(patch.max_dispatches_per_second, &config.rate.max_dispatches_per_second);
    set(patch.max_burst_size, &config.rate.max_burst_size);
    set(patch.max_concurrent_dispatches, &config.rate.max_concurrent_dispatches);
    set(patch.max_attempts, &config.retry.max_attempts);
    set(patch.max_retry_duration, &config.retry.max_retry_duration);
    set(patch.min_backoff, &config.retry.min_backoff);
    set(patch.max_backoff, &config.retry.max_backoff);
    set(patch.max_doublings, &config.retry.max_doublings);
    set(patch.log_sampling_ratio, &config.log_sampling_ratio);
    set(patch.task_ttl, &config.task_ttl);
    set(patch.tombstone_ttl, &config.tombstone_ttl);
  }

  std::vector<std::string> submitted_;
  std::vector<Done> pending_;
};

}  // namespace sluice::engine::testing
