// SPDX-License-Identifier: Apache-2.0
#pragma once

// Redrives dead letters to the subscriptions that they came from, one bounded command at a time.
//
// A dead letter names its source subscription in attributes, which any publisher can forge. A
// redrive is therefore checked like a publish: the caller must be allowed to publish to the topic
// of that subscription, and the message must match the topic's schema.
//
// Threading: only one thread at a time may work on a redrive. Callbacks run on the worker (a shared
// thread pool).

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "admin/messages/message_call.h"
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
  MessageCall call;
  SubscriptionName subscription;  // The subscription whose backlog holds the dead letters.
  core::Incarnation incarnation = 0;
  PermissionCheck allows;
  RemovalTally* tally = nullptr;  // Must stay valid until `done` is called.
  bool repeats = false;           // As in core::RedriveRequest.
};

/// Redrives `letters`, and records the outcome of each in `context.tally`. Then calls `done` with
/// OK, or with the error that ended the redrive early.
/// Requires: `letters` is in ascending order.
void RedriveLetters(RedriveContext context, const std::vector<core::BatchedMessage>& letters,
                    std::function<void(const Status&)> done);

}  // namespace sluice::admin
