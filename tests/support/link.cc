// SPDX-License-Identifier: Apache-2.0
//
// Carries packets between two TUN devices, with a delay and a limited rate. link.py starts it.
//
// Usage: sluice_bench_link FD FD
// Each line of standard input is "MICROSECONDS_ONE_WAY MEGABITS_PER_SECOND", where a rate of 0 is
// unlimited. The program confirms each line with an empty one, and ends with its input.

#include <poll.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <iostream>
#include <string>

namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::nanoseconds;

/// The buffer in front of a limited link. Packets that would wait longer are dropped.
constexpr std::chrono::milliseconds kQueueMax{100};
constexpr nanoseconds kIdleWait = std::chrono::milliseconds(500);
constexpr int kReadsPerRound = 64;

struct Settings {
  std::int64_t delay_microseconds = 0;
  std::int64_t megabits = 0;
};

class Direction {
 public:
  Direction(int from, int to) : from_(from), to_(to) {}

  void Receive(const Settings& settings) {
    static std::array<char, 1 << 17> buffer;
    for (int i = 0; i < kReadsPerRound; ++i) {
      const ssize_t size = ::read(from_, buffer.data(), buffer.size());
      if (size <= 0) return;
      const Clock::time_point now = Clock::now();
      busy_until_ = std::max(busy_until_, now);
      if (busy_until_ - now > kQueueMax) continue;
      if (settings.megabits > 0) busy_until_ += nanoseconds(size * 8000 / settings.megabits);
      packets_.push_back({busy_until_ + std::chrono::microseconds(settings.delay_microseconds),
                          std::string(buffer.data(), static_cast<std::size_t>(size))});
    }
  }

  /// Sends the packets that are due, and returns the time until the next one is.
  nanoseconds Send() {
    for (; !packets_.empty(); packets_.pop_front()) {
      const Packet& packet = packets_.front();
      const nanoseconds wait = packet.due - Clock::now();
      if (wait.count() > 0) return std::min(wait, kIdleWait);
      // If the device refuses the packet, it is lost, and TCP sends it again.
      [[maybe_unused]] const ssize_t sent = ::write(to_, packet.bytes.data(), packet.bytes.size());
    }
    return kIdleWait;
  }

 private:
  struct Packet {
    Clock::time_point due;
    std::string bytes;
  };

  const int from_;
  const int to_;
  std::deque<Packet> packets_;
  Clock::time_point busy_until_;
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 3) return 2;
  const int one = std::stoi(argv[1]);
  const int other = std::stoi(argv[2]);
  Direction out(one, other);
  Direction back(other, one);
  Settings settings;
  std::array<pollfd, 3> inputs{{{one, POLLIN, 0}, {other, POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}}};
  ::prctl(PR_SET_TIMERSLACK, 1000);
  for (;;) {
    const timespec wait{.tv_sec = 0, .tv_nsec = std::min(out.Send(), back.Send()).count()};
    if (::ppoll(inputs.data(), inputs.size(), &wait, nullptr) <= 0) continue;
    if (inputs[0].revents != 0) out.Receive(settings);
    if (inputs[1].revents != 0) back.Receive(settings);
    if (inputs[2].revents == 0) continue;
    if (!(std::cin >> settings.delay_microseconds >> settings.megabits)) return 0;
    std::cout << '\n' << std::flush;
  }
}
