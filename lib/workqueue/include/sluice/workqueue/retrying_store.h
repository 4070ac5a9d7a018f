// SPDX-License-Identifier: Apache-2.0
#pragma once

// Wraps a remote object store and retries calls that got no response. As Cloud Storage recommends
// (https://cloud.google.com/storage/docs/retry-strategy), it retries only calls whose conditions
// make them idempotent, using exponential backoff with jitter that starts at one second. It also
// retries rate-limited reads. Rate-limited writes are retried by the queue itself.
//
// An attempt that got no response may still have succeeded, which affects the result of the retry:
//
// - If a retried Copy finds that the destination exists, it returns the error of the first attempt,
//   so that the caller checks whether the destination is its own copy or that of another process.
// - If a retried Delete finds that the requested version of the object no longer exists, it
//   succeeds.
// - If a retried Create finds that the object exists, it returns ALREADY_EXISTS.
//
// Lease refreshes are not retried, for two reasons. They do not name the version of the metadata
// that they change (the metageneration, see object_store.h), so they are not idempotent. Their
// caller must also know in time whether they succeeded.
//
// Threading: any thread may call the store.
// Ownership: `random` must outlive the store.
// Failure: a call returns the error of its last attempt. It returns within 25 seconds, provided
// that all attempts take equally long. Once a call has exhausted its retries, later calls are not
// retried until one of them gets a response.

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sluice/env/random.h"
#include "sluice/workqueue/object_store.h"

namespace sluice::workqueue {

class RetryingStore : public ObjectStore {
 public:
  /// Wraps the store `below`. `sleep` must block the calling thread for the given time. If `random`
  /// or `sleep` is not set, the system's random source or sleep is used. `random` must be
  /// thread-safe if other objects use it too.
  explicit RetryingStore(std::unique_ptr<ObjectStore> below, env::Random* random = nullptr,
                         std::function<void(Duration)> sleep = {});

  /// Calls `read` and retries it like the store's own reads. Use it for other reads from the same
  /// service, such as CloudStore::CheckBucket.
  [[nodiscard]] Status Read(const std::function<Status()>& read);

  StatusOr<ListPage> List(const ListRequest& request) override;
  StatusOr<Object> Get(const std::string& name) override;
  StatusOr<Object> Create(const std::string& name, const Metadata& metadata) override;
  /// Creates up to calls_max objects at a time. If the store does not respond for one object, the
  /// remaining objects are not sent, and fail with UNAVAILABLE.
  std::vector<StatusOr<Object>> CreateAll(std::span<const NewObject> objects) override;
  StatusOr<Object> Copy(const CopyRequest& request) override;
  StatusOr<Object> Patch(const std::string& name, ObjectVersion version,
                         const MetadataChange& change) override;
  Status Delete(const std::string& name, ObjectVersion version) override;
  Status MakeDurable() override { return below_->MakeDurable(); }
  [[nodiscard]] std::size_t calls_max() const override { return below_->calls_max(); }
  [[nodiscard]] Duration ConflictPause() const override { return below_->ConflictPause(); }
  [[nodiscard]] std::size_t requests_per_listing() const override {
    return below_->requests_per_listing();
  }
  [[nodiscard]] Time Now() const override { return below_->Now(); }

 private:
  /// Repeats `call` until `should_retry` returns false for its status, or the time for retries is
  /// used up. If there was a retry, `first_error` receives the error of the first attempt.
  template <typename Call, typename Condition>
  auto Retry(const Call& call, const Condition& should_retry, Status* first_error = nullptr);

  const std::unique_ptr<ObjectStore> below_;
  const std::unique_ptr<env::Random> random_;  // thread-safe
  const std::function<void(Duration)> sleep_;
  std::atomic<bool> is_down_ = false;  // the last retryable call exhausted its retries
};

}  // namespace sluice::workqueue
