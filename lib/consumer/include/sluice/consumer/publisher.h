// SPDX-License-Identifier: Apache-2.0
#pragma once

// Publishes messages in batches.
//
//   Publisher publisher(broker);
//   publisher.Publish("orders", order, {.key = order.customer}).Get();   // or co_await
//
// Messages with the same ordering key are sent in order, one request at a time. Transient failures
// are retried. When a message fails permanently, the messages queued behind it with the same key
// fail too, since they would otherwise overtake it. Messages that you publish after the failure are
// sent as usual.
//
// Threading: any thread may publish. Publish blocks while too many bytes are unconfirmed (see
// PublisherOptions::pending_bytes_max), so do not publish from a callback that runs on the broker's
// thread, such as one passed to Future::Then.
// Ownership: the publisher shares ownership of the broker. Unless you have called Close, the
// destructor sends pending messages, waits up to 30 seconds for them, and logs to standard error
// how many it could not publish. On the broker's thread it cannot wait, so they fail at once.
// Failure: a message fails immediately with INVALID_ARGUMENT if it is empty or too long, or if its
// headers or ordering key are not UTF-8. After Close, messages fail with FAILED_PRECONDITION. Other
// errors come from the service.

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "sluice/consumer/broker.h"
#include "sluice/consumer/codec.h"
#include "sluice/consumer/future.h"
#include "sluice/consumer/publisher_options.h"
#include "sluice/gcp/batch_publisher.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::consumer {

class Publisher {
 public:
  using MessageId = std::string;
  static constexpr Duration kCloseLimit = absl::Seconds(30);

  explicit Publisher(std::shared_ptr<Broker> broker, PublisherOptions options = {});
  Publisher(const Publisher&) = delete;
  Publisher& operator=(const Publisher&) = delete;
  ~Publisher();

  /// Publishes a value of any type that has a codec, which converts it to message data (see
  /// codec.h). The future receives the id that the service gave the message.
  template <typename T>
  Future<StatusOr<MessageId>> Publish(std::string_view topic, const T& value,
                                      PublishOptions options = {}) {
    pubsub::PubsubMessage message;
    const Status status = Codec<T>::Encode(value, format_, message.mutable_data());
    if (!status.ok()) return Refused(status);
    return Enqueue(topic, std::move(message), std::move(options));
  }
  Future<StatusOr<MessageId>> Publish(std::string_view topic, const char* text,
                                      PublishOptions options = {}) {
    return Publish(topic, std::string(text), std::move(options));
  }
  /// Publishes a ready-made Pub/Sub message, without using a codec. A consumer adds the headers
  /// kKeyHeader and kAttemptHeader to the messages that it receives, and these two are not sent.
  /// The value of kKeyHeader becomes the ordering key, unless `options` or the message already has
  /// an ordering key.
  Future<StatusOr<MessageId>> Send(std::string_view topic, pubsub::PubsubMessage message,
                                   PublishOptions options = {}) {
    return Enqueue(topic, std::move(message), std::move(options));
  }

  /// Sends incomplete batches, and waits until all messages published so far have a result.
  /// Errors: DEADLINE_EXCEEDED if that takes longer than `limit`.
  Status Flush(Duration limit) { return batches_.Flush(limit); }
  /// Rejects new messages, and then flushes. Messages that have no result after `limit` fail with
  /// UNAVAILABLE. OK does not mean that all were published: only its future says if a message
  /// failed.
  Status Close(Duration limit = kCloseLimit) { return batches_.Close(limit); }

 private:
  static Future<StatusOr<MessageId>> Refused(const Status& status);
  Future<StatusOr<MessageId>> Enqueue(std::string_view topic, pubsub::PubsubMessage message,
                                      PublishOptions options);

  const Format format_;
  const Status options_status_;
  const std::shared_ptr<Broker> broker_;
  gcp::BatchPublisher batches_;
};

}  // namespace sluice::consumer
