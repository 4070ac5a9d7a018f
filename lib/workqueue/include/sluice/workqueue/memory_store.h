// SPDX-License-Identifier: Apache-2.0
#pragma once

// An object store that keeps a work queue in the memory of one process. Use it for tests, and for
// queues that need not survive the process.
//
// Threading: any thread may call the store. One lock protects all objects.
// Ownership: the clock must outlive the store.
// Failure: a call fails only if its conditions do not hold, for example if the object is missing or
// has another version (see object_store.h).

#include <map>

#include "sluice/env/clock.h"
#include "sluice/env/mutex.h"
#include "sluice/workqueue/object_store.h"

namespace sluice::workqueue {

class MemoryStore : public ObjectStore {
 public:
  /// If `clock` is null, the system clock is used.
  explicit MemoryStore(const env::Clock* clock = nullptr);

  StatusOr<ListPage> List(const ListRequest& request) override;
  StatusOr<Object> Get(const std::string& name) override;
  StatusOr<Object> Create(const std::string& name, const Metadata& metadata) override;
  StatusOr<Object> Copy(const CopyRequest& request) override;
  StatusOr<Object> Patch(const std::string& name, ObjectVersion version,
                         const MetadataChange& change) override;
  Status Delete(const std::string& name, ObjectVersion version) override;
  [[nodiscard]] Duration ConflictPause() const override { return absl::Milliseconds(1); }
  [[nodiscard]] Time Now() const override { return clock_.Now(); }

 private:
  Object Write(const std::string& name, const Metadata& metadata)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  StatusOr<Object*> Find(const std::string& name, ObjectVersion version)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const env::Clock& clock_;
  env::Mutex mutex_;
  std::map<std::string, Object> objects_ ABSL_GUARDED_BY(mutex_);
  std::int64_t last_generation_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace sluice::workqueue
