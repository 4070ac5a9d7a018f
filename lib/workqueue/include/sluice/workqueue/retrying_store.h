// SPDX-License-Identifier: Apache-2.0
#pragma once

// Retries calls of a remote store that got no response, as Cloud Storage recommends
// (https://cloud.google.com/storage/docs/retry-strategy): only those that their conditions make
// idempotent, with exponential backoff from one second and jitter. Rate-limited reads are retried,
// too; the queue itself retries rate-limited writes.
//
// The result of a retry may reflect the first attempt. A copy whose destination exists by then
// returns the error of the first attempt, so that its caller checks who owns the object; deleting a
// generation that no longer exists succeeds; creating an object that exists is ALREADY_EXISTS.
//
// Lease refreshes have no condition on the metageneration, so they are not retried: their caller
// must know in time whether they succeeded.
//
// Threading: any thread. Ownership: `random` outlives the store. Failure: that of the last attempt,
// within 25 seconds if all attempts take equally long. After that, no call is retried until one
// gets a response.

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
  /// `sleep` blocks the calling thread. It and `random` default to the system's. `random` must not
  /// be shared with other objects, unless it is thread-safe.
  explicit RetryingStore(std::unique_ptr<ObjectStore> below, env::Random* random = nullptr,
                         std::function<void(Duration)> sleep = {});

  /// Retries another read of the same service in the same way.
  [[nodiscard]] Status Read(const std::function<Status()>& read);

  StatusOr<ListPage> List(const ListRequest& request) override;
  StatusOr<Object> Get(const std::string& name) override;
  StatusOr<Object> Create(const std::string& name, const Metadata& metadata) override;
  /// Up to calls_max at once. If one object gets no response, the later ones are not sent.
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
  /// Calls until `should_retry` is false for the status, or the budget is exhausted. Sets
  /// `first_error` if there was a retry.
  template <typename Call, typename Condition>
  auto Retry(const Call& call, const Condition& should_retry, Status* first_error = nullptr);

  const std::unique_ptr<ObjectStore> below_;
  const std::unique_ptr<env::Random> random_;  // thread-safe
  const std::function<void(Duration)> sleep_;
  std::atomic<bool> is_down_ = false;  // the last retryable call exhausted its retries
};

}  // namespace sluice::workqueue
