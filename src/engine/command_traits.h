// SPDX-License-Identifier: Apache-2.0
#pragma once

// The properties of each command, for the code that treats whole groups of commands alike: the
// inbox, the lane, and the server's wrappers of the engine. A new command does not compile until
// command_traits.cc states its properties.
//
// Threading: any thread may call the function.

#include <cstdint>
#include <string>

#include "engine/commands.h"

namespace sluice::engine {

enum class DataEffect : std::uint8_t {
  /// Changes nothing that a backup must have. This includes pulls and leases, because a message
  /// whose lease is lost is delivered again.
  kOnlyReads,
  /// Changes the data, and is accepted even on a full disk.
  kChanges,
  /// Adds work, so a full disk refuses it (rule 5).
  kNeedsSpace,
};

enum class IfInboxFull : std::uint8_t {
  kResourceExhausted,
  /// For the calls of subscribers, which Google's clients repeat only after UNAVAILABLE. After any
  /// other error, a client would forget the acknowledgement, or its subscriber would end.
  kUnavailable,
  /// For the commands that keep an open stream going. Without them, the stream would be left
  /// without credit, or would receive messages that nobody reads. The number of streams bounds
  /// them.
  kAccept,
};

struct CommandTraits {
  DataEffect effect = DataEffect::kChanges;
  IfInboxFull if_inbox_full = IfInboxFull::kResourceExhausted;
  /// The name of the queue, topic, subscription, snapshot, schema or job that the command may
  /// create. It is empty for other commands.
  std::string created_name = {};
};

[[nodiscard]] CommandTraits TraitsOf(const Command& command);

}  // namespace sluice::engine
