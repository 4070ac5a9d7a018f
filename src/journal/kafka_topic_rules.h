// SPDX-License-Identifier: Apache-2.0
#pragma once

// The requirements that a Kafka topic must meet to serve as a journal.
//
// Threading: any thread; the functions are pure.
// Failure: FAILED_PRECONDITION, with a message that says what to do.

#include <string>

#include "kafka/names.h"
#include "kafka/properties.h"
#include "kafka/queries.h"
#include "sluice/status.h"

namespace sluice::journal {

/// Returns the shell command that creates a suitable topic.
[[nodiscard]] std::string CreateTopicCommand(const kafka::TopicAddress& address);

/// Checks that the topic has one partition. This is the only rule that applies to every kind of
/// broker.
Status CheckPartitions(const kafka::TopicAddress& address, const kafka::TopicLayout& layout);

/// Checks all rules. A setting that the brokers do not report is assumed to be correct.
Status CheckTopic(const kafka::TopicAddress& address, const kafka::TopicLayout& layout,
                  const kafka::Properties& settings);

/// Whether the settings tell how many brokers have a record when it is confirmed.
[[nodiscard]] bool ShowsQuorum(const kafka::Properties& settings);

}  // namespace sluice::journal
