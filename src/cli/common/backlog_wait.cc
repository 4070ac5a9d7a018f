// SPDX-License-Identifier: Apache-2.0
#include "cli/common/backlog_wait.h"

#include <algorithm>

#include "base/counted.h"
#include "base/text.h"
#include "base/value_text.h"
#include "cli/common/terminal.h"
#include "sluice/env/system.h"

namespace sluice::cli {

/// What SubscriptionMachine::ExtendRestoredLeases gives a one-at-a-time key after a restart.
constexpr Duration kRestoredKeyLease = absl::Seconds(30);

/// Whether leases exist on a one-at-a-time subscription, but no open stream holds one. These leases
/// outlive a reboot and block all later messages, so consumers must not leave them to each other.
static bool IsBlockedByOldLeases(const responses::Subscription& subscription) {
  return subscription.ordering == "ONE_AT_A_TIME" && subscription.leased > 0 &&
         subscription.receivers &&
         std::ranges::none_of(*subscription.receivers, [](const responses::Receiver& each) {
           return each.outstanding_messages > 0;
         });
}

static bool IsPassing(const Status& error) {
  return absl::IsUnavailable(error) || absl::IsDeadlineExceeded(error) ||
         absl::IsResourceExhausted(error);
}

Backlog BacklogOf(const responses::Subscription& subscription) {
  Backlog backlog{.messages = subscription.backlog,
                  .has_leased = subscription.leased > 0,
                  .has_other_consumers =
                      subscription.receiver_count > 1 && !IsBlockedByOldLeases(subscription)};
  if (subscription.ordering == "ONE_AT_A_TIME" && backlog.has_leased)
    backlog.lease_min = kRestoredKeyLease;
  for (const responses::Reason& wait : subscription.waits) {
    if (wait.reason != "ALL_RETRIED") continue;
    // Both times are the server's, whose clock may differ from ours.
    const StatusOr<Time> due = ParseTime(wait.until.value_or(""));
    const StatusOr<Time> now = ParseTime(subscription.now);
    if (due.ok() && now.ok()) backlog.due_in = *due - *now;
  }
  return backlog;
}

BacklogWait::BacklogWait(const gcp::ServiceOptions& service, std::string_view subscription,
                         Duration lease)
    : lease_(lease) {
  using Kind = gcp::Credentials::Kind;
  const gcp::ServiceAddress address = gcp::AddressOf(service, gcp::kPubSubTarget);
  const Kind kind = address.credentials.kind;
  if (kind != Kind::kPlaintext && kind != Kind::kTls) return;  // it takes Google's credentials
  request_ = AdminRequest{
      .server = fmt::format("{}://{}", kind == Kind::kTls ? "https" : "http", address.target),
      .path = "/admin/v1/explain/",
      .json_body = {},
      .ca_file = service.tls_root_file};
  AppendPercentEncoded(subscription, "-_.~/", &request_->path);
}

bool BacklogWait::Ask(const std::stop_token& stop) {
  if (!request_) return false;
  request_->stop = stop;
  const auto found = CallAdmin<responses::Subscription>(*request_);
  server::CloseKeptConnection();
  if (found.ok()) backlog_ = BacklogOf(*found);
  is_refused_ = absl::IsPermissionDenied(found.status()) || absl::IsUnauthenticated(found.status());
  unanswered_ = IsPassing(found.status()) ? found.status() : Status();
  if (unanswered_.ok()) asks_until_.reset();
  return found.ok();
}

bool BacklogWait::IsReportedEmpty(const std::stop_token& stop) {
  return !is_refused_ && Ask(stop) && backlog_.messages == 0;
}

bool BacklogWait::ShouldWait(const std::stop_token& stop) {
  Ask(stop);
  if (stop.stop_requested()) return true;
  const env::MonotonicTime now = env::SteadyClock().Now();
  if (unanswered_.ok()) return ShouldWaitFor(backlog_, now);
  if (!asks_until_) {
    asks_until_ = env::After(now, lease_);
    PrintError("cannot tell yet whether messages are left: {}; retrying", Message(unanswered_));
  }
  return now < *asks_until_;
}

Status BacklogWait::CheckAnswered() const {
  if (unanswered_.ok()) return {};
  return Unavailable("cannot tell whether messages are left, because GET {} keeps failing: {}",
                     request_->path, Message(unanswered_));
}

bool BacklogWait::ShouldWaitFor(const Backlog& backlog, env::MonotonicTime now) {
  if (backlog.messages == 0 || backlog.has_other_consumers) return false;
  const Duration left = end_ ? absl::FromChrono(*end_ - now) : std::max(lease_, backlog.lease_min);
  if (left <= absl::ZeroDuration() || (!backlog.has_leased && backlog.due_in > left)) return false;
  if (!end_) {
    end_ = env::After(now, left);
    PrintError("not empty yet: waiting up to {} for {}", absl::FormatDuration(left),
               backlog.has_leased ? Counted(backlog.messages, "message") +
                                        " that an earlier consumer has left unacknowledged"
                                  : "a message that is due soon");
  }
  return true;
}

std::string BacklogWait::LeftText() const {
  return backlog_.messages > 0 ? Counted(backlog_.messages, "message") + " left" : "";
}

}  // namespace sluice::cli
