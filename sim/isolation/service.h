// SPDX-License-Identifier: Apache-2.0
#pragma once

// The task machine and the messaging machine behind one interface, with their ledgers in maps.
// Every scheduling decision is made in these machines, so the simulation needs no engine.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/isolation/world.h"

namespace sluice::sim::isolation {

/// Each breaks one property, by changing what the machine is told.
enum class Sabotage : std::uint8_t {
  kNone,
  kIgnoreKeys,      // queues have Sluice-Flow-Control: off
  kBlameReceiver,   // every failure has a Retry-After
  kHideOverload,    // throttling is off
  kHalveSlots,      // queues have half of their concurrency
  kReplayAsCreate,  // a replay is an ordinary create
  kDoubleBytes,     // the byte budget is twice as large
  kHideFailures,    // failures count as the server's own, so no key becomes failing
  kOversleep,       // the machine's timer fires two seconds late
};

struct Request {
  std::uint64_t id = 0;
  std::size_t item = 0;
};

struct Response {
  int status = 200;  // zero: none
  bool is_timeout = false;
  Duration latency;
  Duration retry_after;
};

/// The item that a key or a subscription sends next.
struct NextItem {
  std::size_t item = 0;
  Duration due;
  bool is_ordered = false;
};

class Service {
 public:
  virtual ~Service() = default;

  /// Creates a task or a message. `number` counts the receiver's items, and `item` those of all.
  virtual void Add(std::size_t receiver, int number, std::size_t item) = 0;
  virtual void Finish(const Request& request, const Response& response) = 0;
  virtual void Apply(const Operation& operation) = 0;

  /// The keys that are reported as failing now.
  virtual std::set<std::string> FailingKeys() { return {}; }

  /// Returns the next item of each key of a queue that has one waiting.
  virtual std::vector<NextItem> NextItems(std::size_t queue) = 0;
  virtual bool IsEmpty() = 0;

  virtual void SkipTo(Duration time) = 0;
  /// Does all that is due, and returns the requests that have started.
  virtual std::vector<Request> Advance() = 0;
  virtual Duration NextDeadline() = 0;
};

/// The name by which the server knows a key of a receiver.
[[nodiscard]] std::string KeyName(const World& world, std::size_t receiver, int key);

std::unique_ptr<Service> MakeService(const World& world, Sabotage sabotage);

}  // namespace sluice::sim::isolation
