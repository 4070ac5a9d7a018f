// SPDX-License-Identifier: Apache-2.0
#pragma once

// Passes calls on to a store, and knows how long the oldest of them has been in flight. A caller
// that hangs cannot report that itself.
//
// Threading: any thread. Ownership: the store and the clock must outlive it.

#include <list>
#include <string>
#include <vector>

#include "sluice/env/clock.h"
#include "sluice/env/mutex.h"
#include "sluice/workqueue/object_store.h"

namespace sluice::workqueue {

class WatchedStore final : public ObjectStore {
 public:
  WatchedStore(ObjectStore* below, const env::Clock* clock) : below_(*below), clock_(*clock) {}

  /// Zero if no call is in flight.
  [[nodiscard]] Duration LongestWait() const {
    const env::MutexLock lock(mutex_);
    return begins_.empty() ? absl::ZeroDuration() : clock_.Read().passed - begins_.front();
  }

  StatusOr<ListPage> List(const ListRequest& request) override {
    const InFlight call(this);
    return below_.List(request);
  }
  StatusOr<Object> Get(const std::string& name) override {
    const InFlight call(this);
    return below_.Get(name);
  }
  StatusOr<Object> Create(const std::string& name, const Metadata& metadata) override {
    const InFlight call(this);
    return below_.Create(name, metadata);
  }
  /// Not watched: it may be any number of requests.
  std::vector<StatusOr<Object>> CreateAll(std::span<const NewObject> objects) override {
    return below_.CreateAll(objects);
  }
  StatusOr<Object> Copy(const CopyRequest& request) override {
    const InFlight call(this);
    return below_.Copy(request);
  }
  StatusOr<Object> Patch(const std::string& name, ObjectVersion version,
                         const MetadataChange& change) override {
    const InFlight call(this);
    return below_.Patch(name, version, change);
  }
  Status Delete(const std::string& name, ObjectVersion version) override {
    const InFlight call(this);
    return below_.Delete(name, version);
  }
  Status MakeDurable() override { return below_.MakeDurable(); }
  [[nodiscard]] std::size_t calls_max() const override { return below_.calls_max(); }
  [[nodiscard]] Duration ConflictPause() const override { return below_.ConflictPause(); }
  [[nodiscard]] std::size_t requests_per_listing() const override {
    return below_.requests_per_listing();
  }
  [[nodiscard]] Time Now() const override { return below_.Now(); }

 private:
  class InFlight {
   public:
    explicit InFlight(WatchedStore* store) : store_(*store) {
      const Duration now = store_.clock_.Read().passed;
      const env::MutexLock lock(store_.mutex_);
      entry_ = store_.begins_.insert(store_.begins_.end(), now);
    }
    ~InFlight() {
      const env::MutexLock lock(store_.mutex_);
      store_.begins_.erase(entry_);
    }
    InFlight(const InFlight&) = delete;
    InFlight& operator=(const InFlight&) = delete;

   private:
    WatchedStore& store_;
    std::list<Duration>::iterator entry_;
  };

  ObjectStore& below_;
  const env::Clock& clock_;
  mutable env::Mutex mutex_;
  std::list<Duration> begins_ ABSL_GUARDED_BY(mutex_);  // of the calls in flight, oldest first
};

}  // namespace sluice::workqueue
