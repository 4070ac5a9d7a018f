// SPDX-License-Identifier: Apache-2.0
#pragma once

// A process that subscribes with one of Google's clients, as the server sees it. All these clients
// announce one limit on each stream, confirm a message when they read it, extend the leases
// of what they hold, and send keepalives even while they do not read. ClientKind has what differs.
//
// Ownership: the server and the handler must outlive the worker.

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/messages/testing/message_machine_harness.h"
#include "sim/random.h"

namespace sluice::sim::backlog {

inline constexpr std::string_view kSubscription = "work";

enum class Sabotage : std::uint8_t {
  kNone,
  kIgnoreKeepalives,
  kIgnoreClients,  // the server cannot tell which streams belong together
  kIgnoreLimits,   // the server takes each client for ten times as large as it is
  kIgnoreCrashes,  // the server takes a new process for the one that has crashed
};

struct ClientKind {
  enum class Reading : std::uint8_t {
    kBelowLimit,       // it reads while it holds less than its limit, from the first stream on
    kBelowFourFifths,  // once it is full, it reads again only below four fifths of its limit
    kResponseAtATime,  // each stream reads on when handlers have taken all of its last response
  };
  std::string_view name;
  int streams = 1;
  Reading reading = Reading::kBelowLimit;
  bool sends_protocol_version = false;
  bool keeps_client_id = true;  // otherwise, each stream has a new one
  Duration first_lease = absl::Seconds(60);
  bool announces_limit = true;
};

inline constexpr std::array kClientKinds = {
    ClientKind{.name = "Python", .reading = ClientKind::Reading::kBelowFourFifths},
    ClientKind{.name = "Python with legacy flow control",
               .reading = ClientKind::Reading::kBelowFourFifths,
               .announces_limit = false},
    ClientKind{.name = "Node.js",
               .streams = 5,
               .sends_protocol_version = true,
               .keeps_client_id = false,
               .first_lease = absl::Seconds(10)},
    ClientKind{.name = "Go v1", .streams = 10, .reading = ClientKind::Reading::kResponseAtATime},
    ClientKind{.name = "Go v2",
               .reading = ClientKind::Reading::kResponseAtATime,
               .sends_protocol_version = true},
};

class Worker {
 public:
  struct Options {
    std::string name;
    ClientKind kind;
    std::int64_t limit = 0;
    Sabotage sabotage = Sabotage::kNone;
  };
  /// Begins to handle a message. Returns how long that takes, or nothing if the process crashes.
  using Handler = std::function<std::optional<Duration>(const core::DeliveredMessage&)>;

  Worker(Options options, core::testing::MessageMachineHarness& server, Random& random,
         Handler handler);

  /// Does all that is due at the server's time. It connects first if it has no streams.
  void Step();
  /// Loses the streams, and what was unread in them. The handlers go on.
  void ServerRestarted() { streams_.clear(); }

  [[nodiscard]] const Options& options() const { return options_; }
  /// Returns the number of messages that it has read, and not acknowledged yet.
  [[nodiscard]] std::int64_t held() const { return std::ssize(running_) + std::ssize(waiting_); }
  [[nodiscard]] std::int64_t unread() const;

 private:
  using Messages = std::vector<core::DeliveredMessage>;
  struct Stream {
    core::ReceiverId id = 0;
    std::deque<Messages> responses = {};  // those that are unread
  };
  struct Job {
    core::DeliveredMessage message;
    core::ReceiverId stream = 0;
    Time end = absl::InfiniteFuture();
  };

  void Connect();
  void Crash();
  void Finish();
  [[nodiscard]] bool MayRead(const Stream& stream);
  void Read(Stream& stream);
  /// Starts the handlers that have room. Returns false if one of them has crashed the process.
  bool StartHandlers();
  void Confirm();
  void SendWhatIsPeriodic();

  const Options options_;
  core::testing::MessageMachineHarness& server_;
  Random& random_;
  const Handler handler_;

  int crashes_ = 0;
  int streams_opened_ = 0;
  Time down_until_ = absl::InfinitePast();
  std::vector<Stream> streams_;
  Messages unconfirmed_;
  std::vector<Job> waiting_;
  std::vector<Job> running_;
  bool is_paused_ = false;  // for Reading::kBelowFourFifths
  Time next_extension_ = absl::InfinitePast();
  Time next_keepalive_ = absl::InfinitePast();
};

}  // namespace sluice::sim::backlog
