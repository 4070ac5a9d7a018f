// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides in which order a retry is offered to the clients of a subscription, so that a client that
// is frozen or fails everything does not use up the attempts of good messages.
//
// Each message puts the clients on a ring, and a retry goes to the next client after its last one.
// The message therefore visits every client that has room before it returns to any of them. The
// ring differs from message to message, which spreads the failures of one client over all others.
// It is computed from ids alone, so nothing needs to be remembered.

#include <cstdint>
#include <utility>

#include "base/split_mix.h"
#include "core/messages/state.h"

namespace sluice::core {

/// Identifies a receiver's client. Each pull counts as a client of its own.
[[nodiscard]] inline ReceiverId ClientOf(const Receiver& receiver) {
  return receiver.is_stream ? receiver.client->id : receiver.id;
}

class RetryTurns {
 public:
  RetryTurns(const MessageState& s, const ReadyRetry& retry) : seed_(SplitMix(retry.sequence)) {
    const auto last = s.receivers.find(retry.last_receiver);
    start_ = PlaceOf(last == s.receivers.end() ? retry.last_receiver : ClientOf(*last->second)) + 1;
  }

  /// The receiver with the lowest turn is asked first. The second number orders a client's streams.
  [[nodiscard]] std::pair<std::uint64_t, std::uint64_t> TurnOf(const Receiver& receiver) const {
    return {PlaceOf(ClientOf(receiver)) - start_, PlaceOf(receiver.id)};
  }

 private:
  std::uint64_t PlaceOf(ReceiverId id) const { return SplitMix(seed_ + id); }

  std::uint64_t seed_;
  std::uint64_t start_ = 0;
};

}  // namespace sluice::core
