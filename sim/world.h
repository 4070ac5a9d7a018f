// SPDX-License-Identifier: Apache-2.0
#pragma once

// The shared state of one simulated run: time, randomness, the server, its pending commands, and
// the report.

#include <fmt/format.h>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/commands.h"
#include "sim/event_loop.h"
#include "sim/random.h"
#include "sim/sim_server.h"
#include "sim/simulation_types.h"

namespace sluice::sim {

class World {
 public:
  using Callback = std::function<void(const engine::Reply&)>;

  World(std::uint64_t seed, const SimulationOptions& options);

  [[nodiscard]] EventLoop& loop() { return loop_; }
  [[nodiscard]] Random& random() { return random_; }
  /// The one that clients talk to.
  [[nodiscard]] SimServer& server() { return *server_; }
  void set_server(SimServer* server) { server_ = server; }
  /// All that the run has had, including standbys.
  [[nodiscard]] std::vector<SimServer*>& machines() { return machines_; }
  [[nodiscard]] ServerOptions DrawServerOptions();
  /// Only every other run has erasures, because they leave few segments for ordinary compaction.
  /// On a full disk they would never finish.
  [[nodiscard]] bool has_erasures() const { return report_.seed % 2 == 0 && !has_small_disk(); }
  [[nodiscard]] bool has_small_disk() const {
    return options_.clients == Clients::kFullDisk ||
           (options_.clients == Clients::kResults && report_.seed % 3 == 0);
  }
  [[nodiscard]] Receivers& receivers() { return receivers_; }
  [[nodiscard]] Time now() const { return loop_.now(); }
  [[nodiscard]] const SimulationOptions& options() const { return options_; }

  /// Adds a line to the trace, which is hashed and printed with --verbose.
  template <typename... Args>
  void Trace(fmt::format_string<Args...> format, Args&&... args) {
    TraceLine(fmt::format(format, std::forward<Args>(args)...));
  }
  /// Records a failure, which ends the run.
  void Fail(std::string what);
  [[nodiscard]] bool ok() const { return report_.failures.empty(); }

  /// Submits a command if the server is running. `callback` gets the reply, unless the server
  /// crashes first. A reply that takes more than 3 minutes is a failure.
  void Send(const std::string& what, engine::Command command, Callback callback);
  /// Sends a command and runs the simulation until the reply arrives. Returns nullopt if none does.
  std::optional<engine::Reply> Call(const std::string& what, engine::Command command);
  /// Runs the simulation until `end` or the first failure.
  void RunUntil(Time end);

  /// The process that clients talked to has ended or was replaced: pending commands get no reply.
  void DisconnectClients();
  /// Changes with each DisconnectClients.
  [[nodiscard]] std::uint64_t process_id() const { return process_id_; }

  [[nodiscard]] SimulationReport& report() { return report_; }

 private:
  struct PendingCommand {
    std::string what;
    Time sent;
  };

  void TraceLine(const std::string& line);
  void CheckPendingCommands();
  /// Sends a copy of new work whose client has gone, as an earlier try of the same call would be.
  void SendAbandonedTry(const std::string& what, engine::Command command);

  const SimulationOptions options_;
  SimulationReport report_;
  Random random_;
  EventLoop loop_;
  Receivers receivers_;
  SimServer* server_ = nullptr;
  std::vector<SimServer*> machines_;
  std::uint64_t process_id_ = 1;
  std::uint64_t next_command_ = 1;
  std::map<std::uint64_t, PendingCommand> pending_;
};

}  // namespace sluice::sim
