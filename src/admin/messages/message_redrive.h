// SPDX-License-Identifier: Apache-2.0
#pragma once

// Redrives dead letters to the subscriptions that they came from, one bounded command at a time.
//
// A dead letter names its source subscription in attributes, which any publisher can forge. A
// redrive is therefore checked like a publish: the caller must be allowed to publish to the topic
// of that subscription, and the message must match the topic's schema.
//
// Threading, ownership and failure: the rules in steps.h apply.

#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "admin/messages/message_call.h"
#include "admin/steps.h"
#include "core/messages/requests.h"

namespace sluice::admin {

/// Whether the caller has a permission on a resource.
using PermissionCheck = std::function<bool(std::string_view permission, std::string_view resource)>;

/// The result so far of a call that changes selected messages (message_removal.h).
struct RemovalTally {
  static constexpr std::size_t kListedMax = 1000;
  struct Refusal {
    core::MessageId id = 0;
    std::string text;
  };

  std::size_t changed = 0;
  std::size_t leased = 0;                  // How many of the changed messages a receiver held.
  std::vector<core::MessageId> not_found;  // Only the first kListedMax are kept.
  std::vector<Refusal> refused;            // Only the first kListedMax are kept.
  std::size_t refused_count = 0;

  /// `filtered` is the reason that is given for RemovalOutcome::kFiltered.
  void Add(core::MessageId id, core::RemovalOutcome outcome, std::string_view filtered);
  void Miss(core::MessageId id);
  void Refuse(core::MessageId id, std::string_view text);
};

struct RedriveContext {
  SubscriptionName subscription;  // The subscription whose backlog holds the dead letters.
  core::Incarnation incarnation = 0;
  PermissionCheck allows;
  bool repeats = false;  // As in core::RedriveRequest.
};

/// Returns as many of the first messages as one command may copy, and at least one.
[[nodiscard]] std::vector<core::BatchedMessage> FirstToCopy(
    const std::deque<core::BatchedMessage>& messages);

/// Redrives `letters`, and records the outcome of each in `tally`. An error ends the redrive early.
/// Requires: `letters` is in ascending order.
AsyncStatus RedriveLetters(Steps& steps, const RedriveContext& context,
                           const std::vector<core::BatchedMessage>& letters, RemovalTally& tally);

}  // namespace sluice::admin
