// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides when the open frame is closed (docs/adr/0003). Each frame costs a write and a sync,
// whatever is in it, and in a cluster a request to each broker. So a frame that nobody waits for
// stays open for a while, and where CPU time is scarce, commands wait for each other under load.
// The size of a frame tells how much load there is for the next one.
//
// Threading: one thread. It reads no clock.

#include <chrono>
#include <cstddef>
#include <optional>

namespace sluice::engine {

class FramePacer {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  /// After a frame with fewer commands the next one does not wait.
  static constexpr std::size_t kBusyCommands = 6;
  /// A frame with so many is worth a sync, and the next one lingers.
  static constexpr std::size_t kFullCommands = 32;
  /// A frame of this size never waits.
  static constexpr std::size_t kFullBytes = 512u << 10;
  /// When no command comes for so long, the clients may be waiting for replies, and lingering ends.
  /// If they go on before they have the replies, the next pause may be twice as long.
  static constexpr std::chrono::milliseconds kPause{2};
  /// If they did wait so often, and no lingering frame in between ended without a pause, they have
  /// few calls outstanding and would only be slowed down. Then no frame lingers for kBackoff.
  static constexpr int kStallsMax = 4;
  static constexpr std::chrono::seconds kBackoff{2};

  /// The longest times that a frame stays open.
  struct Delays {
    /// Since the previous frame, if that was busy.
    std::chrono::nanoseconds busy_interval;
    /// The same after a full frame, while commands keep coming. Zero: it counts as a busy one.
    std::chrono::nanoseconds linger;
    /// Since its first change, while nobody waits for it.
    std::chrono::nanoseconds unawaited;
    /// The first two apply whatever the CPU time of this machine, since a frame costs the
    /// journal's.
    bool is_replicated = false;
  };

  explicit FramePacer(const Delays& delays) : delays_(delays) {}

  /// While the machine has CPU time to spare, an awaited frame on the local log never waits.
  void set_is_cpu_scarce(bool is_scarce) { is_cpu_scarce_ = is_scarce; }

  void OnCommands(std::size_t count, TimePoint now);
  /// The open frame has changes. `is_awaited`: a client, target or receiver waits for it.
  void OnChanged(bool is_awaited, TimePoint now);
  void OnClosed(TimePoint now);
  /// No closed frame is left to commit. Follows OnCommands for those that came meanwhile.
  void OnCommitted(TimePoint now);

  [[nodiscard]] bool MayClose(std::size_t frame_bytes, TimePoint now) const;

  // While the frame may not be closed: ask again when one of these is reached.
  [[nodiscard]] TimePoint Deadline() const;
  [[nodiscard]] std::size_t CommandsToWaitFor() const;
  [[nodiscard]] static std::size_t BytesToWaitFor(std::size_t frame_bytes);

 private:
  const Delays delays_;
  bool is_cpu_scarce_ = true;  // until it has been measured

  std::chrono::nanoseconds pause_max_ = kPause;
  bool was_closed_in_pause_ = false;  // the frame that is being committed
  int stalls_ = 0;
  TimePoint backoff_end_;

  // Of the open frame.
  std::size_t commands_ = 0;
  bool is_lingering_ = false;
  bool is_awaited_ = true;
  std::optional<TimePoint> first_change_at_;
  TimePoint close_at_;
  TimePoint last_command_at_;
};

}  // namespace sluice::engine
