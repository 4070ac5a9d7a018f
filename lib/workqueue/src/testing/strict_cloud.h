// SPDX-License-Identifier: Apache-2.0
#pragma once

// Cloud Storage's JSON API for tests, over objects in memory. Accepts only requests that are formed
// as documented: an unknown parameter, a missing condition or a wrong body is an error. All
// conditions are exact, and a page may be shorter than its limit, as in the real service.
//
// Threading: any thread.

#include <atomic>
#include <cstddef>
#include <deque>
#include <optional>
#include <string>

#include "sluice/env/mutex.h"
#include "sluice/workqueue/cloud_store.h"
#include "sluice/workqueue/memory_store.h"

namespace sluice::workqueue {

/// What happens to a request instead of its usual response.
struct CloudFault {
  std::string method;    // of the next request that it applies to; empty: any
  int status = 503;      // of the response
  bool is_done = false;  // the request still takes effect; only its reply is lost
};

class StrictCloud : public HttpTransport {
 public:
  static constexpr std::string_view kBucket = "bucket-1";

  explicit StrictCloud(const env::Clock* clock) : clock_(*clock), objects_(clock) {}

  /// Faults with the same method apply in their order, each once.
  void Add(CloudFault fault);
  /// Listings have at most this many objects a page, whatever they ask for.
  void ShortenPages(std::size_t objects_max) { page_max_ = objects_max; }
  /// As the bucket's resource reports it.
  void SetBucket(std::string resource) {
    const env::MutexLock lock(mutex_);
    bucket_ = std::move(resource);
  }

  StatusOr<Response> Send(const Request& request) override { return Respond(request); }
  Response Respond(const Request& request);

 private:
  /// A request whose target is split and decoded.
  struct Call {
    std::string method;
    std::vector<std::string> path;  // segments
    std::map<std::string, std::string> parameters;
    const Request* request;
  };

  std::optional<CloudFault> TakeFault(const std::string& method);
  StatusOr<std::string> Run(const Call& call);
  StatusOr<std::string> List(const Call& call);
  StatusOr<std::string> Insert(const Call& call);
  StatusOr<std::string> Rewrite(const Call& call);
  StatusOr<std::string> Patch(const Call& call);

  const env::Clock& clock_;
  MemoryStore objects_;
  std::atomic<std::size_t> page_max_ = kPageMax;
  env::Mutex mutex_;
  std::string bucket_ ABSL_GUARDED_BY(mutex_) = "{}";
  std::deque<CloudFault> faults_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::workqueue
