// SPDX-License-Identifier: Apache-2.0
#pragma once

// Runs a world once, and records what its receivers see. After the world's length, its faults and
// arrivals end, and it runs on until it is empty. Of that time, only a standstill is recorded.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "sim/isolation/service.h"
#include "sim/isolation/world.h"

namespace sluice::sim::isolation {

inline constexpr Duration kNever = absl::InfiniteDuration();

/// A task or a message.
struct Item {
  /// The bound on its start, which follows from the state of its key when it is created.
  enum class Promise : std::uint8_t {
    kNone,    // the key waits for its first response, or works off a backlog from before
    kPrompt,  // the key has had a recent success
    kFirst,   // it has not, and it has no other work
  };
  Promise promise = Promise::kNone;
  int key = 0;  // within its receiver
  bool is_bad = false;
  int attempts = 0;
  bool is_lost = false;  // its healthy receiver has left a request unanswered
  Duration created;
  Duration started = kNever;
  std::uint64_t rank = 0;  // of the first attempt among all attempts
  Duration done = kNever;
};

struct ReceiverRecord {
  std::vector<Item> items;
  std::vector<Duration> attempts;
  int open_max = 0;
};

struct Record {
  std::vector<ReceiverRecord> receivers;
  /// For each queue, the first time at which it lacked slots or bytes for its healthy receivers,
  /// because of requests to other receivers that were healthy when these began, or the only one
  /// that their queue had ever had.
  std::vector<Duration> suspended_at;
  std::size_t bytes_max = 0;  // of the bodies in flight
  std::uint64_t attempts = 0;
  std::uint64_t errors = 0;  // of healthy receivers
  std::uint64_t lost = 0;
  std::uint64_t failing_keys = 0;  // how often a key has begun to fail
  std::string wrong_health;        // the first report that differs from what the receivers saw
  std::string standstill;          // the first violation of the rule in progress.h
};

/// `is_quiet` omits the traffic of the receivers that disturb, and the bad items of the others.
/// Such a run is only for comparison, so it ends with the world's length.
[[nodiscard]] Record Run(const World& world, bool is_quiet, Sabotage sabotage, bool is_verbose);

}  // namespace sluice::sim::isolation
