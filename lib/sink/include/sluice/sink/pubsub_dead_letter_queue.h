// SPDX-License-Identifier: Apache-2.0
#pragma once

// A dead-letter queue that publishes failed records to a Pub/Sub topic, which must already exist.
// It is in the library sluice_sink_client.
//
//   auto settings = *PubSubDeadLetterSettings::Builder().topic("p", "orders-dead").Build();
//   builder.failed_task_handler([settings] {
//     return SendToDeadLetterQueue(MakePubSubDeadLetterQueue(settings));
//   });
//
// The data of each message is the serialized task. Five attributes give its origin and the error:
// `dlq-connector`, `dlq-destination`, `dlq-error`, `dlq-timestamp` and `dlq-subtask`.
//
// If the serializer failed, there is no task, and the message has no data. To keep such records,
// pass a function `original` that fills the message from the record. The message then gets a sixth
// attribute, `dlq-payload`, with the value `record`. If the attributes would exceed Pub/Sub's limit
// of 100, the whole filled message is serialized into the data instead, and `dlq-payload` has the
// value `message`.
//
// The sink passes each failed record to `Offer`, which starts to publish immediately. `Flush` waits
// for all offered messages, and so does `Offer` when `max_in_flight_messages` have been offered
// since the last wait. Transient failures are retried only while `Flush` or `Offer` is waiting,
// with up to eight attempts for each message. `flush_timeout` limits the whole wait.
//
// Records are published at least once. After a failed flush and a restart, they are offered again,
// while the messages that were already published stay in the topic.
//
// Threading: the settings are plain values. The queue is called only on the thread that calls the
// sink's writer.
// Failure: `Build` returns INVALID_ARGUMENT for an invalid value, and FAILED_PRECONDITION for
// settings that exclude each other. Opening the queue fails if the key file cannot be loaded or the
// name of the topic is invalid. A failed publish is reported with its own status code, and a
// timeout as DEADLINE_EXCEEDED.

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sluice/sink/endpoint.h"
#include "sluice/sink/failed_task_handler.h"
#include "sluice/sink/sink_settings.h"
#include "sluice/sink/time_span.h"
#include "sluice/status.h"

namespace google::pubsub::v1 {
class PubsubMessage;
}  // namespace google::pubsub::v1

namespace sluice::sink {

/// The size limit of the attribute `dlq-error`. A longer text is truncated and ends in "...".
inline constexpr std::size_t kDeadLetterErrorBytesMax = 1024;

/// The topic, how to reach it, and the limits of publishing.
class PubSubDeadLetterSettings {
 public:
  class Builder;
  using Nanoseconds = std::chrono::nanoseconds;

  /// The full name of the topic: projects/P/topics/T.
  [[nodiscard]] const std::string& topic() const { return topic_; }
  /// The path of a service account key. If it is unset, Google's service is called with application
  /// default credentials. The credentials of the sink itself are never used.
  [[nodiscard]] const std::optional<std::string>& service_account_key_file() const {
    return key_file_;
  }
  /// The address of an emulator, which is called without credentials. If neither this nor
  /// `endpoint` is set, the queue publishes to Google's service.
  [[nodiscard]] const std::optional<Endpoint>& emulator_endpoint() const { return emulator_; }
  [[nodiscard]] const std::optional<ServiceEndpoint>& endpoint() const { return endpoint_; }
  /// The number of offered messages at which `Offer` waits for all of them. With 0, each `Offer`
  /// waits until its message is published. With -1, only `Flush` waits.
  [[nodiscard]] int max_in_flight_messages() const { return max_in_flight_; }
  [[nodiscard]] Nanoseconds flush_timeout() const { return flush_timeout_; }
  [[nodiscard]] Nanoseconds shutdown_timeout() const { return shutdown_timeout_; }

 private:
  PubSubDeadLetterSettings() = default;

  std::string topic_;
  std::optional<std::string> key_file_;
  std::optional<Endpoint> emulator_;
  std::optional<ServiceEndpoint> endpoint_;
  int max_in_flight_ = 1000;
  Nanoseconds flush_timeout_ = std::chrono::seconds(60);
  Nanoseconds shutdown_timeout_ = std::chrono::seconds(30);
};

/// Collects the settings. The topic is required.
class PubSubDeadLetterSettings::Builder {
 public:
  Builder& topic(std::string_view project, std::string_view topic);
  Builder& service_account_key_file(std::string path);
  Builder& emulator_endpoint(std::string_view host_port);
  /// Sets the address of the service, such as a Sluice server, as `host:port` or a URL. The
  /// connection is plaintext unless the address begins with https:// or is one of Google's. This
  /// function and `tls_endpoint` replace each other, so the last call wins.
  Builder& endpoint(std::string_view host_port);
  /// Works like `endpoint`, but always uses TLS. The client trusts the certificates in the PEM file
  /// `root_file`, or the system's certificates if `root_file` is empty.
  Builder& tls_endpoint(std::string_view host_port, std::string root_file = "");
  Builder& max_in_flight_messages(int value);
  Builder& flush_timeout(TimeSpan value);
  Builder& shutdown_timeout(TimeSpan value);
  /// Returns the settings, or the first error: an invalid value, a missing topic, or settings that
  /// exclude each other.
  [[nodiscard]] StatusOr<PubSubDeadLetterSettings> Build() const;

 private:
  Nanoseconds Timeout(std::string_view setting, TimeSpan value);
  Builder& SetEndpoint(std::string_view setting, std::string_view host_port, bool is_tls,
                       std::string root_file);

  PubSubDeadLetterSettings settings_;
  Status error_;
};

/// A function that fills a message with the record that is being written. It is called if the
/// record failed before a task was built.
using OriginalRecord = std::function<void(google::pubsub::v1::PubsubMessage*)>;

[[nodiscard]] std::unique_ptr<DeadLetterQueue> MakePubSubDeadLetterQueue(
    PubSubDeadLetterSettings settings, OriginalRecord original = nullptr);

/// Returns `message` in the form used for `dlq-error`: truncated to `kDeadLetterErrorBytesMax` at a
/// character boundary, and with invalid UTF-8 replaced by question marks.
[[nodiscard]] std::string DeadLetterError(std::string_view message);

}  // namespace sluice::sink
