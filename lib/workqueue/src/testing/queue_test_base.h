// SPDX-License-Identifier: Apache-2.0
#pragma once

// A queue on a scripted store in memory, with a clock that tests move. Leases are refreshed only by
// RefreshLeases, and backoff takes no time.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "env/virtual_clock.h"
#include "sluice/workqueue/key_metadata.h"
#include "sluice/workqueue/memory_store.h"
#include "sluice/workqueue/queue.h"
#include "testing/scripted_store.h"
#include "testing/seeded_random.h"

namespace sluice::workqueue {

class QueueTestBase : public testing::Test {
 protected:
  static constexpr Duration kLease = absl::Seconds(60);

  /// Another queue object on the same store, as another process has.
  std::unique_ptr<WorkQueue> MakeQueue(QueueOptions options = {}) {
    options.lease = kLease;
    auto queue = WorkQueue::Make({.store = &store_,
                                  .clock = &clock_,
                                  .random = &random_,
                                  .metrics = &metrics_,
                                  .pause = [this](Duration span) { delays_.push_back(span); },
                                  .refresh_threads = 0},
                                 options);
    SLUICE_CHECK(queue.ok(), Message(queue.status()));
    return *std::move(queue);
  }

  void MustEnqueue(const std::string& key, const EnqueueOptions& options = {}) {
    const Status status = queue_->Enqueue(key, options);
    ASSERT_TRUE(status.ok()) << status;
    clock_.Advance(absl::Milliseconds(1));  // keys differ in age
  }
  Object Queued(const std::string& key) {
    const StatusOr<Object> object = bucket_.Get("queued/" + key);
    EXPECT_TRUE(object.ok()) << object.status();
    return object.value_or(Object{});
  }
  Object Held(const std::string& key) {
    const StatusOr<Object> object = bucket_.Get("in-progress/" + key);
    EXPECT_TRUE(object.ok()) << object.status();
    return object.value_or(Object{});
  }
  Claim MustStart(const std::string& key) {
    StatusOr<Claim> claim = queue_->Start(Queued(key));
    SLUICE_CHECK(claim.ok(), Message(claim.status()));
    return *std::move(claim);
  }

  /// The names of all objects.
  std::vector<std::string> Names() {
    std::vector<std::string> names;
    const StatusOr<ListPage> page = bucket_.List({});
    for (const Object& object : page->objects) names.push_back(object.name);
    return names;
  }
  /// The keys that can run, in order.
  std::vector<std::string> Ready() {
    const StatusOr<Listing> listing = queue_->Enumerate(kReadyMax);
    EXPECT_TRUE(listing.ok()) << listing.status();
    std::vector<std::string> keys;
    if (listing.ok()) {
      for (const Object& object : listing->queued) keys.emplace_back(KeyOf(object.name));
    }
    return keys;
  }

  static constexpr std::size_t kReadyMax = 5;

  env::VirtualClock clock_{absl::FromUnixSeconds(1'800'000'000)};
  SeededRandom random_;
  Metrics metrics_{{}};
  std::vector<Duration> delays_;
  MemoryStore bucket_{&clock_};
  ScriptedStore store_{&bucket_};
  std::unique_ptr<WorkQueue> queue_ = MakeQueue();
};

}  // namespace sluice::workqueue
