// SPDX-License-Identifier: Apache-2.0
#pragma once

// The journal in the only partition of a Kafka topic, over librdkafka.
//
// Threading: as PolledJournal.
// Failure: brokers that are away are waited for, except while the journal is opened. If it stalls
// at a former leader, it reconnects; appends in flight then fail with UNAVAILABLE.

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
  /// The path of a file with properties of librdkafka, for TLS and SASL. Empty: there is none.
  std::string properties_file;
  /// The operator vouches for the settings and the replication factor of the topic.
  bool skips_topic_check = false;
  Duration open_deadline = absl::Seconds(30);
  /// Gets what the operator should know about brokers, from any thread. May be empty.
  std::function<void(std::string_view)> warn;
};

/// Connects, and checks that the topic can keep the promises of a cluster. Errors say what to do:
/// INVALID_ARGUMENT for the URL and the properties; FAILED_PRECONDITION for a topic that is missing
/// or unfit, and for credentials; UNAVAILABLE when no broker responds within the deadline.
StatusOr<std::unique_ptr<PolledJournal>> OpenKafkaJournal(const KafkaJournalOptions& options);

}  // namespace sluice::journal
