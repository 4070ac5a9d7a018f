// SPDX-License-Identifier: Apache-2.0
#pragma once

// A dead-letter queue that publishes to a Pub/Sub topic.
//
//   auto settings = *PubSubDeadLetterSettings::Builder().topic("p", "orders-dead").Build();
//   builder.failed_task_handler([settings] {
//     return SendToDeadLetterQueue(MakePubSubDeadLetterQueue(settings));
//   });
//
// The data of a message are the serialized task; five attributes state its origin and the error. If
// there was no task, `original` fills the message from the record, and a sixth attribute
// `dlq-payload` has the value `record`; without `original` the message has no data. The topic must
// exist.
//
// `Offer` publishes immediately and blocks only at the limit of messages in flight; `Flush` waits
// for all of them. Transient failures are retried up to eight times while a call waits; one timeout
// covers the whole wait. At least once: after a failed flush the records are offered again after
// the restart, and those already published stay.
//
// In the library sluice_sink_client.
// Threading: settings are values; the queue follows DeadLetterQueue.
// Failure: `Build` returns INVALID_ARGUMENT for an invalid value and FAILED_PRECONDITION for
// settings that exclude each other. Opening the queue reads the key file and checks the name of the
// topic. A failed publish keeps its status code; a timeout is DEADLINE_EXCEEDED.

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

/// Size limit of the attribute `dlq-error`. Longer messages are truncated and end in "...".
inline constexpr std::size_t kDeadLetterErrorBytesMax = 1024;

/// The topic, how to reach it, and the limits of publishing.
class PubSubDeadLetterSettings {
 public:
  class Builder;
  using Nanoseconds = std::chrono::nanoseconds;

  /// projects/P/topics/T
  [[nodiscard]] const std::string& topic() const { return topic_; }
  /// Unset: application default credentials. Independent of the credentials of the sink.
  [[nodiscard]] const std::optional<std::string>& service_account_key_file() const {
    return key_file_;
  }
  /// An emulator, called without credentials. If neither this nor `endpoint` is set,
  /// the service is Google's.
  [[nodiscard]] const std::optional<Endpoint>& emulator_endpoint() const { return emulator_; }
  [[nodiscard]] const std::optional<ServiceEndpoint>& endpoint() const { return endpoint_; }
  /// 0: each `Offer` waits until its message is published. -1: no limit between flushes.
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
  /// `host:port` or a URL; plaintext unless that begins with https://. The last call of `endpoint`
  /// and `tls_endpoint` takes effect.
  Builder& endpoint(std::string_view host_port);
  /// Trusts the certificates in `root_file` (PEM), by default the system's.
  Builder& tls_endpoint(std::string_view host_port, std::string root_file = "");
  Builder& max_in_flight_messages(int value);
  Builder& flush_timeout(TimeSpan value);
  Builder& shutdown_timeout(TimeSpan value);
  /// Returns the first error: an invalid value, a missing setting, or settings that exclude each
  /// other.
  [[nodiscard]] StatusOr<PubSubDeadLetterSettings> Build() const;

 private:
  Nanoseconds Timeout(std::string_view setting, TimeSpan value);
  Builder& SetEndpoint(std::string_view setting, std::string_view host_port, bool is_tls,
                       std::string root_file);

  PubSubDeadLetterSettings settings_;
  Status error_;
};

/// Fills a message with the record that is being written, for failures without a task.
using OriginalRecord = std::function<void(google::pubsub::v1::PubsubMessage*)>;

[[nodiscard]] std::unique_ptr<DeadLetterQueue> MakePubSubDeadLetterQueue(
    PubSubDeadLetterSettings settings, OriginalRecord original = nullptr);

/// `message` truncated to `kDeadLetterErrorBytesMax` at a character boundary. Invalid UTF-8 is
/// replaced by question marks.
[[nodiscard]] std::string DeadLetterError(std::string_view message);

}  // namespace sluice::sink
