// SPDX-License-Identifier: Apache-2.0
#pragma once

// Asks the brokers about a topic, and applies kafka_topic_rules.h to their responses.
//
// Threading: any thread. The call blocks.
// Failure: the errors are those of OpenKafkaJournal.

#include "journal/journal.h"
#include "kafka/client.h"
#include "kafka/queries.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::journal {

struct InspectedTopic {
  kafka::TopicLayout layout;
  Duration retention = kDefaultRetention;  // assumed if the brokers do not report retention.ms
};

/// Checks that the topic can serve as a journal. With `skips_check`, it checks only the number of
/// partitions, and warns that the other checks were skipped.
StatusOr<InspectedTopic> InspectTopic(kafka::ClientOptions connection, bool skips_check,
                                      Duration patience);

}  // namespace sluice::journal
