// SPDX-License-Identifier: Apache-2.0
#pragma once

// Repeats calls of a remote store that got no answer, as Cloud Storage's documentation asks
// (https://cloud.google.com/storage/docs/retry-strategy): only those whose conditions make a second
// one harmless, after pauses that grow from a second and differ at random. Reads are repeated when
// they were too frequent, too; the queue itself repeats such writes.
//
// After a repetition, a result may speak of the first call. A copy whose destination exists by then
// returns the error of the first call, so that its caller looks whose object it is; a deleted
// generation that is gone is a success; a created object that exists is ALREADY_EXISTS.
//
// Refreshes of leases have no condition on the metageneration, so they are sent once: their caller
// must know in time whether they arrived.
//
// Threading: any thread. Ownership: `random` outlives the store. Failure: that of the last call,
// within 25 seconds if all tries take equally long. From then on calls are sent once, until one is
// answered.

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "sluice/env/random.h"
#include "sluice/workqueue/object_store.h"

namespace sluice::workqueue {

class RepeatingStore : public ObjectStore {
 public:
  /// `pause` blocks the calling thread.
  RepeatingStore(std::unique_ptr<ObjectStore> below, env::Random* random,
                 std::function<void(Duration)> pause);

  /// Repeats another read of the same service in the same way.
  [[nodiscard]] Status Read(const std::function<Status()>& read);

  StatusOr<ListPage> List(const ListRequest& request) override;
  StatusOr<Object> Get(const std::string& name) override;
  StatusOr<Object> Create(const std::string& name, const Metadata& metadata) override;
  /// As many at once as the store below takes. Without an answer for one object, those after it are
  /// not sent.
  std::vector<StatusOr<Object>> CreateAll(std::span<const NewObject> objects) override;
  StatusOr<Object> Copy(const CopyRequest& request) override;
  StatusOr<Object> Patch(const std::string& name, ObjectVersion version,
                         const MetadataChange& change) override;
  Status Delete(const std::string& name, ObjectVersion version) override;
  [[nodiscard]] std::size_t calls_max() const override { return below_->calls_max(); }
  [[nodiscard]] Duration ConflictPause() const override { return below_->ConflictPause(); }
  [[nodiscard]] std::size_t requests_per_listing() const override {
    return below_->requests_per_listing();
  }
  [[nodiscard]] Time Now() const override { return below_->Now(); }

 private:
  /// Calls until `should_repeat` is false for the status, or for as long as allowed. `repeated`
  /// becomes the error of the first call if there was another.
  template <typename Call, typename Condition>
  auto Repeat(const Call& call, const Condition& should_repeat, Status* repeated = nullptr);
  [[nodiscard]] double Random();

  const std::unique_ptr<ObjectStore> below_;
  const std::function<void(Duration)> pause_;
  std::atomic<bool> is_silent_ = false;  // the last repeated call got no answer
  std::mutex mutex_;
  env::Random& random_;  // guarded by mutex_
};

}  // namespace sluice::workqueue
