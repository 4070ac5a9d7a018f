// SPDX-License-Identifier: Apache-2.0
#pragma once

// For tests of the loop: a fake service, a sink that can crash at each call, and a subscription.

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sink_runner/run/sink_port.h"
#include "sink_runner/sources/record_source.h"
#include "sink_runner/sources/taken_messages.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::sink_runner {

/// A record that cannot become a task.
inline constexpr std::string_view kBad = "bad";
/// A record at which the sink fails as a whole.
inline constexpr std::string_view kFatal = "fatal";

/// The service: a set of task names. A second create of a name has no effect.
class Service {
 public:
  void Create(const std::string& name) {
    const env::MutexLock lock(mutex_);
    while (is_holding_) changed_.Wait(mutex_);
    ++creates_;
    tasks_.insert(name);
  }
  /// While it holds, creates block.
  void Hold(bool is_holding) {
    const env::MutexLock lock(mutex_);
    is_holding_ = is_holding;
    changed_.NotifyAll();
  }
  void ClearTasks() {
    const env::MutexLock lock(mutex_);
    tasks_.clear();
  }
  bool Has(const std::string& name) {
    const env::MutexLock lock(mutex_);
    return tasks_.contains(name);
  }
  std::set<std::string> tasks() {
    const env::MutexLock lock(mutex_);
    return tasks_;
  }
  int creates() {
    const env::MutexLock lock(mutex_);
    return creates_;
  }

 private:
  env::Mutex mutex_;
  env::CondVar changed_;
  std::set<std::string> tasks_ ABSL_GUARDED_BY(mutex_);
  int creates_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_holding_ ABSL_GUARDED_BY(mutex_) = false;
};

class Lines : public Batch {
 public:
  explicit Lines(std::string text) : text_(std::move(text)) {}
  [[nodiscard]] Status Encode(std::string* out) const override {
    *out = text_;
    return {};
  }

 private:
  const std::string text_;
};

/// Stages lines as tasks. Their names contain a number from `names`, which is unique, or, if that
/// is null, only the line.
class StagingSink : public SinkPort {
 public:
  StagingSink(RunState* run_state, Service* service, int* names, int* calls_left)
      : SinkPort(run_state), service_(service), names_(names), calls_left_(calls_left) {}

  void Write(std::uint64_t number, Record record) override {
    if (record.text == kBad && !refuses_late) return Refuse(number);
    const Status step = record.text == kFatal ? Internal("the sink has failed") : Step();
    if (!step.ok()) return state().End(Ending::kFailedRun, step);
    if (record.text == kBad) return late_.push_back(number);
    batch_ += fmt::format("{}#{}\n", record.text, names_ == nullptr ? 0 : (*names_)++);
    ++tasks_;
    most_staged = std::max(most_staged, tasks_);
    state().OnDone(number);
  }
  void WaitUntil(env::MonotonicTime /*time*/) override {
    for (const std::uint64_t number : std::exchange(late_, {})) Refuse(number);
  }
  StatusOr<std::unique_ptr<Batch>> TakeBatch() override {
    SLUICE_RETURN_IF_ERROR(Step());  // the writer's flush
    SLUICE_RETURN_IF_ERROR(Step());
    tasks_ = 0;
    if (batch_.empty()) return std::unique_ptr<Batch>();
    auto batch = std::make_unique<Lines>(std::exchange(batch_, ""));
    if (!is_eager) return batch;
    SLUICE_RETURN_IF_ERROR(Commit(*batch));
    return std::unique_ptr<Batch>();
  }
  StatusOr<std::unique_ptr<Batch>> Decode(std::string_view bytes) override {
    return std::make_unique<Lines>(std::string(bytes));
  }
  Status Commit(const Batch& lines) override {
    if (refuses_batches) return InvalidArgument("the service refused each task");
    std::string batch;
    SLUICE_RETURN_IF_ERROR(lines.Encode(&batch));
    for (std::size_t begin = 0; begin < batch.size();) {
      SLUICE_RETURN_IF_ERROR(Step());
      const std::size_t end = batch.find('\n', begin);
      service_->Create(batch.substr(begin, end - begin));
      begin = end + 1;
    }
    return Step();
  }
  [[nodiscard]] bool has_refused_batch() const override { return refuses_batches; }
  Status Close() override { return {}; }
  [[nodiscard]] BatchFill fill() const override {
    return {.tasks = tasks_, .bytes = 0, .tasks_max = tasks_max, .bytes_max = 1 << 30};
  }

