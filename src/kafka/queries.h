// SPDX-License-Identifier: Apache-2.0
#pragma once

// Asks the brokers about the topic of a client, and waits for their response.
//
// Threading: one thread.
// Failure: NOT_FOUND for a topic that does not exist; FAILED_PRECONDITION for credentials,
// certificates and ACLs; UNAVAILABLE at the deadline, with the last thing that went wrong.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "kafka/client.h"
#include "kafka/leadership.h"
#include "kafka/properties.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::kafka {

struct TopicLayout {
  std::string cluster_id;
  std::size_t partitions = 0;
  int replicas = 0;            // of the first partition
  Leadership leadership = {};  // of the first partition
};

/// A partition has the offsets from `first` to before `end`.
struct OffsetRange {
  std::int64_t first = 0;
  std::int64_t end = 0;
};

/// Asks once. It may be called while the client reads.
StatusOr<TopicLayout> QueryLayout(const Client& client, Duration wait);

/// The queries of a start, each repeated until a common deadline. They take the client's events, so
/// it must not read or write yet.
class StartQueries {
 public:
  /// What an error of TLS or of the login means. At a start, it shows wrong settings. Once the same
  /// settings have worked, a proxy without a backend or a broker that is starting is more likely.
  enum class Refusals : unsigned char { kFail, kRetry };

  StartQueries(const Client& client, Duration patience, Refusals refusals = Refusals::kFail);

  /// Warns if the client uses brokers on other machines without TLS.
  StatusOr<TopicLayout> Layout();
  /// The settings of the topic, including those that it has from the brokers. Errors: also
  /// UNIMPLEMENTED, with the reason, for brokers that are reachable but do not report settings.
  StatusOr<Properties> Settings();
  /// By partition. An end never goes back: a new leader does not respond before it knows what its
  /// predecessor may have confirmed (KIP-207).
  StatusOr<std::vector<OffsetRange>> Ranges(std::size_t partitions);

 private:
  template <typename Query>
  auto Repeat(Query query) -> decltype(query(Duration()));
  Status TakeConnectionErrors();

  const Client& client_;
  const Duration patience_;
  const Refusals refusals_;
  const env::MonotonicTime deadline_;
  std::string connection_error_;  // the latest
};

}  // namespace sluice::kafka
