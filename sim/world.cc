// SPDX-License-Identifier: Apache-2.0
#include "sim/world.h"

#include <chrono>
#include <cstdio>
#include <memory>
#include <variant>

#include "engine/client_wait.h"

namespace sluice::sim {
namespace {

const Time kStart = absl::FromUnixSeconds(1'800'000'000);
constexpr Duration kReplyTimeMax = absl::Minutes(3);
constexpr std::size_t kFailuresMax = 5;

/// One in this many commands comes from a client that has gone long ago.
constexpr std::uint64_t kCommandsPerGoneClient = 7;
const engine::ClientWait kGoneClient{.since = {},
                                     .left_at = env::MonotonicTime(std::chrono::seconds(2))};

bool IsUnorderedNewWork(const engine::Command& command) {
  if (const auto* publish =
          std::get_if<engine::Publish>(std::get_if<engine::MessageCommand>(&command))) {
    bool has_key = false;
    for (std::size_t i = 0; i < publish->messages->count(); ++i)
      has_key |= !publish->messages->At(i).ordering_key().empty();
    return !has_key;
  }
  return std::holds_alternative<engine::CreateTask>(command) ||
         std::holds_alternative<engine::CreateTasks>(command);
}

}  // namespace

World::World(std::uint64_t seed, const SimulationOptions& options)
    : options_(options), random_(seed), loop_(kStart) {
  report_.seed = seed;
}

ServerOptions World::DrawServerOptions() {
  ServerOptions server = ServerOptions::Draw(random_);
  server.sabotage = options_.sabotage;
  if (options_.sabotage == Sabotage::kDiscardDeadLetters)
    server.lane.message_limits.compatibility = Compatibility(/*is_strict=*/true);
  server.has_erasures = has_erasures();
  if (has_small_disk()) server.ScaleForFullDisk(random_);
  if (options_.clients == Clients::kFullDisk || options_.clients == Clients::kResults) {
    // Every task that fails or expires must be found among the dead letters.
    server.lane.limits.dead_letters_max = core::kNoLimit;
    server.lane.limits.dead_letter_ttl = core::TaskLimits().dead_letter_ttl;
  }
  return server;
}

void World::DisconnectClients() {
  ++process_id_;
  pending_.clear();
}

void World::TraceLine(const std::string& line) {
  const auto at = absl::ToInt64Microseconds(now() - kStart);
  for (const char c : fmt::format("{} {}\n", at, line)) {
    report_.trace_hash = (report_.trace_hash ^ static_cast<unsigned char>(c)) * 0x100000001B3u;
  }
  if (options_.is_verbose) std::printf("%12.6f %s\n", static_cast<double>(at) * 1e-6, line.c_str());
}

void World::Fail(std::string what) {
  Trace("FAILURE: {}", what);
  if (report_.failures.size() < kFailuresMax) report_.failures.push_back(std::move(what));
}

void World::Send(const std::string& what, engine::Command command, Callback callback) {
  if (!server_->is_running()) return;
  CheckPendingCommands();
  ++report_.counts["commands"];
  Trace("-> {}", what);
  const std::uint64_t id = next_command_++;
  pending_[id] = {what, now()};
  if (id % kCommandsPerGoneClient == 0) {
    if (IsUnorderedNewWork(command)) {
      SendAbandonedTry(what, command);
    } else {
      command.client = &kGoneClient;
    }
  }
  server_->Submit(std::move(command), [this, what, id, callback](const engine::Reply& reply) {
    if (pending_.erase(id) == 0) return Fail(what + " was answered after another node took over");
    Trace("<- {}: {}", what, reply.ok() ? "ok" : Message(reply.status()));
    if (absl::IsCancelled(reply.status())) return Fail(what + " was dropped");
    callback(reply);
  });
}

void World::SendAbandonedTry(const std::string& what, engine::Command command) {
  command.client = &kGoneClient;
  server_->Submit(std::move(command), [this, what](const engine::Reply& reply) {
    if (!absl::IsCancelled(reply.status())) Fail(what + " was carried out for a client that left");
  });
}

void World::CheckPendingCommands() {
  if (pending_.empty() || now() - pending_.begin()->second.sent < kReplyTimeMax) return;
  Fail(fmt::format("no reply for {}: {}", absl::FormatDuration(kReplyTimeMax),
                   pending_.begin()->second.what));
}

std::optional<engine::Reply> World::Call(const std::string& what, engine::Command command) {
  const auto answer = std::make_shared<std::optional<engine::Reply>>();
  Send(what, std::move(command), [answer](const engine::Reply& reply) { *answer = reply; });
  const Time until = now() + kReplyTimeMax;
  while (!*answer && ok() && loop_.RunOne(until)) ++report_.events;
  return *answer;
}

void World::RunUntil(Time end) {
  while (ok() && loop_.RunOne(end)) ++report_.events;
}

}  // namespace sluice::sim
