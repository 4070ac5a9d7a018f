// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/retrying_store.h"

#include <algorithm>
#include <utility>

#include "context.h"
#include "env/backoff.h"
#include "env/in_parallel.h"
#include "system_defaults.h"

namespace sluice::workqueue {
namespace {

constexpr Duration kRetryBudget = absl::Seconds(25);  // for all attempts of a call, with backoff
constexpr env::BackoffPolicy kStoreBackoff{.initial = absl::Seconds(1),
                                           .max = absl::InfiniteDuration(),
                                           .multiplier = 2,
                                           .jitter = {0.5, 1.5}};

bool IsRetryableRead(const Status& status) {
  return IsAmbiguous(status) || absl::IsResourceExhausted(status);
}

}  // namespace

RetryingStore::RetryingStore(std::unique_ptr<ObjectStore> below, env::Random* random,
                             std::function<void(Duration)> sleep)
    : below_(std::move(below)),
      random_(std::make_unique<LockedRandom>(random)),
      sleep_(SleepOrSystem(std::move(sleep))) {}

template <typename Call, typename Condition>
auto RetryingStore::Retry(const Call& call, const Condition& should_retry, Status* first_error) {
  env::Backoff backoff(kStoreBackoff);
  Duration spent = absl::ZeroDuration();
  for (;;) {
    const Time begin = below_->Now();
    auto result = call();
    const Status& status = StatusIn(result);
    if (!should_retry(status)) {
      is_down_ = false;
      return result;
    }
    const Duration delay = backoff.Next(*random_);
    const Duration latency = std::max(below_->Now() - begin, absl::ZeroDuration());
    spent += latency + delay;
    // The next attempt is expected to take as long as this one.
    if (is_down_ || spent + latency > kRetryBudget) {
      is_down_ = true;
      return result;
    }
    if (first_error != nullptr) first_error->Update(status);
    sleep_(delay);
  }
}

Status RetryingStore::Read(const std::function<Status()>& read) {
  return Retry(read, IsRetryableRead);
}

StatusOr<ListPage> RetryingStore::List(const ListRequest& request) {
  return Retry([&] { return below_->List(request); }, IsRetryableRead);
}

StatusOr<Object> RetryingStore::Get(const std::string& name) {
  return Retry([&] { return below_->Get(name); }, IsRetryableRead);
}

StatusOr<Object> RetryingStore::Create(const std::string& name, const Metadata& metadata) {
  return Retry([&] { return below_->Create(name, metadata); }, IsAmbiguous);
}

std::vector<StatusOr<Object>> RetryingStore::CreateAll(std::span<const NewObject> objects) {
  std::vector<StatusOr<Object>> results(objects.size());
  std::atomic<bool> is_unreachable = false;
  env::InParallel(objects.size(), calls_max(), [&](std::size_t i) {
    if (is_unreachable) {
      results[i] = Unavailable("not sent, because the store is not responding");
      return;
    }
    results[i] = Create(objects[i].name, objects[i].metadata);
    if (IsAmbiguous(results[i].status())) is_unreachable = true;
  });
  return results;
}

StatusOr<Object> RetryingStore::Copy(const CopyRequest& request) {
  if (!request.must_be_new) return below_->Copy(request);
  Status first_error;
  StatusOr<Object> copy = Retry([&] { return below_->Copy(request); }, IsAmbiguous, &first_error);
  if (!first_error.ok() && absl::IsFailedPrecondition(copy.status())) return first_error;
  return copy;
}

StatusOr<Object> RetryingStore::Patch(const std::string& name, ObjectVersion version,
                                      const MetadataChange& change) {
  if (version.metageneration == 0) return below_->Patch(name, version, change);
  return Retry([&] { return below_->Patch(name, version, change); }, IsAmbiguous);
}

Status RetryingStore::Delete(const std::string& name, ObjectVersion version) {
  if (version.generation == 0) return below_->Delete(name, version);
  Status first_error;
  Status deleted = Retry([&] { return below_->Delete(name, version); }, IsAmbiguous, &first_error);
  if (!first_error.ok() && absl::IsNotFound(deleted)) return absl::OkStatus();
  return deleted;
}

}  // namespace sluice::workqueue
