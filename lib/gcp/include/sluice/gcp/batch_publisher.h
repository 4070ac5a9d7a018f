// SPDX-License-Identifier: Apache-2.0
#pragma once

// Publishes Pub/Sub messages in batches and retries transient failures. The consumer library's
// Publisher and the sink's dead-letter queue are built on it. It does not validate messages.
//
// Each ordering key has at most one request in flight. When that request fails permanently, the
// messages queued behind it fail too, since they would overtake it. A request that is rejected as
// invalid is split in half until only the invalid messages fail.
//
// Threading: any thread. Callbacks run without a lock, in a callback of the transport, in Close, or
// in a Publish that rejects the message.
// Ownership: shares the transport. The destructor closes without waiting.

#include <google/pubsub/v1/pubsub.pb.h>

#include <memory>
#include <string>

#include "sluice/gcp/publish_transport.h"  // IWYU pragma: export
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::gcp {

class BatchPublisher {
 public:
  BatchPublisher(std::shared_ptr<PublishTransport> transport, const BatchPublisherOptions& options);
  BatchPublisher(const BatchPublisher&) = delete;
  BatchPublisher& operator=(const BatchPublisher&) = delete;
  ~BatchPublisher();

  /// Errors: FAILED_PRECONDITION after Close; those of ResolveTopic and of the service.
  void Publish(const std::string& topic, google::pubsub::v1::PubsubMessage message,
               PublishCallback published);
  /// Sends incomplete batches, and waits until all earlier messages have a result. Errors:
  /// DEADLINE_EXCEEDED.
  Status Flush(Duration timeout);
  /// Rejects new messages, then flushes. Messages left after `timeout` fail with UNAVAILABLE.
  Status Close(Duration timeout);

 private:
  class State;
  const std::shared_ptr<State> state_;  // shared with running callbacks
};

}  // namespace sluice::gcp
