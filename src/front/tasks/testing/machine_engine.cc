// SPDX-License-Identifier: Apache-2.0
#include "front/tasks/testing/machine_engine.h"

#include <algorithm>
#include <concepts>
#include <variant>
#include <vector>

namespace sluice::front::testing {
namespace {

template <typename T>
engine::Reply ToTaskReply(StatusOr<T> result) {
  if (!result.ok()) return result.status();
  return engine::Result(*std::move(result));
}

engine::Reply ToTaskReply(const Status& status) {
  if (!status.ok()) return status;
  return engine::Result();
}

// Executes a command.
struct TaskCommandRunner {
  core::testing::MachineHarness& harness;
  core::TaskMachine& machine = harness.machine();
  Time now = harness.now();

  engine::Reply operator()(engine::CreateQueue& c) {
    return ToTaskReply(machine.CreateQueue(c.name, c.settings, now));
  }
  engine::Reply operator()(engine::UpdateQueue& c) {
    return ToTaskReply(machine.UpdateQueue(c.name, c.patch, now));
  }
  engine::Reply operator()(engine::GetQueue& c) { return ToTaskReply(machine.GetQueue(c.name)); }
  engine::Reply operator()(engine::ListQueues& c) {
    return engine::Result(machine.ListQueues(c.parent, c.after_id, c.count_max));
  }
  engine::Reply operator()(engine::DeleteQueue& c) {
    return ToTaskReply(machine.DeleteQueue(c.name, now));
  }
  engine::Reply operator()(engine::PauseQueue& c) {
    return ToTaskReply(machine.PauseQueue(c.name, now));
  }
  engine::Reply operator()(engine::ResumeQueue& c) {
    return ToTaskReply(machine.ResumeQueue(c.name, now));
  }
  engine::Reply operator()(engine::DisableQueue& c) {
    return ToTaskReply(machine.DisableQueue(c.name, now));
  }
  engine::Reply operator()(engine::PurgeQueue& c) {
    return ToTaskReply(machine.PurgeQueue(c.name, now));
  }
  engine::Reply operator()(engine::SetAccessPolicy& c) {
    return ToTaskReply(machine.SetAccessPolicy(c.name, c.policy, c.etag));
  }
  engine::Reply operator()(engine::CreateTask& c) {
    return ToTaskReply(machine.CreateTask(c.queue, std::move(c.task), now));
  }
  engine::Reply operator()(engine::CreateTasks& c) {
    return ToTaskReply(machine.CreateTasks(c.call, c.tasks, now));
  }
  engine::Reply operator()(engine::RecordOperation& c) {
    return ToTaskReply(machine.RecordOperation(c.operation, now));
  }
  engine::Reply operator()(engine::GetOperation& c) {
    return ToTaskReply(machine.GetOperation(c.name));
  }
  engine::Reply operator()(engine::GetTask& c) { return ToTaskReply(machine.GetTask(c.name, now)); }
  engine::Reply operator()(engine::DeleteTask& c) {
    return ToTaskReply(machine.DeleteTask(c.name, now));
  }
  engine::Reply operator()(engine::EraseTasks& c) {
    return ToTaskReply(machine.EraseTasks(c.queue, c.family, now));
  }
  engine::Reply operator()(engine::RunTask& c) { return ToTaskReply(machine.RunTask(c.name, now)); }
  engine::Reply operator()(engine::ExplainTask& c) {
    return ToTaskReply(machine.ExplainTask(c.name, now));
  }
  engine::Reply operator()(engine::ExpediteTask& c) {
    return ToTaskReply(machine.ExpediteTask(c.name, now));
  }
  engine::Reply operator()(engine::AddTasks& c) {
    return ToTaskReply(machine.AddTasks(c.queue, c.tasks, now));
  }
  /// Without a store, the history is off.
  engine::Reply operator()(engine::ReadHistory&) { return engine::Result(engine::HistoryPage{}); }
  template <typename T>
    requires std::same_as<T, engine::ListKeys> || std::same_as<T, engine::UpdateKey> ||
             std::same_as<T, engine::ForgetKey> || std::same_as<T, engine::ChangeKeyTasks> ||
             std::same_as<T, engine::ScanKey>
  engine::Reply operator()(T& /*command*/) {
    return Internal("the commands about keys need a store");
  }
  engine::Reply operator()(engine::ListCompletedTasks& c) {
    return ToTaskReply(machine.CompletedTasks(c.queue));
  }
  engine::Reply operator()(engine::ListDeadLetters& c) {
    return ToTaskReply(machine.ListDeadLetters(c.queue, c.selection, now));
  }
  engine::Reply operator()(engine::RedriveDeadLetters& c) {
    return ToTaskReply(machine.RedriveDeadLetters(c.queue, c.selection, now));
  }
  engine::Reply operator()(engine::DeleteDeadLetters& c) {
    return ToTaskReply(machine.DeleteDeadLetters(c.queue, c.selection, now));
  }
  engine::Reply operator()(engine::ListTasks& c) {
    const auto listing = machine.BeginListing(c.queue, now);
    if (!listing.ok()) return listing.status();
    engine::TaskPage page;
    const auto& tasks = harness.ledger().queues().at(listing->queue).tasks;
    for (auto it = tasks.upper_bound(std::max(c.after, listing->purged_through)); it != tasks.end();
         ++it) {
      if (it->second.body->create_time <= listing->created_after) continue;
      if (page.tasks.size() == c.count_max) {
        page.next_after = page.tasks.back().body->sequence;
        break;
      }
      page.tasks.emplace_back(it->second).queue_targets = listing->targets;
    }
    return engine::Result(std::move(page));
  }
  engine::Reply operator()(engine::JobCommand&) { return engine::Result(std::vector<core::Job>()); }
  engine::Reply operator()(engine::MessageCommand&) {
    return Unimplemented("this engine has no messages");
  }
  engine::Reply operator()(engine::LookAhead&) { return Unimplemented("this engine has no lane"); }
  engine::Reply operator()(engine::CollectStats& c) {
    std::vector<engine::NamedStats> all;
    for (const QueueName& name : c.queues ? *c.queues : machine.QueueNames()) {
      const auto queue = machine.GetQueue(name);
      if (queue.ok()) all.push_back({name, queue->state, machine.Stats(name, now).value()});
    }
    return engine::Result(std::move(all));
  }
};

}  // namespace

Status MachineEngine::Backup(const std::string& dir) {
  return Unimplemented("no backup into {}", dir);
}

engine::Reply MachineEngine::Run(engine::Command& command) {
  ++command_count_;
  if (failure_) return *std::exchange(failure_, std::nullopt);
  engine::Reply reply = std::visit(TaskCommandRunner{*harness_}, command);
  if (is_settling_) harness_->Settle();
  return reply;
}

void MachineEngine::Submit(engine::Command command, engine::Done done) {
  env::MutexLock lock(mutex_);
  engine::Reply reply = Run(command);
  if (is_holding_) {
    held_.emplace_back(std::move(done), std::move(reply));
    return;
  }
  lock.Unlock();  // the callback may submit another command
  done(std::move(reply));
}

void MachineEngine::ReleaseReplies() {
  std::deque<std::pair<engine::Done, engine::Reply>> held;
  {
    const env::MutexLock lock(mutex_);
    is_holding_ = false;
    held.swap(held_);
  }
  for (auto& [done, reply] : held) done(std::move(reply));
}

}  // namespace sluice::front::testing
