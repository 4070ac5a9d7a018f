// SPDX-License-Identifier: Apache-2.0
#pragma once

// Asks the brokers about a topic, and applies kafka_topic_rules.h to their responses.
//
// Threading: any thread; it blocks. Failure: as OpenKafkaJournal.

#include "kafka/client.h"
#include "kafka/queries.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::journal {

/// With `skips_check`, only the number of partitions is checked, and the rest is a warning.
StatusOr<kafka::TopicLayout> InspectTopic(kafka::ClientOptions connection, bool skips_check,
                                          Duration patience);

}  // namespace sluice::journal
