// SPDX-License-Identifier: Apache-2.0
#pragma once

// The last step of --until-empty, for `consume` and for the sink. A subscription that delivers
// nothing may still have messages: those that are leased to a run that has crashed, those that wait
// for a retry, and those behind them in an ordering key. Pub/Sub's API has no call for the size of
// a backlog, so we ask Sluice's admin API.
//
// Threading: one thread. Failure: if the server refuses the question, because the caller lacks the
// permission or the server is not Sluice, the subscription counts as empty. After a transient
// error, the run asks again for the length of one lease, and then fails.

#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "cli/common/admin_client.h"
#include "responses/messages.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/gcp/service_address.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::cli {

/// What Sluice reports about a subscription.
struct Backlog {
  std::uint64_t messages = 0;
  bool has_leased = false;
  /// The time until the first message that is not leased can be delivered.
  Duration due_in = absl::ZeroDuration();
  bool has_other_consumers = false;
  /// How long the leases may last even if the consumers have asked for less.
  Duration lease_min = absl::ZeroDuration();
};

/// Requires: the caller has a stream open on the subscription.
[[nodiscard]] Backlog BacklogOf(const responses::Subscription& subscription);

/// Decides whether a run waits for a backlog that the server does not deliver.
class BacklogWait {
 public:
  /// `lease` is the length of the run's own leases.
  BacklogWait(const gcp::ServiceOptions& service, std::string_view subscription, Duration lease);

  /// Asks the server. After a stop request, the result is true, because the subscription is then
  /// not known to be empty. Once the result is false, call CheckAnswered.
  [[nodiscard]] bool ShouldWait(const std::stop_token& stop);
  /// Errors: UNAVAILABLE if the last question has failed with a transient error.
  Status CheckAnswered() const;

  /// Asks the server, and returns true only if it answers that the backlog is empty. It does not
  /// ask again once the server has refused the caller, because each refusal is logged there.
  [[nodiscard]] bool IsReportedEmpty(const std::stop_token& stop);

  /// Returns whether the run should keep waiting for this backlog. It waits only if no other
  /// consumer is connected, because the leases then belong to a crashed run and will expire. So
  /// that it always ends, it waits at most the length of one lease in total, and not for a retry
  /// that is due later.
  [[nodiscard]] bool ShouldWaitFor(const Backlog& backlog, env::MonotonicTime now);

  /// For the summary of a run: "5 messages left", or an empty string if none are known.
  [[nodiscard]] std::string LeftText() const;

 private:
  /// Updates `backlog_`, and returns whether the server has answered.
  bool Ask(const std::stop_token& stop);

  const Duration lease_;
  std::optional<AdminRequest> request_;  // unset at Google
  Backlog backlog_;
  bool is_refused_ = false;
  Status unanswered_;  // the error of the last question, if it was transient
  std::optional<env::MonotonicTime> asks_until_;
  std::optional<env::MonotonicTime> end_;
};

}  // namespace sluice::cli