  std::int64_t tasks_max = 8;
  std::int64_t most_staged = 0;
  bool refuses_late = false;  // the service refuses kBad after later records are written
  bool refuses_batches = false;
  bool is_eager = false;  // creates the tasks before each checkpoint, as at-least-once does

 private:
  void Refuse(std::uint64_t number) {
    state().OnFailure(Fault::kRefused,
                      {.id = number,
                       .record = {},
                       .task = {},
                       .cause = sink::Failure(InvalidArgument("no task can be made of it"))});
  }
  Status Step() {
    const env::MutexLock lock(steps_);
    if (*calls_left_ == 0) return Aborted("the process died here");
    if (*calls_left_ > 0) --*calls_left_;
    return {};
  }

  Service* service_;
  int* names_;
  env::Mutex steps_;
  int* calls_left_ ABSL_PT_GUARDED_BY(steps_);
  std::string batch_;
  std::int64_t tasks_ = 0;
  std::vector<std::uint64_t> late_;
};

/// A subscription with `messages` messages. Each run receives those that are not acknowledged.
struct Subscription {
  int messages = 0;
  std::set<int> acknowledged;
  bool loses_acknowledgements = false;
  int bad = -1;  // the number of an invalid message
};

/// Checks that no message is acknowledged before its task exists.
class MessageSource : public RecordSource {
 public:
  MessageSource(Subscription* subscription, Service* service)
      : subscription_(subscription), service_(service) {}

  Status Seek(const SourcePosition& position) override {
    SLUICE_ASSIGN_OR_RETURN(taken_, TakenMessages::Decode(position.held));
    return {};
  }
  StatusOr<Outcome> Next(Duration /*timeout*/, Record* record) override {
    for (; next_ < subscription_->messages; ++next_) {
      if (subscription_->acknowledged.contains(next_)) continue;
      if (taken_.Add(KeyOf(next_))) break;
      ++duplicates_;
      Acknowledge(next_);
    }
    if (next_ == subscription_->messages) return Outcome::kEnd;
    record->text = next_ == subscription_->bad ? std::string(kBad) : fmt::format("{}", next_);
    record->begin.offset = static_cast<std::uint64_t>(next_);
    open_.insert(next_++);
    return Outcome::kRecord;
  }
  SourcePosition position() override {
    return {.source = 0,
            .offset = static_cast<std::uint64_t>(next_),
            .held = taken_.Encode(FromMicros(0))};
  }
  void Return(const SourcePosition& begin) override {
    const int number = static_cast<int>(begin.offset);
    open_.erase(number);
    taken_.Remove(KeyOf(number));
  }
  void Settle(const SourcePosition& position) override {
    while (!open_.empty() && *open_.begin() < static_cast<int>(position.offset)) {
      Acknowledge(*open_.begin());
      open_.erase(open_.begin());
    }
  }
  Unsettled unsettled() const override {
    return open_.size() > 3 ? Unsettled::kMany : Unsettled::kSome;
  }
  std::uint64_t duplicates() const override { return duplicates_; }

 private:
  static MessageKey KeyOf(int number) { return {.id = std::to_string(number)}; }
  void Acknowledge(int number) {
    EXPECT_TRUE(service_->Has(fmt::format("{}#0", number))) << "its task is not there";
    if (subscription_->loses_acknowledgements) return;
    subscription_->acknowledged.insert(number);
    taken_.Remove(KeyOf(number));
  }

  Subscription* subscription_;
  Service* service_;
  TakenMessages taken_;
  std::set<int> open_;
  int next_ = 0;
  std::uint64_t duplicates_ = 0;
};

}  // namespace sluice::sink_runner
