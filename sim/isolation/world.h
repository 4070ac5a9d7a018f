// SPDX-License-Identifier: Apache-2.0
#pragma once

// A world for the isolation simulation: a server's limits, its receivers with their traffic and
// faults, and what an operator does. All times are offsets from the start. Plain values.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/random.h"
#include "sluice/time.h"

namespace sluice::sim::isolation {

enum class Fault : std::uint8_t {
  kNone,
  kRefuses,     // fails every request at once
  kHangs,       // never responds
  kOverloaded,  // serves `capacity` requests a second, and fails the others
  kQueues,      // serves `capacity` requests at a time, and queues the others
  kBadItems,    // always fails one item in twenty
  kBadFirst,    // always fails its first item
  kFlaky,       // fails one request in twenty, at random
  kNotReady,    // fails the first attempt of each item
};

/// The property that is checked for a receiver.
enum class Role : std::uint8_t {
  kDisturbs,  // none; the second run omits its traffic
  kHealthy,
  kNewcomer,  // each of its keys is new, and gets its first attempt soon
  kAlone,
  kHasBadItems,  // the second run omits these items
  kRelieved,
  kInOrder,
  kLimited,  // to kLimitedRate
};
inline constexpr int kLimitedRate = 1;
inline constexpr int kKeyForEachItem = 1'000'000;
/// An upper bound for the URL and the headers of a request.
inline constexpr std::size_t kRequestOverheadBytes = 100;

/// Item n has the key n % keys and the host n % hosts. With pushes, each host is a subscription.
struct Receiver {
  Role role = Role::kDisturbs;
  std::size_t queue = 0;
  int keys = 0;  // zero: its tasks have no Sluice-Key
  int hosts = 1;
  int first_host = 0;
  Duration latency = absl::Milliseconds(20);
  Duration response_period;  // if set, responses arrive together, at multiples of it
  std::size_t body_bytes = 0;

  Fault fault = Fault::kNone;
  Duration fault_from;
  Duration fault_until = absl::InfiniteDuration();
  Duration fault_period = absl::InfiniteDuration();  // after which the fault happens a second time
  int status = 500;                                  // of a failure; zero: the connection fails
  Duration retry_after;
  int capacity = 0;

  // Even a healthy receiver has mishaps. They begin after the first success of each key, because
  // nothing distinguishes a key that has only ever failed from one that is down.
  int error_percent = 0;  // of its requests fail with `status`, but never five of a key in a row
  int loss_percent = 0;   // get no response, but only one of them is open at a time

  // A batch in each period from `start` to `stop`, and one backlog.
  Duration start;
  Duration stop = absl::InfiniteDuration();
  Duration period = absl::Seconds(1);
  int batch = 0;
  Duration backlog_at;
  int backlog = 0;
  Duration due_at;  // tasks that are created before this time are scheduled for it

  [[nodiscard]] bool IsFaultyAt(Duration time) const {
    if (time >= fault_from + fault_period) time -= fault_period;
    return time >= fault_from && time < fault_until;
  }
};

struct Queue {
  int rate = 500;
  int slots = 1000;
  int max_attempts = 100;
  std::string flow_control = {};
};

struct Operation {
  enum class Kind : std::uint8_t { kRestart, kPause, kResume, kPurge, kRedrive, kReplay, kUpdate };
  Kind kind = Kind::kRestart;
  Duration at;
  std::size_t queue = 0;
  Queue settings = {};  // for kUpdate
};

struct World {
  bool is_push = false;        // then `queues` has one entry, which stands for the server
  bool checks_health = false;  // of keys, and no other property
  bool has_preset = false;     // the limits of `--preset webhooks`, which rule out a suspension
  int slots = 5000;
  std::size_t bytes = 256u << 20;
  std::optional<std::size_t> flow_cache_bytes;  // if set, reads are also cold
  Duration deadline = absl::Minutes(10);
  Duration length = absl::Seconds(30);
  std::vector<Queue> queues;
  std::vector<Receiver> receivers;
  std::vector<Operation> operations;
};

/// Draws a world that stays within the bounds of docs/reference/keys.md.
[[nodiscard]] World DrawWorld(Random& random, bool is_push);

/// Draws a long world with little traffic, in which keys fail and recover.
[[nodiscard]] World DrawOutages(Random& random);

[[nodiscard]] std::string Describe(const World& world);

}  // namespace sluice::sim::isolation
