// SPDX-License-Identifier: Apache-2.0
#pragma once

// A bucket of Cloud Storage as an object store, by its JSON API. The bucket must have neither
// object versioning nor a retention policy: a deleted generation must be gone.
//
// Requests are sent once; RetryingStore retries those that are idempotent.
//
// Threading: any thread, if the transport allows it. Ownership: transport and clock must outlive
// the store. Failure: as ObjectStore; UNAUTHENTICATED and PERMISSION_DENIED; UNAVAILABLE also for
// responses that do not come from the API.

#include <atomic>
#include <string>
#include <vector>

#include "sluice/env/clock.h"
#include "sluice/workqueue/object_store.h"

namespace sluice::workqueue {

/// Sends requests and waits for their responses. Adds the authorization.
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
    std::string date;  // the header Date; may be empty
    std::string body;
  };

  virtual ~HttpTransport() = default;
  /// Errors: UNAVAILABLE and DEADLINE_EXCEEDED if the request may have arrived.
  [[nodiscard]] virtual StatusOr<Response> Send(const Request& request) = 0;
};

class CloudStore : public ObjectStore {
 public:
  /// A null `clock` is the system's.
  CloudStore(std::string bucket, HttpTransport* transport, const env::Clock* clock = nullptr);

  /// Errors: NOT_FOUND if the bucket does not exist; FAILED_PRECONDITION if it has versions or a
  /// retention policy, and the account may read these settings.
  [[nodiscard]] Status CheckBucket();

  StatusOr<ListPage> List(const ListRequest& request) override;
  StatusOr<Object> Get(const std::string& name) override;
  StatusOr<Object> Create(const std::string& name, const Metadata& metadata) override;
  StatusOr<Object> Copy(const CopyRequest& request) override;
  StatusOr<Object> Patch(const std::string& name, ObjectVersion version,
                         const MetadataChange& change) override;
  Status Delete(const std::string& name, ObjectVersion version) override;
  /// Each takes some tens of milliseconds.
  [[nodiscard]] std::size_t calls_max() const override { return 16; }
  /// An object can be changed about once a second.
  [[nodiscard]] Duration ConflictPause() const override { return absl::Milliseconds(250); }
  /// Follows the Date header of responses, so that a wrong local clock does not expire others'
  /// leases.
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
