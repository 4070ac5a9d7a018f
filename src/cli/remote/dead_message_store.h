// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds and reads the dead letters of a subscription. They are messages in the backlog of another
// one, the holder, which subscribes to the dead letter topic. Only messages whose attributes name
// an original subscription count, so that no command mistakes an ordinary backlog for dead letters.
//
// Threading: blocks the calling thread. Failure: as CallAdmin.

#include <cstdint>
#include <functional>
#include <string>

#include "responses/messages.h"
#include "sluice/status.h"

namespace sluice::cli {

/// The full name of the original subscription of a row of `messages:peek`; empty if it has none.
[[nodiscard]] std::string SourceOfDeadMessage(const responses::Message& message);

/// Checks an argument for the parser. Returns the error, or an empty string for a valid ID.
[[nodiscard]] std::string CheckMessageId(const std::string& text);

struct DeadMessageStore {
  std::string server;
  std::string holder;
  std::string source;  // empty: all subscriptions
  std::string search;  // empty: all messages

  /// `subscription` is the original one if it has a dead letter topic, or if `chosen_holder` names
  /// another one; otherwise it is the holder. Errors: FAILED_PRECONDITION if the dead letter topic
  /// has no subscription, INVALID_ARGUMENT if it has several.
  Status Locate(const std::string& subscription, const std::string& chosen_holder);

  /// Returns a request with the holder and the search.
  template <typename Request>
  [[nodiscard]] Request NewRequest() const {
    Request request{.subscription = holder};
    if (!search.empty()) request.filter = search;
    return request;
  }
  Status List(std::uint64_t limit,
              const std::function<void(const responses::Message&)>& each) const;
  /// The response of `messages:groups`, with only the selected groups.
  [[nodiscard]] StatusOr<responses::MessageGroups> Groups() const;
  /// Errors: NOT_FOUND, also for the dead letter of another source.
  [[nodiscard]] StatusOr<responses::Message> Get(std::uint64_t id) const;
  [[nodiscard]] bool Selects(const std::string& origin) const {
    return !origin.empty() && (source.empty() || source == origin);
  }
};

}  // namespace sluice::cli
