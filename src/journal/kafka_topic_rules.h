// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a Kafka topic must be like to serve as a journal.
//
// Pure functions; any thread. Failure: FAILED_PRECONDITION that says what to do.

#include <string>

#include "kafka/names.h"
#include "kafka/properties.h"
#include "kafka/queries.h"
#include "sluice/status.h"

namespace sluice::journal {

/// The command that creates a topic which keeps the rules.
[[nodiscard]] std::string CreateTopicCommand(const kafka::TopicAddress& address);

/// The only rule that holds for every kind of broker.
Status CheckPartitions(const kafka::TopicAddress& address, const kafka::TopicLayout& layout);

/// All rules. A setting that the brokers do not report is taken to be right.
Status CheckTopic(const kafka::TopicAddress& address, const kafka::TopicLayout& layout,
                  const kafka::Properties& settings);

/// Whether the settings tell how many brokers have a record when it is confirmed.
[[nodiscard]] bool ShowsQuorum(const kafka::Properties& settings);

}  // namespace sluice::journal
