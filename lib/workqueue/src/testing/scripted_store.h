// SPDX-License-Identifier: Apache-2.0
#pragma once

// A store that fails calls and runs other steps between them as a test has scripted, and counts
// them. Each step applies to the next call of its kind, and once.
//
// Threading: any thread. Steps run on the thread of the call, without a lock, and may use the store
// below.

#include <array>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sluice/env/mutex.h"
#include "sluice/workqueue/object_store.h"
#include "testing/dropped_condition.h"

namespace sluice::workqueue {

enum class StoreCall : std::uint8_t { kList, kGet, kCreate, kCopy, kPatch, kDelete };

class ScriptedStore : public ObjectStore {
 public:
  explicit ScriptedStore(ObjectStore* below) : below_(*below) {}

  /// The next call fails with `error` and does nothing.
  void Fail(StoreCall call, Status error) { Add(call, {.error_before = std::move(error)}); }
  /// The next call is done, but its reply is lost. `then` runs before the caller continues.
  void LoseReply(StoreCall call, Status error = Unavailable("no reply"),
                 std::function<void()> then = {}) {
    Add(call, {.after = std::move(then), .error_after = std::move(error)});
  }
  /// `step` runs just before, or just after, the next call is done.
  void Before(StoreCall call, std::function<void()> step) {
    Add(call, {.before = std::move(step)});
  }
  void After(StoreCall call, std::function<void()> step) { Add(call, {.after = std::move(step)}); }
  /// After this many calls, all fail and do nothing, as if the process had been killed.
  void DieAfter(int calls) {
    const env::MutexLock lock(mutex_);
    calls_left_ = calls;
  }
  [[nodiscard]] bool is_dead() {
    const env::MutexLock lock(mutex_);
    return calls_left_ && *calls_left_ < 0;
  }
  /// The next call gets no step, so that the one after it does.
  void Pass(StoreCall call) { Add(call, {}); }

  [[nodiscard]] int count(StoreCall call) {
    const env::MutexLock lock(mutex_);
    return counts_.at(static_cast<std::size_t>(call));
  }
  /// Of all calls but listings.
  [[nodiscard]] int requests() {
    int sum = 0;
    for (const StoreCall call : {StoreCall::kGet, StoreCall::kCreate, StoreCall::kCopy,
                                 StoreCall::kPatch, StoreCall::kDelete}) {
      sum += count(call);
    }
    return sum;
  }
  void ResetCounts() {
    const env::MutexLock lock(mutex_);
    counts_ = {};
    listed_.clear();
  }
  /// The prefixes of all listings.
  [[nodiscard]] std::vector<std::string> listed() {
    const env::MutexLock lock(mutex_);
    return listed_;
  }

  StatusOr<ListPage> List(const ListRequest& request) override {
    {
      const env::MutexLock lock(mutex_);
      listed_.push_back(request.prefix);
    }
    return Run<StatusOr<ListPage>>(StoreCall::kList, [&] { return below_.List(request); });
  }
  StatusOr<Object> Get(const std::string& name) override {
    return Run<StatusOr<Object>>(StoreCall::kGet, [&] { return below_.Get(name); });
  }
  StatusOr<Object> Create(const std::string& name, const Metadata& metadata) override {
    return Run<StatusOr<Object>>(StoreCall::kCreate, [&] { return below_.Create(name, metadata); });
  }
  StatusOr<Object> Copy(const CopyRequest& request) override {
    return Run<StatusOr<Object>>(StoreCall::kCopy,
                                 [&] { return below_.Copy(WithoutDropped(request)); });
  }
  StatusOr<Object> Patch(const std::string& name, ObjectVersion version,
                         const MetadataChange& change) override {
    const ObjectVersion wanted =
        WithoutDropped(version, "patch-generation", "patch-metageneration");
    return Run<StatusOr<Object>>(StoreCall::kPatch,
                                 [&] { return below_.Patch(name, wanted, change); });
  }
  Status Delete(const std::string& name, ObjectVersion version) override {
    const ObjectVersion wanted =
        WithoutDropped(version, "delete-generation", "delete-metageneration");
    return Run<Status>(StoreCall::kDelete, [&] { return below_.Delete(name, wanted); });
  }
  [[nodiscard]] Duration ConflictPause() const override { return below_.ConflictPause(); }
  [[nodiscard]] Time Now() const override { return below_.Now(); }

 private:
  struct Step {
    Status error_before = {};
    std::function<void()> before = {};
    std::function<void()> after = {};
    Status error_after = {};
  };

  void Add(StoreCall call, Step step) {
    const env::MutexLock lock(mutex_);
    steps_.at(static_cast<std::size_t>(call)).push_back(std::move(step));
  }
  Step Next(StoreCall call) {
    const env::MutexLock lock(mutex_);
    if (calls_left_ && --*calls_left_ < 0) return {.error_before = Internal("killed")};
    ++counts_.at(static_cast<std::size_t>(call));
    std::deque<Step>& steps = steps_.at(static_cast<std::size_t>(call));
    if (steps.empty()) return {};
    Step next = std::move(steps.front());
    steps.pop_front();
    return next;
  }
  template <typename Result, typename Call>
  Result Run(StoreCall kind, const Call& call) {
    const Step step = Next(kind);
    if (!step.error_before.ok()) return step.error_before;
    if (step.before) step.before();
    Result result = call();
    if (step.after) step.after();
    if (!step.error_after.ok()) return step.error_after;
    return result;
  }

  ObjectStore& below_;
  env::Mutex mutex_;
  std::array<std::deque<Step>, 6> steps_ ABSL_GUARDED_BY(mutex_);
  std::array<int, 6> counts_ ABSL_GUARDED_BY(mutex_) = {};
  std::vector<std::string> listed_ ABSL_GUARDED_BY(mutex_);
  std::optional<int> calls_left_ ABSL_GUARDED_BY(mutex_);  // none: for ever
};

}  // namespace sluice::workqueue
