// SPDX-License-Identifier: Apache-2.0
#pragma once

// Returns dead letters to the subscriptions that they come from, a bounded command at a time.
//
// The attributes that name a source are not trusted: the caller must be allowed to publish to the
// topic of that subscription, and the message must match the schema of the topic.
//
// Threading: one thread at a time; callbacks run on the worker.

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "admin/message_call.h"
#include "core/messages/requests.h"

namespace sluice::admin {

/// Whether the caller has a permission on a resource.
using PermissionCheck = std::function<bool(std::string_view permission, std::string_view resource)>;

/// The result of `messages:redrive` or `messages:delete` so far.
struct RemovalTally {
  static constexpr std::size_t kListedMax = 1000;
  struct Refusal {
    core::MessageId id = 0;
    std::string text;
  };

  std::size_t removed = 0;
  std::vector<core::MessageId> not_found;  // the first kListedMax
  std::vector<Refusal> refused;            // the first kListedMax
  std::size_t refused_count = 0;

  void Add(core::MessageId id, core::RemovalOutcome outcome);
  void Refuse(core::MessageId id, std::string_view text);
};

struct RedriveContext {
  MessageCall call;
  SubscriptionName subscription;  // that has the letters
  core::Incarnation incarnation = 0;
  PermissionCheck allows;
  RemovalTally* tally = nullptr;  // valid until `done` is called
};

/// Requires: `letters` in ascending order. `done` gets the error that ended it early, if any.
void RedriveLetters(RedriveContext context, const std::vector<core::BatchedMessage>& letters,
                    std::function<void(const Status&)> done);

}  // namespace sluice::admin
