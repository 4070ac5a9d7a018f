// SPDX-License-Identifier: Apache-2.0
#pragma once

// Publishes Pub/Sub messages in batches and retries transient failures. The consumer library's
// Publisher and the sink's dead-letter queue are built on it. It does not validate messages.
//
// Each ordering key has at most one request in flight. When that request fails permanently, the
// messages queued behind it fail too, since they would otherwise overtake it. If the service
// refuses a request with INVALID_ARGUMENT or FAILED_PRECONDITION, the publisher splits it in half
// repeatedly, so that the good messages do not fail with the refused ones. A refused message still
// fails the later messages of its own key.
//
// Threading: any thread may call the publisher. Your callbacks run without a lock held. They run
// inside a callback of the transport, inside Close, or inside a Publish that rejects the message.
// Ownership: the publisher shares ownership of the transport. The destructor closes the publisher
// without waiting, so messages that have no result yet fail.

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

  /// Queues a message for `topic` and passes its result to `published`. Blocks while the limit
  /// `pending_bytes_max` is reached.
  /// Errors, which go to `published`: FAILED_PRECONDITION after Close; any error from
  /// PublishTransport::ResolveTopic or from the service.
  void Publish(const std::string& topic, google::pubsub::v1::PubsubMessage message,
               PublishCallback published);
  /// Sends incomplete batches, and waits until all earlier messages have a result. OK does not mean
  /// that they were all published: only their callbacks report failures.
  /// Errors: DEADLINE_EXCEEDED if a result is still missing after `timeout`.
  Status Flush(Duration timeout);
  /// Rejects new messages from now on, then flushes. Messages that have no result after `timeout`
  /// fail with UNAVAILABLE.
  Status Close(Duration timeout);
  /// Closes for an owner that is being destroyed, and returns how many messages failed meanwhile.
  /// Unless the publisher was closed before, it first flushes for up to `wait`. That is real time,
  /// so the wait ends even if the transport's timers are blocked or simulated.
  std::size_t Abandon(Duration wait = absl::ZeroDuration());

 private:
  class State;
  const std::shared_ptr<State> state_;  // shared with running callbacks
};

}  // namespace sluice::gcp
