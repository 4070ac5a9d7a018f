// SPDX-License-Identifier: Apache-2.0
#pragma once

// Publishes messages in batches.
//
//   Publisher publisher(broker);
//   publisher.Publish("orders", order, {.key = order.customer}).Get();   // or co_await
//
// Before you build any other value within a `co_await` expression, see the note in task.h.
//
// The messages of an ordering key are sent in order, one request at a time. Transient failures are
// retried. When a message fails permanently, those queued behind it with the same key fail too,
// since they would overtake it; messages that are published later are sent.
//
// Threading: any thread. Publish may block (pending_bytes_max), so callbacks of the broker, such as
// those of Future::Then, must not publish.
// Ownership: shares the broker. The destructor closes without waiting.
// Failure: INVALID_ARGUMENT at once for a message that is too long, empty or not UTF-8.
// FAILED_PRECONDITION after Close. Other errors come from the service.

#include <concepts>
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

  explicit Publisher(std::shared_ptr<Broker> broker, PublisherOptions options = {});
  Publisher(const Publisher&) = delete;
  Publisher& operator=(const Publisher&) = delete;

  /// Publishes a value of any type that has a codec.
  template <typename T, std::convertible_to<PublishOptions> Options = PublishOptions>
  Future<StatusOr<MessageId>> Publish(std::string_view topic, const T& value, Options options) {
    pubsub::PubsubMessage message;
    const Status status = Codec<T>::Encode(value, format_, message.mutable_data());
    if (!status.ok()) return Refused(status);
    return Enqueue(topic, std::move(message), std::move(options));
  }
  template <std::convertible_to<PublishOptions> Options = PublishOptions>
  Future<StatusOr<MessageId>> Publish(std::string_view topic, const char* text, Options options) {
    return Publish(topic, std::string(text), std::move(options));
  }
  /// Publishes a message as it is. The header kKeyHeader of `options` is the ordering key, unless
  /// `options` or the message has one; kAttemptHeader is not sent.
  template <std::convertible_to<PublishOptions> Options = PublishOptions>
  Future<StatusOr<MessageId>> Send(std::string_view topic, pubsub::PubsubMessage message,
                                   Options options) {
    return Enqueue(topic, std::move(message), std::move(options));
  }

  // The same, for options that are omitted or written in braces. These overloads are safe within
  // `co_await`. The ones above are templates of `Options` only so that braces select these instead.
  template <typename T>
  Future<StatusOr<MessageId>> Publish(std::string_view topic, const T& value,
                                      internal::BracedPublishOptions options = {}) {
    return Publish(topic, value, PublishOptions{options.key, options.headers});
  }
  Future<StatusOr<MessageId>> Publish(std::string_view topic, const char* text,
                                      internal::BracedPublishOptions options = {}) {
    return Publish(topic, text, PublishOptions{options.key, options.headers});
  }
  Future<StatusOr<MessageId>> Send(std::string_view topic, pubsub::PubsubMessage message,
                                   internal::BracedPublishOptions options = {}) {
    return Enqueue(topic, std::move(message), {options.key, options.headers});
  }

  /// Sends incomplete batches and waits for all results. Errors: DEADLINE_EXCEEDED after `limit`.
  Status Flush(Duration limit) { return batches_.Flush(limit); }
  /// Rejects new messages, then flushes. Messages left after `limit` fail with UNAVAILABLE.
  Status Close(Duration limit = absl::Seconds(30)) { return batches_.Close(limit); }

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
