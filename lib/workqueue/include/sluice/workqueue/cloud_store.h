// SPDX-License-Identifier: Apache-2.0
#pragma once

// An object store that keeps a work queue in a Cloud Storage bucket, using the JSON API. The bucket
// must have neither object versioning nor a retention policy, because the queue relies on a deleted
// version of an object being gone.
//
// Each request is sent only once. Wrap the store in a RetryingStore to retry the idempotent
// requests.
//
// Threading: any thread may call the store, provided that the transport is thread-safe.
// Ownership: the transport and the clock must outlive the store.
// Failure: calls return the errors listed in object_store.h, and also UNAUTHENTICATED and
// PERMISSION_DENIED. A response that does not come from the API, such as a proxy's redirect, gives
// UNAVAILABLE.

#include <atomic>
#include <string>
#include <vector>

#include "sluice/env/clock.h"
#include "sluice/workqueue/object_store.h"

namespace sluice::workqueue {

/// Sends the HTTP requests of a CloudStore and waits for their responses. The transport is
/// responsible for adding authorization. CloudTransport is the standard implementation.
class HttpTransport {
 public:
  struct Request {
    std::string method;
    std::string target;        // path and query
    std::string content_type;  // empty without a body
    std::string body;
  };
  struct Response {
    int status = 0;
    std::string date;  // the value of the Date header; may be empty
    std::string body;
  };

  virtual ~HttpTransport() = default;
  /// Errors: UNAVAILABLE or DEADLINE_EXCEEDED if there is no response, but the request may have
  /// reached the service.
  [[nodiscard]] virtual StatusOr<Response> Send(const Request& request) = 0;
};

class CloudStore : public ObjectStore {
 public:
  /// If `clock` is null, the system clock is used.
  CloudStore(std::string bucket, HttpTransport* transport, const env::Clock* clock = nullptr);

  /// Checks that the bucket is suitable for a work queue. If the account is not allowed to read the
  /// bucket's settings, the check passes.
  /// Errors: NOT_FOUND if the bucket does not exist; FAILED_PRECONDITION if it has object
  /// versioning or a retention policy.
  [[nodiscard]] Status CheckBucket();

  StatusOr<ListPage> List(const ListRequest& request) override;
  StatusOr<Object> Get(const std::string& name) override;
  StatusOr<Object> Create(const std::string& name, const Metadata& metadata) override;
  StatusOr<Object> Copy(const CopyRequest& request) override;
  StatusOr<Object> Patch(const std::string& name, ObjectVersion version,
                         const MetadataChange& change) override;
  Status Delete(const std::string& name, ObjectVersion version) override;
  /// Concurrent calls pay off, because each call takes tens of milliseconds.
  [[nodiscard]] std::size_t calls_max() const override { return 16; }
  /// Cloud Storage allows about one change per second to each object.
  [[nodiscard]] Duration ConflictPause() const override { return absl::Milliseconds(250); }
  /// Returns the local time, corrected by the Date header of responses, so that a wrong local clock
  /// does not make this process expire the leases of other processes.
  [[nodiscard]] Time Now() const override;

 private:
  [[nodiscard]] StatusOr<std::string> Send(const HttpTransport::Request& request);
  void LearnTime(const std::string& date, Time sent);
  [[nodiscard]] std::string TargetOf(const std::string& name) const;

  const std::string bucket_path_;
  HttpTransport& transport_;
  const env::Clock& clock_;
  std::atomic<std::int64_t> ahead_us_ = 0;  // how far the store's clock is ahead of ours
};

}  // namespace sluice::workqueue
