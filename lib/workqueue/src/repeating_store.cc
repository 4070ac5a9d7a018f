// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/repeating_store.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "context.h"
#include "in_parallel.h"

namespace sluice::workqueue {
namespace {

constexpr Duration kFirstPause = absl::Seconds(1);
constexpr Duration kRetryBudget = absl::Seconds(25);  // for all tries of a call, and the backoff

const Status& StatusIn(const Status& status) { return status; }
template <typename T>
const Status& StatusIn(const StatusOr<T>& result) {
  return result.status();
}

bool IsUnanswered(const Status& status) { return IsAmbiguous(status); }
bool IsUnread(const Status& status) {
  return IsAmbiguous(status) || absl::IsResourceExhausted(status);
}

}  // namespace

RepeatingStore::RepeatingStore(std::unique_ptr<ObjectStore> below, env::Random* random,
                               std::function<void(Duration)> pause)
    : below_(std::move(below)), pause_(std::move(pause)), random_(*random) {}

double RepeatingStore::Random() {
  const std::lock_guard lock(mutex_);
  return random_.Unit();
}

template <typename Call, typename Condition>
auto RepeatingStore::Repeat(const Call& call, const Condition& should_repeat, Status* repeated) {
  Duration next = kFirstPause;
  Duration spent = absl::ZeroDuration();
  for (;;) {
    const Time begin = below_->Now();
    auto result = call();
    const Status& status = StatusIn(result);
    if (!should_repeat(status)) {
      is_silent_ = false;
      return result;
    }
    const Duration pause = next * (0.5 + Random());
    const Duration latency = std::max(below_->Now() - begin, absl::ZeroDuration());
    spent += latency + pause;
    // The next try is expected to take as long as this one.
    if (is_silent_ || spent + latency > kRetryBudget) {
      is_silent_ = true;
      return result;
    }
    if (repeated != nullptr) repeated->Update(status);
    pause_(pause);
    next *= 2;
  }
}

Status RepeatingStore::Read(const std::function<Status()>& read) { return Repeat(read, IsUnread); }

StatusOr<ListPage> RepeatingStore::List(const ListRequest& request) {
  return Repeat([&] { return below_->List(request); }, IsUnread);
}

StatusOr<Object> RepeatingStore::Get(const std::string& name) {
  return Repeat([&] { return below_->Get(name); }, IsUnread);
}

StatusOr<Object> RepeatingStore::Create(const std::string& name, const Metadata& metadata) {
  return Repeat([&] { return below_->Create(name, metadata); }, IsUnanswered);
}

std::vector<StatusOr<Object>> RepeatingStore::CreateAll(std::span<const NewObject> objects) {
  std::vector<StatusOr<Object>> results(objects.size());
  std::atomic<bool> is_unanswered = false;
  InParallel(objects.size(), calls_max(), [&](std::size_t i) {
    if (is_unanswered) {
      results[i] = Unavailable("not sent, since the store does not answer");
      return;
    }
    results[i] = Create(objects[i].name, objects[i].metadata);
    if (IsUnanswered(results[i].status())) is_unanswered = true;
  });
  return results;
}

StatusOr<Object> RepeatingStore::Copy(const CopyRequest& request) {
  if (!request.must_be_new) return below_->Copy(request);
  Status repeated;
  StatusOr<Object> copy = Repeat([&] { return below_->Copy(request); }, IsUnanswered, &repeated);
  if (!repeated.ok() && absl::IsFailedPrecondition(copy.status())) return repeated;
  return copy;
}

StatusOr<Object> RepeatingStore::Patch(const std::string& name, ObjectVersion version,
                                       const MetadataChange& change) {
  if (version.metageneration == 0) return below_->Patch(name, version, change);
  return Repeat([&] { return below_->Patch(name, version, change); }, IsUnanswered);
}

Status RepeatingStore::Delete(const std::string& name, ObjectVersion version) {
  if (version.generation == 0) return below_->Delete(name, version);
  Status repeated;
  Status deleted = Repeat([&] { return below_->Delete(name, version); }, IsUnanswered, &repeated);
  if (!repeated.ok() && absl::IsNotFound(deleted)) return absl::OkStatus();
  return deleted;
}

}  // namespace sluice::workqueue
