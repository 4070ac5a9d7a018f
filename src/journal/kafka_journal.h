// SPDX-License-Identifier: Apache-2.0
#pragma once

// A journal that is stored in the only partition of a Kafka topic, and accessed with librdkafka.
//
// Threading: see PolledJournal.
// Failure: once it is open, the journal waits for unreachable brokers. If it stalls at a broker
// that is no longer the leader, it reconnects, and appends in flight fail with UNAVAILABLE.

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "journal/journal.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::journal {

struct KafkaJournalOptions {
  std::string url;  // kafka://HOST:PORT,.../TOPIC
  /// The path of a file with librdkafka properties for TLS and SASL, or empty if there is none.
  std::string properties_file;
  /// Skips the checks of the topic's settings and replication factor. The operator must then make
  /// sure that they are right.
  bool skips_topic_check = false;
  Duration open_deadline = absl::Seconds(30);
  /// An optional callback that receives warnings about the brokers. Any thread may call it.
  std::function<void(std::string_view)> warn;
};

/// Connects, and checks that the topic is durable enough for a cluster.
/// Errors: INVALID_ARGUMENT for a bad URL or bad properties. FAILED_PRECONDITION for a missing or
/// unsuitable topic, or for rejected credentials. UNAVAILABLE if no broker responds within the
/// deadline. The messages say what to do.
StatusOr<std::unique_ptr<PolledJournal>> OpenKafkaJournal(const KafkaJournalOptions& options);

}  // namespace sluice::journal
